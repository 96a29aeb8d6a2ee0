/** Stands in for a core that cannot be replayed. Its recorded steps show what it holds. */

import type { WatchedCore } from '../../peer/runtime/runtime.ts';
import type { ClaimId, Incarnation, PeerId } from '../../protocol/model/ids.ts';
import type { NodeOptions } from '../../protocol/model/options.ts';
import type { NodeSizes } from '../../protocol/node.ts';
import { type ReplayClock, type TimedEvent, untilGap } from './replayed-core.ts';
import { claimsEndedBy, claimsHeldFrom } from './trace-event.ts';

export class RecordedCore implements WatchedCore {
  readonly peer: PeerId;
  readonly incarnation: Incarnation;
  readonly startedMs: number;
  readonly #clock: ReplayClock;
  /**
   * For each granted claim, the last step that it outlived. It was held until then, because each
   * step ends the expired claims (rule 6.6). The step that ends it proves nothing: a paused process
   * takes that step long after the expiry.
   */
  readonly #heldUntil = new Map<number, number>();

  constructor(options: NodeOptions, events: readonly TimedEvent[], clock: ReplayClock) {
    this.peer = options.id;
    this.incarnation = options.incarnation;
    this.startedMs = (events[0]?.now ?? 1) - 1;
    this.#clock = clock;
    const held = new Set<number>();
    let lastAt = 0;
    // The missing records after a gap may have ended any claim.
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

  get sizes(): NodeSizes {
    throw new Error("Cannot check a peer's memory use: traces do not record it");
  }

  /** Whether the claim is certainly held now, even if the clocks differ by the full skew. */
  holds(claim: ClaimId): boolean {
    return this.validForMs(claim) > this.#clock.skewMs;
  }

  validForMs(claim: ClaimId): number {
    return Math.max(0, (this.#heldUntil.get(claim) ?? 0) - this.#clock.at);
  }
}
