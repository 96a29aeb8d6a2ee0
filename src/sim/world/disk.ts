/** A simulated state file. A crash during a write leaves either the old or the new bytes. */

import type { Storage } from '../../peer/runtime/runtime.ts';
import type { Kernel } from './kernel.ts';
import type { Actor } from './schedule.ts';

/** Duration of a read or write. */
const accessUs = 500;

export class Disk {
  readonly #kernel: Kernel;
  #bytes: Uint8Array | undefined;
  #writing: Uint8Array | undefined;
  /** Extra delay for each read and write, in microseconds. */
  extraUs = 0;
  /** The error message with which every write fails, or `null` if writes succeed. */
  fault: string | null = null;

  constructor(kernel: Kernel) {
    this.#kernel = kernel;
  }

  /** Interrupts the write in progress, if any. The write is kept if `keepsLast` is true. */
  crash(keepsLast: boolean): void {
    if (this.#writing !== undefined && keepsLast) this.#bytes = this.#writing;
    this.#writing = undefined;
  }

  wipe(): void {
    this.#bytes = undefined;
    this.#writing = undefined;
  }

  /** Returns the `Storage` through which one process accesses this disk. */
  storageOf(actor: Actor): Storage {
    return {
      load: () => this.#later(actor, 'load', () => this.#bytes && Uint8Array.from(this.#bytes)),
      save: (bytes) => {
        const kept = Uint8Array.from(bytes);
        this.#writing = kept;
        return this.#later(actor, 'save', () => {
          if (this.fault !== null) throw new Error(this.fault);
          this.#bytes = kept;
          this.#writing = undefined;
        });
      },
    };
  }

  #later<Result>(actor: Actor, detail: string, action: () => Result): Promise<Result> {
    return new Promise((resolve, reject) => {
      const run = (): void => {
        this.#kernel.noteMicrotasks();
        try {
          resolve(action());
        } catch (error) {
          reject(error);
        }
      };
      this.#kernel.after(accessUs + this.extraUs, { kind: 'disk', actor, detail, run });
    });
  }
}
