/**
 * The directory of saved job runs, on the real disk. Only `flush` waits for the disk. The other
 * calls are synchronous, which costs less CPU time and works while the thread pool is full.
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
import { dirname, join, sep } from 'node:path';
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

  async create(name: string, text: string): Promise<boolean> {
    const path = this.#pathOf(name);
    let file: number;
    try {
      // The parent is never created here, because only discovery checks its owner and its mode.
      if (!existsSync(dirname(path))) {
        if (!existsSync(this.path)) mkdirSync(this.path, 0o700);
        mkdirSync(dirname(path), 0o700);
      }
      file = openSync(path, 'wx', 0o600);
    } catch (error) {
      if (codeOf(error) === 'EEXIST') return false;
      throw error;
    }
    try {
      writeFileSync(file, text);
      return true;
    } catch (error) {
      // A full disk must not collect empty files.
      unlinkSync(path);
      throw error;
    } finally {
      closeSync(file);
    }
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
