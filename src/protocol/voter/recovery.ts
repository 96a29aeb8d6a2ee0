/**
 * Decides when a restarted voter may vote again: when no peer counts a vote that it forgot (rules
 * 7.1, 7.3, 7.4). Either every other voter has sent SETTLED, or one lease has passed. Recovery
 * takes longer if the clock was set back (rule 7.6), or if another voter is refused for its mesh
 * options (rule 7.7). Only discovery ends the recovery of a founder that gathers (rule 13.17).
 */

import { type HybridClock, stampAt } from '../model/clock.ts';
import type { Groups } from '../model/groups.ts';
import {
  type LeaseTimeMs,
  later,
  type PeerId,
  type Stamp,
  type TimeMs,
  timeMs,
  type WallMs,
} from '../model/ids.ts';
import type { OptionsDiffer } from '../model/input.ts';
import type { CoreOptions } from '../model/options.ts';
import type { VoterSet } from '../model/voter-set.ts';

/** Plain data. Times are relative to the time of the snapshot. */
export interface RecoverySnapshot {
  /** The other voters that have not sent SETTLED; `null` if SETTLED cannot end the recovery. */
  readonly unsettled: readonly PeerId[] | null;
  /** The peers that have sent SETTLED to a founder that gathers; `null` for any other voter. */
  readonly gathered: readonly PeerId[] | null;
  readonly endsAt: TimeMs;
  readonly setBack: SetBackSnapshot | null;
  /** The longest lease of this peer, and of all peers that it has refused for their options. */
  readonly longestLeaseMs: number;
  /** The voters with other mesh options to which this voter gives way. */
  readonly rivals: readonly PeerId[];
  readonly givesWayUntil: TimeMs | null;
  /** Whether a peer that cannot link may count forgotten votes. */
  readonly hasRefused: boolean;
}

/**
 * A voter whose clock was set back may have voted for tokens beyond its new clock. A quorum knows
 * each granted token. So the voter waits for the clocks of enough voters to meet every quorum.
 */
export interface SetBackSnapshot {
  /** The clock before it was set back. */
  readonly from: Stamp;
  /** Whether the clock covers all tokens of the earlier votes now. */
  readonly isCovered: boolean;
  readonly received: readonly PeerId[];
  /** The lease clock at the first frame after the lease; `null` until then. */
  readonly since: LeaseTimeMs | null;
}

/** The sender of a frame and its echo, with the clocks of this peer. */
interface FrameClocks {
  readonly peer: PeerId;
  readonly recovering: boolean;
  readonly echo: LeaseTimeMs;
  readonly lease: LeaseTimeMs;
  readonly wall: WallMs;
  readonly clock: HybridClock;
  readonly voters: VoterSet;
}

export class Recovery {
  readonly #state: { -readonly [Key in keyof RecoverySnapshot]: RecoverySnapshot[Key] };

  private constructor(state: RecoverySnapshot) {
    this.#state = state;
  }

  static start(options: CoreOptions, voters: VoterSet, now: TimeMs): Recovery {
    const { discovery, id, leaseMs, setBackFrom: from } = options;
    const founderMs = discovery?.gathers ? Infinity : 0;
    return new Recovery({
      unsettled: needsLease(options, voters) ? null : voters.all.filter((voter) => voter !== id),
      gathered: discovery?.gathers ? [] : null,
      endsAt: later(now, discovery?.isFounder ? founderMs : leaseMs),
      setBack: from === undefined ? null : { from, isCovered: false, received: [], since: null },
      longestLeaseMs: leaseMs,
      rivals: [],
      givesWayUntil: null,
      hasRefused: false,
    });
  }

