/**
 * The calls in the line of a semaphore, the oldest first. A claim gets its `maxHold` and `linger`
 * when it is made, so only a call with these terms can take it. Each call therefore gives its terms
 * to one claim. If all calls have the same terms, the oldest call takes each grant.
 */

import { Table } from '../../protocol/collections/table.ts';
import { assert } from '../../protocol/model/assert.ts';
import type { Call } from './call.ts';
import type { ClaimRequest } from './lock-request.ts';

/** A line may have thousands of calls, so counts and searches have a limit. */
const aheadMax = 256;

export class PermitCalls {
  readonly #all = new Table<number, Call>();
  /** The calls whose terms no claim has got yet. */
  readonly #unasked = new Table<number, Call>();
  /** How often each slot has passed the oldest call, in the order of the first passes. */
  readonly #passes = new Map<number, number>();

  get size(): number {
    return this.#all.size;
  }

  values(): IterableIterator<Call> {
    return this.#all.values();
  }

  add(call: Call): void {
    this.#all.set(call.number, call);
    this.#unasked.set(call.number, call);
  }

  delete(call: Call): void {
    if (this.#passes.size > 0 && call === this.#all.firstValue()) this.#passes.clear();
    this.#all.delete(call.number);
    this.#unasked.delete(call.number);
  }

  /** The terms for a new claim on a slot. */
  nextTerms(slot: number): ClaimRequest {
    const unasked = this.#isOwedToOldest(slot) ? undefined : this.#unasked.firstValue();
    const call = unasked ?? this.#all.firstValue();
    assert(call !== undefined, 'only a line with calls makes claims');
    this.#unasked.delete(call.number);
    return call.request;
  }

  /**
   * The claim of the oldest call may wait for a slot that is held for long. So that call also asks
   * for the first slot that passes it, and for each slot that passes it twice. If it asked for all
   * that pass it once, many grants would find no call with their terms.
   */
  #isOwedToOldest(slot: number): boolean {
    const count = this.#passes.get(slot) ?? 0;
    return count > 1 || (count === 1 && this.#passes.keys().next().value === slot);
  }

  /** The oldest call that can take the grant of a slot with these terms. */
  takerOf(terms: ClaimRequest, slot: number): Call | undefined {
    const taker = this.#oldestWith(terms);
    if (taker !== this.#all.firstValue()) this.#passes.set(slot, (this.#passes.get(slot) ?? 0) + 1);
    return taker;
  }

  #oldestWith({ lingerMs, maxHoldMs }: ClaimRequest): Call | undefined {
    // If the call that gave the terms has ended, an unasked call may have the same.
    let left = this.#all.size - this.#unasked.size + aheadMax;
    for (const call of this.#all.values()) {
      if (call.request.maxHoldMs === maxHoldMs && call.request.lingerMs === lingerMs) return call;
      if (--left === 0) break;
    }
    return undefined;
  }

  /** Far back, it counts all other calls. */
  countAheadOf(call: Call): number {
    let ahead = 0;
    for (const other of this.#all.values()) if (other === call || ++ahead > aheadMax) break;
    return ahead > aheadMax ? this.size - 1 : ahead;
  }
}
