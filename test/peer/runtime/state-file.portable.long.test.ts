/**
 * `StateFile` writes atomically and durably, and reports clear errors.
 */

import fs, {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import threads from 'node:worker_threads';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { DiskThread } from '../../../src/peer/runtime/disk-thread.ts';
import { StateFile } from '../../../src/peer/runtime/state-file.ts';
import { skipOnWindows } from '../../support/systems.ts';

const needsLinks = 'needs symbolic links, which a plain user of Windows cannot make';

const { Worker } = threads;

/** Runs on either thread. Logs each synced inode, or fails with the code for its kind. */
function onSync(fs, descriptor: number, { log, file, directory }): void {
  const stats = fs.fstatSync(descriptor);
  const code = stats.isDirectory() ? directory : file;
  if (code) throw Object.assign(new Error(`${code}: fsync`), { code });
  if (log) fs.appendFileSync(log, `${stats.ino}\n`);
}

/** Replaces the system call that syncs a file or directory, on the thread and in the pool. */
async function replaceSync(hasThread: boolean, plan: object): Promise<void> {
  if (hasThread) {
    const patch = `{
      const fs = require('node:fs');
      fs.fsyncSync = (descriptor) => (${onSync})(fs, descriptor, ${JSON.stringify(plan)});
    }`;
    vi.spyOn(threads, 'Worker').mockImplementation(function patched(program, options) {
      return new Worker(patch + program, options);
    });
    return;
  }
  const handle = await fs.promises.open(tmpdir(), 'r');
  const handles = Object.getPrototypeOf(handle);
  await handle.close();
  vi.spyOn(handles, 'sync').mockImplementation(async function () {
    onSync(fs, this.fd, plan);
  });
}

describe.each([
  ['on its own thread', true],
  ['if no thread can start', false],
])('StateFile, %s,', (_, hasThread) => {
  let folder: string;
  let path: string;

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'lockmesh-state-'));
    path = join(folder, 'state');
    if (hasThread) return;
    vi.spyOn(threads, 'Worker').mockImplementation(function unavailable() {
      throw new Error('EAGAIN');
    });
  });

  afterEach(() => {
    vi.restoreAllMocks();
    rmSync(folder, { recursive: true });
  });

  test('loads undefined before the first save', async () => {
    expect(await new StateFile(path).load()).toBeUndefined();
  });

  test('loads the last saved bytes, even in a new instance', async () => {
    const file = new StateFile(path);
    await file.save(new Uint8Array([1, 2, 3]));
    await file.save(new Uint8Array([4]));
    expect([...((await file.load()) ?? [])]).toEqual([4]);
    file.close();
    expect([...((await new StateFile(path).load()) ?? [])]).toEqual([4]);
  });

  test('leaves no other file behind', async () => {
    await new StateFile(path).save(new Uint8Array([1]));
    expect(readdirSync(folder)).toEqual(['state']);
  });

  test('is not accessible to other users', async (context) => {
    skipOnWindows(context, 'needs the modes of POSIX');
    await new StateFile(path).save(new Uint8Array([1]));
    expect(statSync(path).mode & 0o077).toBe(0);
  });

  test('creates missing parent directories', async () => {
    const path = join(folder, 'some', 'where', 'state');
    await new StateFile(path).save(new Uint8Array([1]));
    expect(existsSync(path)).toBe(true);
  });

  test('syncs the file, its directory entry, and the entries of new directories', async () => {
    const log = join(folder, 'log');
    await replaceSync(hasThread, { log });
    await new StateFile(join(folder, 'some', 'where', 'state')).save(new Uint8Array([1]));
    const synced = readFileSync(log, 'utf8').trim().split('\n').map(Number);
    const wanted = ['', 'some', 'some/where', 'some/where/state'];
    const inodes = wanted.map((path) => statSync(join(folder, path)).ino);
    expect(synced.toSorted()).toEqual(inodes.toSorted());
    // The file's name is durable only if the directory is synced after the rename.
    expect(synced.at(-1)).toBe(inodes[2]);
  });

  test.each(['EPERM', 'EINVAL'])('saves if a directory sync fails with %s', async (code) => {
    await replaceSync(hasThread, { directory: code });
    const path = join(folder, 'new', 'state');
    await new StateFile(path).save(new Uint8Array([1]));
    expect(existsSync(path)).toBe(true);
  });

  test('fails if the file itself cannot be synced', async () => {
    await replaceSync(hasThread, { file: 'EIO' });
    const saved = new StateFile(path).save(new Uint8Array([1]));
    await expect(saved).rejects.toThrow('EIO: fsync');
    expect(readdirSync(folder)).not.toContain('state');
  });

  test('has copied the bytes by the time save() returns', async () => {
    const file = new StateFile(path);
    const bytes = new Uint8Array([1]);
    const saved = file.save(bytes);
    bytes.fill(9);
    await saved;
    expect([...((await file.load()) ?? [])]).toEqual([1]);
  });

  test('ignores and removes what a crash left half written', async () => {
    writeFileSync(path, 'old');
    const left = ['state.new', 'state.0b6a0d9c-6f0e-4d6b-9d55-1f2d3c4b5a69.new'];
    const others = ['state.other.new', 'other.new'];
    for (const name of [...left, ...others]) writeFileSync(join(folder, name), 'ha');
    const file = new StateFile(path);
    expect(Buffer.from((await file.load()) ?? []).toString()).toBe('old');
    await file.save(Buffer.from('new'));
    expect(readFileSync(path, 'utf8')).toBe('new');
    expect(readdirSync(folder).toSorted()).toEqual([...others, 'state'].toSorted());
  });

  test('admits one peer per process at a time, even through a symlink', async (context) => {
    skipOnWindows(context, needsLinks);
    symlinkSync('state', join(folder, 'link'));
    const first = new StateFile(path);
    await first.load();
    const second = new StateFile(join(folder, 'link'));
    const why =
      `Cannot read state file ${join(folder, 'link')}: another peer in this process is using it. ` +
      'Give each peer its own file, or await close() on the other peer first';
    await expect(second.load()).rejects.toThrow(why);
    // Closing the rejected instance does not free the file.
    second.close();
    await expect(new StateFile(path).load()).rejects.toThrow('another peer');
    first.close();
    expect(await new StateFile(path).load()).toBeUndefined();
  });

  test('keeps the last save from before close(), and ignores later saves', async () => {
    const first = new StateFile(path);
    await first.load();
    const saved = first.save(new Uint8Array([1]));
    first.close();
    const next = new StateFile(path);
    expect([...((await next.load()) ?? [])]).toEqual([1]);
    await saved;
    await first.save(new Uint8Array([2]));
    expect([...((await next.load()) ?? [])]).toEqual([1]);
  });

  test('stays intact if the previous process is still writing it', async () => {
    const files = Array.from({ length: 8 }, () => new StateFile(path));
    const saves = files.map((file, index) => file.save(new Uint8Array(50_000).fill(index)));
    await Promise.all(saves);
    const bytes = readFileSync(path);
    expect(bytes).toEqual(Buffer.alloc(50_000, bytes[0]));
    expect(readdirSync(folder)).toEqual(['state']);
  });

  test.for<[string, string, string | undefined]>([
    ['a file', 'volume/state', 'old'],
    ['a file that does not exist yet', 'volume/state', undefined],
    ['a file in a directory that does not exist yet', 'volume/new/state', undefined],
  ])('follows a symlink to %s, and keeps the symlink', async ([, target, old], context) => {
    skipOnWindows(context, needsLinks);
    const path = join(folder, 'app', 'state');
    for (const name of ['app', 'volume']) mkdirSync(join(folder, name));
    // The first symlink leads to the second, whose target is relative to its own directory.
    symlinkSync(join(folder, 'link'), path);
    symlinkSync(target, join(folder, 'link'));
    if (old !== undefined) writeFileSync(join(folder, target), old);
    const file = new StateFile(path);
    expect(Buffer.from((await file.load()) ?? []).toString()).toBe(old ?? '');
    await file.save(Buffer.from('new'));
    expect(readFileSync(join(folder, target), 'utf8')).toBe('new');
    expect(readlinkSync(path)).toBe(join(folder, 'link'));
    expect(readlinkSync(join(folder, 'link'))).toBe(target);
    expect(readdirSync(join(folder, 'app'))).toEqual(['state']);
  });

  test('resolves a symlink inside a symlinked directory as the OS does', async (context) => {
    skipOnWindows(context, needsLinks);
    mkdirSync(join(folder, 'disk', 'app'), { recursive: true });
    symlinkSync(join('disk', 'app'), join(folder, 'app'));
    symlinkSync(join('..', 'state'), join(folder, 'app', 'state'));
    await new StateFile(join(folder, 'app', 'state')).save(Buffer.from('new'));
    expect(readFileSync(join(folder, 'disk', 'state'), 'utf8')).toBe('new');
  });

  test('rejects symlinks that cannot be resolved', async (context) => {
    skipOnWindows(context, needsLinks);
    symlinkSync('state', path);
    symlinkSync('missing/../odd', join(folder, 'odd'));
    for (const name of ['state', 'odd']) {
      const saved = new StateFile(join(folder, name)).save(Buffer.from('new'));
      await expect(saved).rejects.toThrow(`Cannot write state file ${join(folder, name)}: `);
    }
  });

  test('names the path when it cannot be written, and saves again once it can', async () => {
    const path = join(folder, 'file', 'state');
    writeFileSync(join(folder, 'file'), '');
    const file = new StateFile(path);
    await expect(file.save(new Uint8Array([1]))).rejects.toThrow(
      `Cannot write state file ${path}: part of the path is a file, not a directory`,
    );
    rmSync(join(folder, 'file'));
    await file.save(new Uint8Array([1]));
    expect(existsSync(path)).toBe(true);
  });

  test('suggests mounting the directory instead of the file, and leaves no file', async () => {
    // A file that is mounted individually is a mount point, which a rename cannot replace.
    const busy = Object.assign(new Error('EBUSY: rename'), { code: 'EBUSY' });
    const { call } = DiskThread.prototype;
    vi.spyOn(DiskThread.prototype, 'call').mockImplementation(function (method, ...args) {
      return method === 'rename' ? Promise.reject(busy) : call.call(this, method, ...args);
    });
    await expect(new StateFile(path).save(new Uint8Array([1]))).rejects.toThrow(
      process.platform === 'win32'
        ? 'virus scanner'
        : `Cannot write state file ${path}: the file cannot be replaced. ` +
            'If it is a mount point, mount its directory instead',
    );
    expect(readdirSync(folder)).toEqual([]);
  });

  test('names the path when it cannot be read', async () => {
    mkdirSync(path);
    await expect(new StateFile(path).load()).rejects.toThrow(
      `Cannot read state file ${path}: the path is a directory, not a file`,
    );
  });
});