  /** The latest end of recovery; Infinity if only messages of other voters can end it. */
  get endsAt(): TimeMs {
    if (this.#state.setBack !== null) return timeMs(Number.POSITIVE_INFINITY);
    return timeMs(Math.max(this.#state.endsAt, this.#state.givesWayUntil ?? 0));
  }

  /** Whether this voter waits for voters with other mesh options (rule 7.7). */
  get givesWay(): boolean {
    return this.#state.givesWayUntil !== null;
  }

  get leaseMs(): number {
    return this.#state.longestLeaseMs;
  }

  get gathered(): readonly PeerId[] | null {
    return this.#state.gathered;
  }

  get isSettled(): boolean {
    return this.#state.unsettled?.length === 0;
  }

  /** Whether only the linked peers keep this voter waiting (rule 16.12). */
  get maySkipLease(): boolean {
    return this.#state.setBack === null && !this.#state.hasRefused;
  }

  /** This peer has adopted a state. `before` are the voters that it knew (rules 12.8, 16.11). */
  follow(options: CoreOptions, voters: VoterSet, before: readonly PeerId[]): void {
    const { unsettled } = this.#state;
    const isUnsettled = (voter: PeerId) => unsettled?.includes(voter) || !before.includes(voter);
    this.#lastAtLeast(options.leaseMs);
    const isVoid = unsettled === null || needsLease(options, voters);
    this.#state.unsettled = isVoid ? null : voters.all.filter(isUnsettled);
  }

  /** A peer with other mesh options may count votes that this voter forgot, for its own lease. */
  differ({ leaseMs }: OptionsDiffer): void {
    this.#lastAtLeast(leaseMs);
    this.#state.hasRefused = true;
    // That peer is not linked, and cannot send SETTLED.
    this.#state.unsettled = null;
  }

  #lastAtLeast(leaseMs: number): void {
    const longerMs = Math.max(0, leaseMs - this.#state.longestLeaseMs);
    this.#state.longestLeaseMs += longerMs;
    this.#state.endsAt = later(this.#state.endsAt, longerMs);
  }

  /** This voter does not vote while `peer` runs with other mesh options. */
  giveWay({ peer, againInMs }: OptionsDiffer, now: TimeMs): void {
    this.#state.rivals = [...new Set(this.#state.rivals).add(peer)];
    this.#state.givesWayUntil = later(now, againInMs + this.#state.longestLeaseMs);
  }

  /** `peer` has linked, so it has the same mesh options now. */
  agree(peer: PeerId, now: TimeMs): void {
    const state = this.#state;
    if (!state.rivals.includes(peer)) return;
    state.rivals = state.rivals.filter((rival) => rival !== peer);
    if (state.rivals.length === 0) state.givesWayUntil = later(now, state.longestLeaseMs);
  }

  /** `peer` counts no forgotten vote, except for the held claims that it has reported. */
  settle(peer: PeerId): void {
    this.#state.unsettled &&= this.#state.unsettled.filter((voter) => voter !== peer);
    this.#state.gathered &&= [...new Set(this.#state.gathered).add(peer)];
  }

  /** Counts the frame of another voter, if it was sent after the lease (rule 7.6). */
  onFrame({ peer, recovering, echo, lease, wall, clock, voters }: FrameClocks, now: TimeMs): void {
    if (this.#state.setBack === null || now < this.#state.endsAt) return;
    let { from, isCovered, received, since } = this.#state.setBack;
    if (stampAt(wall) >= from) {
      // The wall clock has caught up, so it covers every earlier vote.
      clock.merge(stampAt(wall));
      isCovered = true;
    }
    // A voter in recovery may have forgotten tokens too.
    const counts = since !== null && echo >= since && !recovering;
    if (counts && !received.includes(peer)) received = [...received, peer];
    const covers = (of: Groups | null) =>
      of?.meetsEachQuorum((it) => received.includes(it)) ?? true;
    isCovered ||= covers(voters.inForce) && covers(voters.target);
    this.#state.setBack = { from, isCovered, received, since: since ?? lease };
  }

  isOver(now: TimeMs): boolean {
    const { endsAt, givesWayUntil, setBack } = this.#state;
    if (givesWayUntil !== null && now < givesWayUntil) return false;
    if (setBack !== null) return setBack.isCovered;
    return this.isSettled || now >= endsAt;
  }

  snapshot(now: TimeMs): RecoverySnapshot {
    return shiftTimes(this.#state, -now);
  }

  static restore(snapshot: RecoverySnapshot, now: TimeMs): Recovery {
    return new Recovery(shiftTimes(snapshot, now));
  }
}

/**
 * SETTLED is not enough in three cases. A voter cannot know all members. If it decides alone, no
 * other voter may know its last token (rule 10.3). And a peer without a vote keeps no rounds.
 */
function needsLease({ id, members }: CoreOptions, voters: VoterSet): boolean {
  const decidesAlone = voters.decidesAlone && voters.all.length > 1;
  return members || decidesAlone || !voters.has(id);
}

function shiftTimes(state: RecoverySnapshot, byMs: number): RecoverySnapshot {
  const givesWayUntil = state.givesWayUntil === null ? null : later(state.givesWayUntil, byMs);
  return { ...state, endsAt: later(state.endsAt, byMs), givesWayUntil };
}
