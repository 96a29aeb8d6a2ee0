/**
 * Finds the `discoveryDelay` of the service, which is how long a rival waits (rule 13.22). Only
 * listed peers count, because only they become rivals. If they differ, the longest delay counts, so
 * that a listed script with a short delay does not make new instances resign.
 */

import type { ListingView } from './listing.ts';
import type { LinkedNote } from './report.ts';

/** The default delay. A peer with Kubernetes reports none, and is assumed to have at least this. */
const assumedMs = 30_000;

export class ServiceDelay {
  readonly #ownMs: number;
  /** A delay above this peer's own that a listed peer has, or recently had. */
  #longer: { readonly ms: number; readonly until: number } | null = null;

  constructor(ownMs: number) {
    this.#ownMs = ownMs;
  }

  /** The service's delay, as this peer reports it. */
  get reportedMs(): number {
    return this.#longer?.ms ?? this.#ownMs;
  }

  /**
   * A script may be the only listed peer during a deploy, so it remembers the old instances' delay
   * until their replacements have had time to start and to be listed. It reads their options and
   * not what they report, or two peers would remind each other of an old delay forever.
   */
  review(view: ListingView): void {
    const { now } = view.own;
    if (this.#longer !== null && now >= this.#longer.until) this.#longer = null;
    const ms = this.#longest('delayMs', view) ?? 0;
    if (ms > this.#ownMs && ms >= this.reportedMs) this.#longer = { ms, until: now + 2 * ms };
  }

  /** Returns the delay that the linked, listed peers report, or `null` if there are none. */
  heardMs(view: ListingView): number | null {
    return this.#longest('serviceDelayMs', view);
  }

  #longest(field: 'delayMs' | 'serviceDelayMs', { contacts, own }: ListingView): number | null {
    const isInstance = ({ address, isCommand, isListed }: LinkedNote): boolean =>
      !isCommand && (isListed ?? contacts.list.includes(address ?? ''));
    const unknownMs = Math.max(assumedMs, this.#ownMs);
    const delays = own.linkedNotes.filter(isInstance).map((note) => note[field] ?? unknownMs);
    return delays.length === 0 ? null : Math.max(...delays);
  }
}
