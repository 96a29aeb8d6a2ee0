/** On Windows, a virus scanner that has a state file open makes other calls on it fail. */

import {
  closeSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, test, vi } from 'vitest';
import { DiskThread } from '../../../src/peer/runtime/disk-thread.ts';
import { StateFile } from '../../../src/peer/runtime/state-file.ts';

const { onPause } = vi.hoisted(() => ({ onPause: vi.fn() }));
vi.mock('../../../src/peer/runtime/node-timers.ts', async (importOriginal) => ({
  ...(await importOriginal()),
  nodeTimers: { setTimeout: (resume: (value: unknown) => void) => resume(onPause()) },
}));

const isWindows = process.platform === 'win32';
const { call } = DiskThread.prototype;
let folder: string;
let path: string;

/** Fails the next `count` calls of each method with its error code. */
function fail(codes: Record<string, string>, count = Infinity): void {
  const failed = {};
  vi.spyOn(DiskThread.prototype, 'call').mockImplementation(function (method, ...args) {
    const code = codes[method];
    failed[method] = (failed[method] ?? 0) + 1;
    if (code === undefined || failed[method] > count) return call.call(this, method, ...args);
    return Promise.reject(Object.assign(new Error(code), { code }));
  });
}

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'lockmesh-'));
  path = join(folder, 'state');
  writeFileSync(path, 'old');
  vi.resetAllMocks();
  vi.spyOn(process, 'platform', 'get').mockReturnValue('win32');
  return () => rmSync(folder, { recursive: true });
});

test.each(['EPERM', 'EACCES', 'EBUSY'])('a state file survives a brief %s', async (code) => {
  writeFileSync(`${path}.new`, 'of an earlier process');
  fail({ readFile: code, rename: code, unlink: code }, 2);
  const file = new StateFile(path);
  expect(String(Buffer.from(await file.load()))).toBe('old');
  await file.save(Buffer.from('new'));
  expect([readFileSync(path, 'utf8'), readdirSync(folder)]).toEqual(['new', ['state']]);
});

test('a file that stays open causes an error with a fix, and keeps its content', async () => {
  fail({ readFile: 'EBUSY', rename: 'EPERM' });
  const file = new StateFile(path);
  await expect(file.load()).rejects.toThrow('virus scanner');
  await expect(file.save(Buffer.from('new'))).rejects.toThrow('virus scanner');
  expect([readFileSync(path, 'utf8'), readdirSync(folder)]).toEqual(['old', ['state']]);
});

test('a full disk is reported immediately', async () => {
  fail({ rename: 'ENOSPC' }, 1);
  await expect(new StateFile(path).save(Buffer.from('new'))).rejects.toThrow('the disk is full');
});

test.runIf(isWindows)(
  'Windows reads and replaces the file once the scanner closes it',
  async () => {
    const unshared = 0x1000_0000;
    const file = new StateFile(path);
    for (const call of [() => file.load(), () => file.save(Buffer.from('new'))]) {
      const scanned = openSync(path, unshared);
      onPause.mockClear().mockImplementationOnce(() => closeSync(scanned));
      await call();
      expect(onPause).toHaveBeenCalled();
    }
    expect(readFileSync(path, 'utf8')).toBe('new');
  },
);
