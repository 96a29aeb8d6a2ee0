/**
 * Keeps an upper bound on the granted tokens in the discovery directory, so that tokens increase
 * across a full shutdown even if the wall clock is set back (rule 13.24). The bound is the name of
 * an empty file, which a rename replaces atomically, even on a full disk. Each peer has its own
 * file, and the greatest one counts.
 */

import { appendFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { aheadMs, greater, noStamp, stampAfter } from '../../protocol/model/clock.ts';
import { type Stamp, stamp, wallMs } from '../../protocol/model/ids.ts';
import { codeOf } from '../api/thrown-values.ts';
import { callInPool } from './disk-thread.ts';
import { wallNow } from './node-runtime.ts';
import type { TokenFloor } from './runtime.ts';

/** A bootstrap takes longer than this, so restarts do not push tokens ahead of the wall clock. */
const leadMs = 200;

/**
 * Covers the renames that a power failure or a stalled disk has lost. Linux writes them within
 * about 30 s, so none needs a flush.
 */
const unsavedMsMax = 60_000;

/** `BOUND-SAVED_AT.floor`. */
const floorName = /^(\d+)-(\d+)\.floor$/;

export class TokenFloorFiles implements TokenFloor {
  onError = (_error: unknown): void => {};
  readonly #directory: string;
  #bound: Stamp = noStamp;
  /** The file name for `#bound`, until it is on the disk. */
  #unsaved: string | null = null;
  /** This peer's file, or `null` before its first save. */
  #saved: string | null = null;
  #isSaving = false;

  constructor(directory: string) {
    this.#directory = directory;
  }

  /** Synchronous, like discovery's reads of the same directory. */
  read(): Stamp {
    try {
      return readdirSync(this.#directory).map(floorOf).reduce(greater, noStamp);
    } catch (error) {
      this.#report(error);
      return noStamp;
    }
  }

  /** Returns how far the floor is ahead of the wall clock, which is negative if it is behind. */
  aheadMs(): number {
    return aheadMs(this.read(), wallMs(Math.floor(wallNow())));
  }

  cover(token: Stamp): void {
    if (token <= this.#bound) return;
    this.#bound = stampAfter(token, leadMs);
    this.#unsaved = `${this.#bound}-${Math.floor(wallNow())}.floor`;
    if (!this.#isSaving) void this.#saveAll();
  }

  saveNow(): void {
    const name = this.#unsaved;
    if (name === null) return;
    this.#unsaved = null;
    try {
      appendFileSync(this.#pathOf(name), '', { mode: 0o600 });
    } catch (error) {
      this.#report(error);
    }
  }

  /** Uses the pool, because a thread of its own would cost every process that takes a lock 9 MB. */
  async #saveAll(): Promise<void> {
    this.#isSaving = true;
    for (let name = this.#unsaved; name !== null; name = this.#unsaved) {
      await this.#save(name).catch((error: unknown) => this.#report(error));
      if (this.#unsaved === name) this.#unsaved = null;
    }
    this.#isSaving = false;
  }

  async #save(name: string): Promise<void> {
    const old = this.#saved;
    const create = (): Promise<void> =>
      callInPool('appendFile', this.#pathOf(name), '', { mode: 0o600 });
    // A newer peer may have removed the old file.
    if (old !== null)
      await callInPool('rename', this.#pathOf(old), this.#pathOf(name)).catch(create);
    else await create();
    this.#saved = name;
    if (old === null) await this.#removeBelow(floorOf(name));
  }

  /** Removes the files of earlier peers, so that they do not accumulate. */
  async #removeBelow(floor: Stamp): Promise<void> {
    for (const name of await callInPool<string[]>('readdir', this.#directory)) {
      if (!floorName.test(name) || floorOf(name) >= floor) continue;
      await callInPool('unlink', this.#pathOf(name)).catch((error: unknown) => this.#report(error));
    }
  }

  /** A different peer may remove a file first, and discovery restores a deleted directory. */
  #report(error: unknown): void {
    if (codeOf(error) !== 'ENOENT') this.onError(error);
  }

  #pathOf(name: string): string {
    return join(this.#directory, name);
  }
}

/** Returns the token that a new mesh must exceed, or `noStamp` if `name` is not a floor file. */
function floorOf(name: string): Stamp {
  const [, bound = 0, savedAt = 0] = floorName.exec(name) ?? [];
  // Unless the clock has been set back, the time since the save makes up for the lost renames.
  const marginMs = Number(savedAt) > wallNow() ? unsavedMsMax : 0;
  const floor = Number(bound) + stampAfter(noStamp, marginMs);
  return Number.isSafeInteger(floor) ? stamp(floor) : noStamp;
}
