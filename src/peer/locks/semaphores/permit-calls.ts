/** Decides which of a semaphore's waiting calls makes each claim, and which takes each grant. */

import { Table } from '../../../protocol/collections/table.ts';
import { assert } from '../../../protocol/model/assert.ts';
import type { Call } from '../call.ts';
import type { ClaimRequest } from '../lock-request.ts';

/** Limit for counts and searches in a line, which may contain thousands of calls. */
const aheadMax = 256;

/**
 * The calls in a semaphore's line, oldest first. A claim's terms (`maxHold` and `linger`) are fixed
 * when it is made, so only a call with the same terms can take its grant. Each call therefore
 * supplies the terms for one claim. If all calls have the same terms, every grant goes to the
 * oldest call.
 */
export class PermitCalls {
  readonly #all = new Table<number, Call>();
  /** The calls whose terms have not been used for a claim yet. */
  readonly #withUnusedTerms = new Table<number, Call>();
  /** How often each slot's grant has bypassed the oldest call, in order of first bypass. */
  readonly #bypasses = new Map<number, number>();

  get size(): number {
    return this.#all.size;
  }

  values(): IterableIterator<Call> {
    return this.#all.values();
  }

  add(call: Call): void {
    this.#all.set(call.number, call);
    this.#withUnusedTerms.set(call.number, call);
  }

  delete(call: Call): void {
    if (this.#bypasses.size > 0 && call === this.#all.firstValue()) this.#bypasses.clear();
    this.#all.delete(call.number);
    this.#withUnusedTerms.delete(call.number);
  }

  /** Picks the call that supplies the terms for a new claim on `slot`, and returns its request. */
  takeTerms(slot: number): ClaimRequest {
    const unasked = this.#isOwedToOldest(slot) ? undefined : this.#withUnusedTerms.firstValue();
    const call = unasked ?? this.#all.firstValue();
    assert(call !== undefined, 'only a line with calls makes claims');
    this.#withUnusedTerms.delete(call.number);
    return call.request;
  }

  /**
   * Returns whether the next claim on `slot` should use the oldest call's terms. The claim with
   * those terms may be stuck on a long-held slot, while other slots' grants bypass the call. The
   * line therefore also uses those terms for the first slot that bypassed the call, and for any
   * slot that bypassed it twice. Doing so after every bypass would leave many grants without a
   * matching call.
   */
  #isOwedToOldest(slot: number): boolean {
    const count = this.#bypasses.get(slot) ?? 0;
    return count > 1 || (count === 1 && this.#bypasses.keys().next().value === slot);
  }

  /** Returns the oldest call that can take a grant with these terms, and records any bypass. */
  pickTaker(terms: ClaimRequest, slot: number): Call | undefined {
    const taker = this.#oldestWith(terms);
    if (taker !== this.#all.firstValue())
      this.#bypasses.set(slot, (this.#bypasses.get(slot) ?? 0) + 1);
    return taker;
  }

  #oldestWith(terms: ClaimRequest): Call | undefined {
    // Also search up to `aheadMax` calls in `#withUnusedTerms`. If the call that supplied the
    // terms is gone, one of them may have the same terms.
    let left = this.#all.size - this.#withUnusedTerms.size + aheadMax;
    for (const call of this.#all.values()) {
      if (hasSameTerms(call.request, terms)) return call;
      if (--left === 0) break;
    }
    return undefined;
  }

  /** Counts the calls ahead of `call`. Beyond `aheadMax`, counts all other calls. */
  countAheadOf(call: Call): number {
    let ahead = 0;
    for (const other of this.#all.values()) if (other === call || ++ahead > aheadMax) break;
    return ahead > aheadMax ? this.size - 1 : ahead;
  }
}

export function hasSameTerms(one: ClaimRequest, other: ClaimRequest): boolean {
  return one.maxHoldMs === other.maxHoldMs && one.lingerMs === other.lingerMs;
}
