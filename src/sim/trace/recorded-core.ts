/**
 * A substitute for a core that cannot be replayed. It infers which claims were held from the
 * recorded steps.
 */

import type { WatchedCore } from '../../peer/runtime/runtime.ts';
import type { ClaimId, Incarnation, PeerId } from '../../protocol/model/ids.ts';
import type { NodeOptions } from '../../protocol/model/options.ts';
import { type ReplayClock, type TimedEvent, untilGap } from './replayed-core.ts';
import { claimsEndedBy, claimsHeldFrom } from './trace-event.ts';

export class RecordedCore implements WatchedCore {
  readonly peer: PeerId;
  readonly incarnation: Incarnation;
  readonly #clock: ReplayClock;
  /**
   * For each granted claim, the time of the last step that it survived. The claim was held until
   * then, because every step ends expired claims (rule 6.6). The step that ends the claim proves
   * nothing, because a paused process takes that step long after the claim has expired.
   */
  readonly #heldUntil = new Map<number, number>();

  constructor(options: NodeOptions, events: readonly TimedEvent[], clock: ReplayClock) {
    this.peer = options.id;
    this.incarnation = options.incarnation;
    this.#clock = clock;
    const held = new Set<number>();
    let lastAt = 0;
    // Stop at the first gap, because the missing records may have ended any claim.
    for (const event of untilGap(events.slice(1))) {
      if (event.type !== 'step') continue;
      for (const { claim } of claimsHeldFrom(event)) held.add(claim);
      for (const claim of claimsEndedBy(event)) {
        if (held.delete(claim)) this.#heldUntil.set(claim, lastAt);
      }
      lastAt = event.at;
    }
    for (const claim of held) this.#heldUntil.set(claim, lastAt);
  }

  /** Returns whether the claim is certainly held now, even with the maximum clock skew. */
  holds(claim: ClaimId): boolean {
    return this.validForMs(claim) > this.#clock.skewMs;
  }

  validForMs(claim: ClaimId): number {
    return Math.max(0, (this.#heldUntil.get(claim) ?? 0) - this.#clock.at);
  }
}
