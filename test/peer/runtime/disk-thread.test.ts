/** File system calls on the dedicated thread, and in the pool if there is no such thread. */

import { join } from 'node:path';
import threads from 'node:worker_threads';
import { expect, onTestFinished, test, vi } from 'vitest';
import { DiskThread } from '../../../src/peer/runtime/disk-thread.ts';
import { nodeTimers } from '../../../src/peer/runtime/node-timers.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const { Worker } = threads;

class Unavailable {
  constructor() {
    throw new Error('EAGAIN');
  }
}

class Crashing {
  constructor() {
    const worker = new Worker('throw new Error("crash")', { eval: true });
    for (const name of ['on', 'postMessage', 'unref']) this[name] = worker[name].bind(worker);
  }
}

test.each([
  ['works', null],
  ['cannot start', Unavailable],
  ['crashes', Crashing],
])('if the thread %s, calls keep their order and their error codes', async (_what, mock) => {
  if (mock) vi.spyOn(threads, 'Worker').mockImplementation(mock);
  const disk = new DiskThread({ keepsAlive: false });
  onTestFinished(() => disk.close());
  const path = join(temporaryFolder(), 'log');
  await Promise.all([...'aéc'].map((text) => disk.call('appendFile', path, text)));
  expect(await disk.call('readFile', path, 'utf8')).toBe('aéc');
  const error = { code: 'EEXIST', message: expect.stringContaining(path) };
  await expect(disk.call('mkdir', path)).rejects.toMatchObject(error);
  await disk.call('flush', path, Buffer.from('new'));
  expect(await disk.call('readFile', path, 'utf8')).toBe('new');
});

test('the thread needs no pool, and exits after its last call', async () => {
  const started = new Promise((resolve) => process.once('worker', resolve));
  const inPool = vi.spyOn(process.getBuiltinModule('node:fs').promises, 'readdir');
  const disk = new DiskThread({ keepsAlive: false });
  const listing = disk.call('readdir', temporaryFolder());
  disk.close();
  const worker = await started;
  await new Promise((resolve) => worker.once('exit', resolve));
  expect(await listing).toEqual([]);
  expect(inPool).not.toHaveBeenCalled();
});

test('a repeatable call starts no thread if the pool responds', async () => {
  vi.spyOn(nodeTimers, 'setTimeout').mockReturnValue({ unref: () => undefined });
  const started = vi.spyOn(threads, 'Worker');
  const disk = new DiskThread({ keepsAlive: false });
  const folder = temporaryFolder();
  expect(await disk.callRepeatable('readdir', folder)).toEqual([]);
  await expect(disk.callRepeatable('mkdir', folder)).rejects.toMatchObject({ code: 'EEXIST' });
  expect(started).not.toHaveBeenCalled();
});

test('repeatable calls move to the thread if the pool is busy, and leave one there', async () => {
  let resume = (): void => {};
  const busy = new Promise<void>((resolve) => {
    resume = resolve;
  });
  const { promises } = process.getBuiltinModule('node:fs');
  const inPool = vi.spyOn(promises, 'appendFile').mockReturnValue(busy);
  const disk = new DiskThread({ keepsAlive: false });
  onTestFinished(() => disk.close());
  const path = join(temporaryFolder(), 'log');
  await Promise.all([...'abc'].map((text) => disk.callRepeatable('appendFile', path, text)));
  resume();
  expect(await disk.callRepeatable('readFile', path, 'utf8')).toBe('abc');
  expect(inPool).toHaveBeenCalledOnce();
});
