/**
 * Stores saved job runs in a directory on disk. No call blocks the event loop, and all peers in a
 * thread together use at most two threads of the pool: one to flush, and one for everything else.
 */

import { fdatasync, mkdir, readdir } from 'node:fs';
import { type FileHandle, open, rmdir, unlink } from 'node:fs/promises';
import { join, sep } from 'node:path';
import { codeOf } from '../api/words.ts';
import { DiskQueue } from './disk-queue.ts';
import { nodeTimers } from './node-timers.ts';
import { called, OpenFiles } from './open-files.ts';
import type { Directory } from './runtime.ts';

const disk = new DiskQueue((ms, callback) => nodeTimers.setTimeout(callback, ms).unref());

const files = new OpenFiles();
const openMs = 500;
let isCloseDue = false;

/** Flushes have no time limit, because no job waits for them, and a healthy one can be slow. */
let lastFlush: Promise<unknown> = Promise.resolve();

export class RunDirectory implements Directory {
  readonly path: string;

  /** @param parent the value of `discover` */
  constructor(parent: string) {
    this.path = join(parent, 'runs');
  }

  async list(name: string): Promise<readonly string[]> {
    try {
      return await disk.run(() => called<string[]>((done) => readdir(this.#pathOf(name), done)));
    } catch (error) {
      if (codeOf(error) === 'ENOENT') return [];
      throw error;
    }
  }

  read(name: string): Promise<string> {
    return disk.run(() => files.read(this.#pathOf(name)).finally(closeFilesSoon));
  }

  /** Never creates the discovery directory, because only discovery checks its owner and mode. */
  async createDirectory(name: string): Promise<void> {
    // If the directory was deleted, a new file can get the name of one that is still open.
    files.retire(`${this.#pathOf(name)}/`);
    try {
      await createIfMissing(this.#pathOf(name));
    } catch (error) {
      if (codeOf(error) !== 'ENOENT') throw error;
      await createIfMissing(this.path);
      await createIfMissing(this.#pathOf(name));
    }
  }

  append(name: string, text: string): Promise<void> {
    return disk.run(() => files.append(this.#pathOf(name), text));
  }

  flush(name: string): Promise<void> {
    const flushing = lastFlush.then(async () => {
      // Windows flushes only a file that is open for writing.
      const file = await open(this.#pathOf(name), 'r+');
      await sync(file).finally(() => file.close());
    });
    lastFlush = flushing.catch(() => {});
    return flushing;
  }

  remove(name: string): Promise<void> {
    return disk.run(() => unlink(this.#pathOf(name)));
  }

  removeDirectory(name: string): Promise<void> {
    return disk.run(() => rmdir(this.#pathOf(name)));
  }

  #pathOf(name: string): string {
    return `${this.path}${sep}${name}`;
  }
}

async function sync(file: FileHandle): Promise<void> {
  // Yarn's Plug'n'Play implements only the first call, and Node's permission model allows at most
  // the second. If it denies both, the flush is left to the operating system.
  for (const call of [() => called<void>((done) => fdatasync(file.fd, done)), () => file.sync()]) {
    try {
      return await call();
    } catch (error) {
      if (codeOf(error) !== 'ERR_ACCESS_DENIED') throw error;
    }
  }
}

async function createIfMissing(path: string): Promise<void> {
  try {
    await disk.run(() => called<void>((done) => mkdir(path, 0o700, done)));
  } catch (error) {
    if (codeOf(error) !== 'EEXIST') throw error;
  }
}

/** Closes the open files shortly, so that a long job does not append to a deleted file. */
function closeFilesSoon(): void {
  if (isCloseDue) return;
  isCloseDue = true;
  nodeTimers.setTimeout(closeFiles, openMs).unref();
}

async function closeFiles(): Promise<void> {
  const closing = Array.from({ length: files.size }, () => disk.run(() => files.closeOne()));
  await Promise.allSettled(closing);
  isCloseDue = false;
  if (files.size > 0) closeFilesSoon();
}
