/**
 * The calls in the line of a semaphore, the oldest first. A claim gets its `maxHold` and `linger`
 * when it is made, so only a call with these terms can take it. Each call therefore gives its terms
 * to one claim. If all calls have the same terms, the oldest call takes each grant.
 */

import { Table } from '../../protocol/collections/table.ts';
import { assert } from '../../protocol/model/assert.ts';
import type { Call } from './call.ts';
import type { ClaimRequest } from './lock-request.ts';

/** Thousands of calls may time out together, so each counts at most so many calls ahead. */
const aheadMax = 256;

export class PermitCalls {
  readonly #permits: number;
  readonly #all = new Table<number, Call>();
  /** The calls whose terms no claim has got yet. */
  readonly #unasked = new Table<number, Call>();
  /** How many grants in a row went to younger calls than the oldest. */
  #passCount = 0;

  constructor(permits: number) {
    this.#permits = permits;
  }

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
    this.#all.delete(call.number);
    this.#unasked.delete(call.number);
  }

  /** The terms for a new claim. The oldest call gets another if its claim waits too long. */
  nextTerms(): ClaimRequest {
    const isPassed = this.#passCount >= this.#permits;
    const call = (isPassed ? undefined : this.#unasked.firstValue()) ?? this.#all.firstValue();
    assert(call !== undefined, 'only a line with calls makes claims');
    if (isPassed) this.#passCount = 0;
    this.#unasked.delete(call.number);
    return call.request;
  }

  /** The oldest call that can take a claim with these terms. */
  takerOf({ lingerMs, maxHoldMs }: ClaimRequest): Call | undefined {
    let ahead = 0;
    for (const call of this.#all.values()) {
      if (call.request.maxHoldMs === maxHoldMs && call.request.lingerMs === lingerMs) {
        this.#passCount = ahead === 0 ? 0 : this.#passCount + 1;
        return call;
      }
      // No younger call has given its terms to a claim.
      if (++ahead > this.#all.size - this.#unasked.size) break;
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
