/**
 * Stores saved job runs in a directory on disk. Only `flush` waits for the disk. The other methods
 * use synchronous calls, which take less CPU time and work even when the thread pool is full.
 */

import {
  closeSync,
  existsSync,
  fdatasync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  rmdirSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs';
import { open } from 'node:fs/promises';
import { join, sep } from 'node:path';
import { codeOf } from '../api/words.ts';
import type { Directory } from './runtime.ts';

export class RunDirectory implements Directory {
  readonly path: string;

  /** @param parent the value of `discover` */
  constructor(parent: string) {
    this.path = join(parent, 'runs');
  }

  async list(name: string): Promise<readonly string[]> {
    try {
      return readdirSync(this.#pathOf(name));
    } catch (error) {
      if (codeOf(error) === 'ENOENT') return [];
      throw error;
    }
  }

  async read(name: string): Promise<string> {
    return readFileSync(this.#pathOf(name), 'utf8');
  }

  /** Never creates the discovery directory, because only discovery checks its owner and mode. */
  async createDirectory(name: string): Promise<void> {
    for (const path of [this.path, this.#pathOf(name)]) {
      try {
        if (!existsSync(path)) mkdirSync(path, 0o700);
      } catch (error) {
        if (codeOf(error) !== 'EEXIST') throw error;
      }
    }
  }

  async append(name: string, text: string): Promise<void> {
    writeFileSync(this.#pathOf(name), text, { encoding: 'utf8', flag: 'a', mode: 0o600 });
  }

  async flush(name: string): Promise<void> {
    const path = this.#pathOf(name);
    // Windows flushes only a file that is open for writing.
    const file = openSync(path, 'r+');
    try {
      await new Promise<void>((resolve, reject) => {
        fdatasync(file, (error) => (error ? reject(error) : resolve()));
      });
    } catch (error) {
      if (codeOf(error) !== 'ERR_ACCESS_DENIED') throw error;
      // Node's permission model allows only this slower call.
      const handle = await open(path, 'r+');
      await handle.sync().finally(() => handle.close());
    } finally {
      closeSync(file);
    }
  }

  async remove(name: string): Promise<void> {
    unlinkSync(this.#pathOf(name));
  }

  async removeDirectory(name: string): Promise<void> {
    rmdirSync(this.#pathOf(name));
  }

  #pathOf(name: string): string {
    return `${this.path}${sep}${name}`;
  }
}
