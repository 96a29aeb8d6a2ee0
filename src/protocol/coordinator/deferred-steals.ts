/**
 * Tracks the stealing claims that have not begun, because an older local claim may be granted soon
 * (rule 8.8). Each is checked again only when that older claim changes, so a step's cost does not
 * grow with their number.
 */

import type { Claim } from './claim.ts';
import { inQueueOrder, lastWaiterAhead } from './claim-queues.ts';
import { hasOthersAhead } from './round.ts';

export class DeferredSteals {
  /** The claims that the next `beginReady` checks. */
  readonly #unchecked: Claim[] = [];
  /** The other claims, by the waiter that defers them. */
  readonly #byWaiter = new Map<Claim, readonly Claim[]>();

  add(claim: Claim): void {
    this.#unchecked.push(claim);
  }

  /** Call this when a claim stops waiting, or when the voters' replies to it may change. */
  onChanged(waiter: Claim): void {
    if (this.#byWaiter.size === 0) return;
    this.#unchecked.push(...(this.#byWaiter.get(waiter) ?? []));
    this.#byWaiter.delete(waiter);
  }

  /** Calls `begin` for each claim that need not wait any longer, in request order. */
  beginReady(begin: (claim: Claim) => void): void {
    if (this.#unchecked.length === 0) return;
    for (const claim of this.#unchecked.splice(0).filter(isDeferred).sort(inQueueOrder)) {
      const waiter = lastWaiterAhead(claim, mayBeGrantedSoon);
      if (waiter === undefined) {
        begin(claim);
        continue;
      }
      const others = this.#byWaiter.get(waiter)?.filter(isDeferred) ?? [];
      this.#byWaiter.set(waiter, [...others, claim]);
    }
  }
}

function isDeferred({ state }: Claim): boolean {
  return state === 'deferred';
}

function mayBeGrantedSoon({ round }: Claim): boolean {
  return round === null || !hasOthersAhead(round);
}
