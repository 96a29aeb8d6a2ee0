/**
 * What a peer knows about the slots of one semaphore. It only guesses which slot is free: the
 * voters decide.
 */

import type { HeldLock } from './held-lock.ts';

export class Slots {
  readonly count: number;
  /** The slots that callers of this peer hold. */
  readonly held: Set<number> = new Set();
  /** How many claims of this peer wait for each slot, or hold it. */
  readonly #uses: Uint32Array;
  #useCount = 0;
  /** The slots that were free when this peer last used them, the latest last. */
  readonly #freed: number[] = [];
  /** Where the search for other slots goes on. */
  #next: number;
  readonly #onIdle: () => void;

  /**
   * @param first where this peer begins, so that peers seldom ask for the same slot
   * @param onIdle called when the last claim has ended
   */
  constructor(count: number, first: number, onIdle: () => void) {
    this.count = count;
    this.#uses = new Uint32Array(count);
    this.#next = first;
    this.#onIdle = onIdle;
  }

  /** Picks the slot that is most likely free; `undefined` if this peer has a claim on each slot. */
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

  /** All slots, beginning where the search goes on. */
  *all(): IterableIterator<number> {
    const first = this.#next;
    for (let step = 0; step < this.count; step++) yield (first + step) % this.count;
  }

  /** This peer makes a claim on the slot. `leave` or `hold` must follow. */
  enter(slot: number): void {
    this.#uses[slot] = (this.#uses[slot] ?? 0) + 1;
    this.#useCount += 1;
  }

  /** A claim on the slot was granted. It leaves when its lock ends. */
  hold(slot: number, { grant }: HeldLock): void {
    this.held.add(slot);
    const onGone = (): void => {
      this.held.delete(slot);
      this.leave(slot, 'free');
    };
    // A search sees its grant some microtasks late.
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
