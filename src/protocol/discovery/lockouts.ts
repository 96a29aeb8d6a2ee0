/**
 * Tracks the peers that have no quorum while this peer has one, for `lockmesh doctor` and rule
 * 13.23. Such a peer may have no link at all, but it keeps exchanging discovery reports.
 */

import type { PeerId } from '../model/ids.ts';
import { freshMs } from './contacts.ts';
import type { Report } from './report.ts';

/** A peer that has no quorum, although the reporting peer has one. */
export interface LockoutReport {
  readonly peer: string;
  /** The address of that peer, in the form in which discovery would list it. */
  readonly address: string;
  /** How long this has lasted, in milliseconds. A short time is normal while a peer joins. */
  readonly ms: number;
}

interface Lockout {
  readonly address: string;
  readonly sinceMs: number;
  readonly heardAtMs: number;
}

const lockoutsMax = 64;

export class Lockouts {
  readonly #byPeer = new Map<PeerId, Lockout>();

  /** Records a discovery report that arrived while this peer had a quorum. */
  hear({ address, hasQuorum, id, isLeaving, lastQuorum }: Report, now: number): void {
    this.#forgetOld(now);
    const known = this.#byPeer.get(id);
    this.#byPeer.delete(id);
    if (hasQuorum || isLeaving || address === null || this.#byPeer.size >= lockoutsMax) return;
    // The peer may have had a quorum between two of its reports.
    const sinceMs = Math.max(known?.sinceMs ?? now, now - (lastQuorum?.agoMs ?? Infinity));
    this.#byPeer.set(id, { address, sinceMs, heardAtMs: now });
  }

  list(now: number): (LockoutReport & { readonly peer: PeerId })[] {
    this.#forgetOld(now);
    return [...this.#byPeer].map(([peer, { address, heardAtMs, sinceMs }]) => {
      return { peer, address, ms: Math.floor(heardAtMs - sinceMs) };
    });
  }

  /** A peer that has joined or exited sends no last report. */
  #forgetOld(now: number): void {
    for (const [peer, { heardAtMs }] of this.#byPeer) {
      if (now - heardAtMs > freshMs) this.#byPeer.delete(peer);
    }
  }
}
