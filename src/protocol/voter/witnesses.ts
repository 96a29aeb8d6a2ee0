/**
 * What a voter waits for in recovery if its clock was set back (rule 7.6). It may have voted for
 * tokens that its new clock does not cover. After one lease its earlier votes count no more, and
 * each token that was granted with them is known to one voter of any quorum at least. So it waits
 * for the clocks of so many other voters that one of these must be among them.
 */

import { type HybridClock, stampAt } from '../model/clock.ts';
import type { LeaseTimeMs, PeerId, Stamp, WallMs } from '../model/ids.ts';
import type { NodeOptions } from '../model/options.ts';

/** Plain data. */
export interface WitnessesSnapshot {
  /** Where the clock stood before. */
  readonly setBackFrom: Stamp;
  /** How many voters must be heard. */
  readonly needed: number;
  readonly heard: readonly PeerId[];
  /** What the lease clock showed when the first frame after that lease came; `null` before. */
  readonly since: LeaseTimeMs | null;
}

/** What a frame of another voter shows, and the clocks here. */
export interface Testimony {
  readonly peer: PeerId;
  /** Whether that voter is in recovery: then it may have forgotten tokens itself. */
  readonly recovering: boolean;
  /** The newest stamp of this peer that it had heard. */
  readonly echo: LeaseTimeMs;
  readonly lease: LeaseTimeMs;
  readonly wall: WallMs;
  /** The hybrid clock of this peer. */
  readonly clock: HybridClock;
}

export class Witnesses {
  #state: WitnessesSnapshot;

  constructor(snapshot: WitnessesSnapshot) {
    this.#state = snapshot;
  }

  /** `null` for a voter whose clock was not set back. */
  static start({ quorum, setBackFrom, voters }: NodeOptions): Witnesses | null {
    if (setBackFrom === undefined) return null;
    const needed = voters.length - quorum + 1;
    return new Witnesses({ setBackFrom, needed, heard: [], since: null });
  }

  get areEnough(): boolean {
    return this.#state.heard.length >= this.#state.needed;
  }

  /** Takes a frame that came after the lease. It counts if it was sent after the lease, too. */
  hear({ peer, recovering, echo, lease, wall, clock }: Testimony): void {
    const { heard, setBackFrom, since } = this.#state;
    this.#state = { ...this.#state, since: since ?? lease };
    if (stampAt(wall) >= setBackFrom) {
      // From now on its clock covers again whatever this voter has voted for.
      clock.merge(stampAt(wall));
      this.#state = { ...this.#state, needed: 0 };
    }
    if (since === null || recovering || echo < since || heard.includes(peer)) return;
    this.#state = { ...this.#state, heard: [...heard, peer] };
  }

  snapshot(): WitnessesSnapshot {
    return this.#state;
  }
}
