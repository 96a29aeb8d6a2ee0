/**
 * Keeps a file open after a read, for the appends that usually follow. Each trip to the thread pool
 * takes several times the CPU time of its system call, and this halves the trips of a short job.
 * Calls must not overlap.
 */

import fs from 'node:fs';

/** Enough for the jobs that the pacer lets use the disk together. */
const openMax = 64;

/** Enough for any run log that has not been edited. */
const bytesMax = 16_384;

export class OpenFiles {
  /** File descriptors by path, oldest first. */
  readonly #open = new Map<string, number>();
  #buffer: Buffer | undefined;

  get size(): number {
    return this.#open.size;
  }

  /** Always opens the path anew, because a different process may have replaced the file. */
  async read(path: string): Promise<string> {
    // Windows may keep a deleted file in its directory for as long as it is open.
    if (process.platform === 'win32') return readWhole(path);
    if (this.#open.has(path) || this.#open.size === openMax) await this.closeOne(path);
    this.#buffer ??= Buffer.allocUnsafe(bytesMax);
    const buffer = this.#buffer;
    try {
      const { O_APPEND, O_RDWR } = fs.constants;
      const file = await called<number>((done) => fs.open(path, O_RDWR | O_APPEND, done));
      this.#open.set(path, file);
      const size = await called<number>((done) => fs.read(file, buffer, 0, bytesMax, null, done));
      if (size < bytesMax) return buffer.toString('utf8', 0, size);
    } catch {
      // The disk may be read-only. Any other error repeats below.
    }
    return readWhole(path);
  }

  append(path: string, text: string): Promise<void> {
    const file = this.#open.get(path) ?? path;
    return called<void>((done) => fs.appendFile(file, text, { mode: 0o600 }, done));
  }

  /** Stops using the open files whose path has this prefix. They are closed in their turn. */
  retire(prefix: string): void {
    for (const [path, file] of this.#open) {
      if (!path.startsWith(prefix)) continue;
      this.#open.delete(path);
      this.#open.set(`retired ${file}`, file);
    }
  }

  /** Closes the file at `preferred` if it is open, and otherwise the oldest file. Never rejects. */
  closeOne(preferred = ''): Promise<unknown> {
    const [path = ''] = this.#open.has(preferred) ? [preferred] : this.#open.keys();
    const file = this.#open.get(path);
    this.#open.delete(path);
    return new Promise((resolve) => (file === undefined ? resolve(null) : fs.close(file, resolve)));
  }
}

function readWhole(path: string): Promise<string> {
  return called<string>((done) => fs.readFile(path, 'utf8', done));
}

/** Calls Node's callback API, which takes less CPU time than its promise API. */
export function called<T>(
  call: (done: (error: Error | null, value: T) => void) => void,
): Promise<T> {
  return new Promise((resolve, reject) => {
    call((error, value) => (error ? reject(error) : resolve(value)));
  });
}
