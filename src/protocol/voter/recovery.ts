/**
 * When a restarted voter may vote again (rules 7.1, 7.3 and 7.4): when nobody counts a vote that it
 * forgot. Meanwhile its peer coordinates claims by the votes of others. Either every other voter
 * has said SETTLED to this incarnation, or one lease has passed. A voter whose clock was set back
 * waits for its witnesses instead (rule 7.6). A voter that gives way to others with different mesh
 * options waits longer (rule 7.7).
 */

import { later, type PeerId, type TimeMs, timeMs } from '../model/ids.ts';
import type { OptionsDiffer } from '../model/input.ts';
import type { NodeOptions } from '../model/options.ts';
import { type Testimony, Witnesses, type WitnessesSnapshot } from './witnesses.ts';

/** Plain data: `endsInMs` is relative to the time of the snapshot. */
export interface RecoverySnapshot {
  readonly unsettled: readonly PeerId[] | null;
  readonly endsInMs: number;
  /** `null` unless the clock was set back. */
  readonly witnesses: WitnessesSnapshot | null;
  /** The longest lease of this peer and of all with other mesh options, in milliseconds. */
  readonly longestLeaseMs: number;
  /** The voters with other mesh options to which this one gives way. */
  readonly rivals: readonly PeerId[];
  /** When it gives way no more; `null` if it does not. */
  readonly givesWayForMs: number | null;
}

export class Recovery {
  /**
   * The other voters that have not said SETTLED. `null` where only the lease ends its recovery: in
   * a mesh with non-voting members, since a voter cannot know them all, and where its vote alone
   * decides, since then nobody else need have seen a token (rule 10.3).
   */
  #unsettled: Set<PeerId> | null;
  #endsAt: TimeMs;
  readonly #witnesses: Witnesses | null;
  #longestLeaseMs: number;
  readonly #rivals: Set<PeerId>;
  #givesWayUntil: TimeMs | null;

  private constructor(snapshot: RecoverySnapshot, now: TimeMs) {
    const { unsettled, endsInMs, witnesses, longestLeaseMs, rivals, givesWayForMs } = snapshot;
    this.#unsettled = unsettled === null ? null : new Set(unsettled);
    this.#endsAt = later(now, endsInMs);
    this.#witnesses = witnesses && new Witnesses(witnesses);
    this.#longestLeaseMs = longestLeaseMs;
    this.#rivals = new Set(rivals);
    this.#givesWayUntil = givesWayForMs === null ? null : later(now, givesWayForMs);
  }

  static start(options: NodeOptions, now: TimeMs): Recovery {
    const { id, leaseMs, members, replicas, voters } = options;
    const decidesAlone = replicas === 1 && voters.length > 1;
    const unsettled = members || decidesAlone ? null : voters.filter((voter) => voter !== id);
    const witnesses = Witnesses.start(options)?.snapshot() ?? null;
    const alone = { longestLeaseMs: leaseMs, rivals: [], givesWayForMs: null };
    return new Recovery({ unsettled, endsInMs: leaseMs, witnesses, ...alone }, now);
  }

  /** The latest end of recovery; Infinity if only messages of other voters can end it. */
  get endsAt(): TimeMs {
    if (this.#witnesses !== null) return timeMs(Number.POSITIVE_INFINITY);
    return timeMs(Math.max(this.#endsAt, this.#givesWayUntil ?? 0));
  }

  /** Whether this voter waits for voters with other mesh options (rule 7.7). */
  get givesWay(): boolean {
    return this.#givesWayUntil !== null;
  }

  /** A peer with other mesh options may count votes that this voter forgot, for its own lease. */
  differ({ leaseMs }: OptionsDiffer): void {
    const longerMs = Math.max(0, leaseMs - this.#longestLeaseMs);
    this.#longestLeaseMs += longerMs;
    this.#endsAt = later(this.#endsAt, longerMs);
    // That peer is not linked, and cannot say SETTLED.
    this.#unsettled = null;
  }

  /** This voter does not vote while `peer` runs with other mesh options. */
  giveWay({ peer, againInMs }: OptionsDiffer, now: TimeMs): void {
    this.#rivals.add(peer);
    this.#givesWayUntil = later(now, againInMs + this.#longestLeaseMs);
  }

  /** `peer` has linked, and so has the same mesh options now. */
  agree(peer: PeerId, now: TimeMs): void {
    if (!this.#rivals.delete(peer) || this.#rivals.size > 0) return;
    this.#givesWayUntil = later(now, this.#longestLeaseMs);
  }

  /** A peer counts no vote of an earlier incarnation, but for the held claims it has told. */
  settle(peer: PeerId): void {
    this.#unsettled?.delete(peer);
  }

  /** Another voter's frame has come: see rule 7.6. */
  hear(testimony: Testimony, now: TimeMs): void {
    if (now >= this.#endsAt) this.#witnesses?.hear(testimony);
  }

  isOver(now: TimeMs): boolean {
    if (this.#givesWayUntil !== null && now < this.#givesWayUntil) return false;
    if (this.#witnesses !== null) return this.#witnesses.areEnough;
    return this.#unsettled?.size === 0 || now >= this.#endsAt;
  }

  snapshot(now: TimeMs): RecoverySnapshot {
    return {
      unsettled: this.#unsettled === null ? null : [...this.#unsettled],
      endsInMs: this.#endsAt - now,
      witnesses: this.#witnesses?.snapshot() ?? null,
      longestLeaseMs: this.#longestLeaseMs,
      rivals: [...this.#rivals],
      givesWayForMs: this.#givesWayUntil === null ? null : this.#givesWayUntil - now,
    };
  }

  static restore(snapshot: RecoverySnapshot, now: TimeMs): Recovery {
    return new Recovery(snapshot, now);
  }
}
