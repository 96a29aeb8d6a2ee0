/**
 * Tracks one peer's use of a semaphore's slots, to guess which slot is free. A slot is the lock
 * behind one permit. The guess is only a hint, because the voters decide.
 */

import type { HeldLock } from '../held-lock.ts';

export class Slots {
  readonly count: number;
  /** The slots that this peer's callers hold. */
  readonly held: Set<number> = new Set();
  /** Number of this peer's waiting or granted claims on each slot. */
  readonly #uses: Uint32Array;
  #useCount = 0;
  /** The slots that were free when this peer last used them, most recent last. */
  readonly #freed: number[] = [];
  /** The slot at which the search for a free slot resumes. */
  #next: number;
  readonly #onIdle: () => void;

  /**
   * @param first the slot to try first, chosen so that peers rarely request the same slot
   * @param onIdle called when no claim remains
   */
  constructor(count: number, first: number, onIdle: () => void) {
    this.count = count;
    this.#uses = new Uint32Array(count);
    this.#next = first;
    this.#onIdle = onIdle;
  }

  /** Returns the slot that is most likely free, or `undefined` if this peer has claims on all. */
  pickFree(): number | undefined {
    for (let slot = this.#freed.pop(); slot !== undefined; slot = this.#freed.pop()) {
      if (this.#uses[slot] === 0) return slot;
    }
    const later = this.#uses.indexOf(0, this.#next);
    const slot = later >= 0 ? later : this.#uses.indexOf(0);
    if (slot < 0) return undefined;
    this.#next = (slot + 1) % this.count;
    return slot;
  }

  /** Yields all slots, starting where the search resumes. */
  *all(): IterableIterator<number> {
    const first = this.#next;
    for (let step = 0; step < this.count; step++) yield (first + step) % this.count;
  }

  /** Records a new claim on the slot. The caller must later call `leave` or `hold`. */
  enter(slot: number): void {
    this.#uses[slot] = (this.#uses[slot] ?? 0) + 1;
    this.#useCount += 1;
  }

  /** Records a granted claim on the slot. Calls `leave` when the lock is released or lost. */
  hold(slot: number, { grant }: HeldLock): void {
    this.held.add(slot);
    const onGone = (): void => {
      this.held.delete(slot);
      this.leave(slot, 'free');
    };
    // A search receives its grant a few microtasks late, so the lock may already be lost.
    if (grant.state === 'held') grant.onGone = onGone;
    else onGone();
  }

  leave(slot: number, seenAs: 'free' | 'taken'): void {
    this.#uses[slot] = (this.#uses[slot] ?? 1) - 1;
    const isFree = seenAs === 'free' && this.#uses[slot] === 0;
    if (isFree && this.#freed.length < this.count) this.#freed.push(slot);
    if (--this.#useCount === 0) this.#onIdle();
  }
}
