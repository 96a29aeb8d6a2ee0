/**
 * Decides when a restarted voter may vote again without contradicting a vote that it has forgotten
 * (rules 7.1, 7.3 and 7.4). Recovery ends when every other voter has sent SETTLED, or after one
 * lease. It takes longer after a clock reset (rule 7.6), or if a voter with incompatible mesh
 * options was refused (rule 7.7). If a bootstrapping peer is gathering carried-over locks, only
 * discovery ends its recovery (rule 13.17).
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

/** The state of a recovery. Times are relative to the time of the snapshot. */
export interface RecoverySnapshot {
  /** The other voters that have not sent SETTLED; `null` if SETTLED cannot end the recovery. */
  readonly unsettled: readonly PeerId[] | null;
  /** The peers that have sent SETTLED; `null` unless this peer gathers locks for a bootstrap. */
  readonly gathered: readonly PeerId[] | null;
  readonly endsAt: TimeMs;
  readonly setBack: SetBackSnapshot | null;
  /** The longest lease among this peer and the peers that it refused for incompatible options. */
  readonly longestLeaseMs: number;
  /** The voters with incompatible mesh options to which this voter gives way. */
  readonly rivals: readonly PeerId[];
  readonly givesWayUntil: TimeMs | null;
  /** Whether a peer was refused for its options. It cannot link, but may count forgotten votes. */
  readonly hasRefused: boolean;
}

/**
 * The recovery state after a clock reset. The voter may have voted for tokens beyond its new hybrid
 * clock. A quorum knows each granted token, so the voter waits until it has received the hybrid
 * clocks of enough voters to intersect every quorum.
 */
export interface SetBackSnapshot {
  /** The hybrid clock before it was set back. */
  readonly from: Stamp;
  /** Whether the new hybrid clock has passed the tokens of the votes cast before the reset. */
  readonly isCovered: boolean;
  readonly received: readonly PeerId[];
  /** Lease clock time of the first frame received after the lease wait; `null` until then. */
  readonly since: LeaseTimeMs | null;
}

/** A received frame's sender and echo, together with this peer's clocks and voter set. */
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
    const bootstrapperMs = discovery?.gathers ? Infinity : 0;
    return new Recovery({
      unsettled: needsLease(options, voters) ? null : voters.all.filter((voter) => voter !== id),
      gathered: discovery?.gathers ? [] : null,
      endsAt: later(now, discovery?.isFounder ? bootstrapperMs : leaseMs),
      setBack: from === undefined ? null : { from, isCovered: false, received: [], since: null },
      longestLeaseMs: leaseMs,
      rivals: [],
      givesWayUntil: null,
      hasRefused: false,
    });
  }

  /** The time by which recovery ends; Infinity if no timer can end it. */
  get endsAt(): TimeMs {
    if (this.#state.setBack !== null) return timeMs(Number.POSITIVE_INFINITY);
    return timeMs(Math.max(this.#state.endsAt, this.#state.givesWayUntil ?? 0));
  }

  /** Whether this voter is waiting for voters with incompatible mesh options (rule 7.7). */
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

  /** Whether fast recovery is possible: no clock reset, and no refused peer (rule 16.12). */
  get maySkipLease(): boolean {
    return this.#state.setBack === null && !this.#state.hasRefused;
  }

  /**
   * Updates the lease and the voters to wait for, after this peer has adopted a new state. `before`
   * is the previous voter list (rules 12.8 and 16.11).
   */
  onState(options: CoreOptions, voters: VoterSet, before: readonly PeerId[]): void {
    const { unsettled } = this.#state;
    const isUnsettled = (voter: PeerId) => unsettled?.includes(voter) || !before.includes(voter);
    this.#extendToLease(options.leaseMs);
    const isLeaseRequired = unsettled === null || needsLease(options, voters);
    this.#state.unsettled = isLeaseRequired ? null : voters.all.filter(isUnsettled);
  }

  /**
   * Extends recovery to cover the lease of a peer that was refused for incompatible options,
   * because that peer may still count forgotten votes.
   */
  onOptionsDiffer({ leaseMs }: OptionsDiffer): void {
    this.#extendToLease(leaseMs);
    this.#state.hasRefused = true;
    // That peer is not linked, and cannot send SETTLED.
    this.#state.unsettled = null;
  }

  #extendToLease(leaseMs: number): void {
    const longerMs = Math.max(0, leaseMs - this.#state.longestLeaseMs);
    this.#state.longestLeaseMs += longerMs;
    this.#state.endsAt = later(this.#state.endsAt, longerMs);
  }

  /** Keeps this voter in recovery while `peer` runs with incompatible mesh options. */
  giveWay({ peer, againInMs }: OptionsDiffer, now: TimeMs): void {
    this.#state.rivals = [...new Set(this.#state.rivals).add(peer)];
    this.#state.givesWayUntil = later(now, againInMs + this.#state.longestLeaseMs);
  }

  /** Records that `peer` has linked, which shows that its mesh options are now compatible. */
  onLinked(peer: PeerId, now: TimeMs): void {
    const state = this.#state;
    if (!state.rivals.includes(peer)) return;
    state.rivals = state.rivals.filter((rival) => rival !== peer);
    if (state.rivals.length === 0) state.givesWayUntil = later(now, state.longestLeaseMs);
  }

  /** Records SETTLED: `peer` counts forgotten votes only for the held rounds that it has resent. */
  settle(peer: PeerId): void {
    this.#state.unsettled &&= this.#state.unsettled.filter((voter) => voter !== peer);
    this.#state.gathered &&= [...new Set(this.#state.gathered).add(peer)];
  }

  /**
   * After a clock reset, records that a voter's hybrid clock has arrived, provided that its frame
   * was sent after the lease wait (rule 7.6).
   */
  onFrame({ peer, recovering, echo, lease, wall, clock, voters }: FrameClocks, now: TimeMs): void {
    if (this.#state.setBack === null || now < this.#state.endsAt) return;
    let { from, isCovered, received, since } = this.#state.setBack;
    if (stampAt(wall) >= from) {
      // The wall clock has reached the old hybrid clock, so it covers every earlier vote.
      clock.merge(stampAt(wall));
      isCovered = true;
    }
    // A voter in recovery may have forgotten tokens too.
    const counts = since !== null && echo >= since && !recovering;
    if (counts && !received.includes(peer)) received = [...received, peer];
    const covers = (of: Groups | null) =>
      of?.intersectsEveryQuorum((it) => received.includes(it)) ?? true;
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
 * Returns whether recovery must last a full lease, because SETTLED is not enough:
 *
 * - The mesh allows members, and a voter cannot know them all.
 * - One vote decides, so this voter may have been the only one to know a token (rule 10.3).
 * - This peer is not a voter, so it stores no rounds.
 */
function needsLease({ id, members }: CoreOptions, voters: VoterSet): boolean {
  const decidesAlone = voters.decidesAlone && voters.all.length > 1;
  return members || decidesAlone || !voters.has(id);
}

function shiftTimes(state: RecoverySnapshot, byMs: number): RecoverySnapshot {
  const givesWayUntil = state.givesWayUntil === null ? null : later(state.givesWayUntil, byMs);
  return { ...state, endsAt: later(state.endsAt, byMs), givesWayUntil };
}
