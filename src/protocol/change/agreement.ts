/**
 * The old voters agree on the next configuration, by single-decree Paxos (rules 12.9 to 12.12).
 * Each peer's latest STATE stands for all its messages, so a new link repairs every loss.
 *
 *     open a ballot ─▶ a quorum promises ─▶ propose ─▶ a quorum accepts ─▶ the next epoch
 *
 * A *ballot* numbers one attempt. A voter *promises* to accept no smaller ballot. A proposal names
 * a *target*, the next configuration. A voter that has accepted the target is *bound*, and says so
 * with each later promise. So no proposer replaces a target that a quorum may have accepted.
 */

import type { NodeContext } from '../coordinator/node-context.ts';
import {
  type AgreementState,
  type Configuration,
  compareStates,
  isSameConfiguration,
  isSameEpoch,
  isSameFounding,
  lastChangeOf,
  type MeshState,
  votersMax,
} from '../model/configuration.ts';
import type { Groups } from '../model/groups.ts';
import { type PeerId, stamp } from '../model/ids.ts';
import type { State } from '../model/message.ts';

/** What the agreement needs to know of other peers. */
export interface Reports {
  /** The latest STATE on the present link to another peer. */
  stateOf(peer: PeerId): State | undefined;
  /** Whether a peer could vote at once: it is this peer, or is linked and not in recovery. */
  isLinked(peer: PeerId): boolean;
  /**
   * When a voter that votes last proved its link, by the clock that skips this peer's stalls
   * (rule 5.7); else -Infinity.
   */
  heardAt(voter: PeerId): number;
  /** The peers that have entries at this voter, and have not acknowledged the proposal. */
  unacknowledged(): readonly PeerId[];
  /** Whether a quorum of the target has the records of this voter (rule 14.6). */
  hasHandedOver(): boolean;
  /** The linked peers that speak version 2 of the wire. */
  ofVersion2(): readonly PeerId[];
  /** Whether a peer has saved all that it reports, or has no state file (rule 16.9). */
  isSaved(peer: PeerId): boolean;
  /** Whether a peer's report is so recent that its process cannot have been replaced (16.4). */
  isFresh(peer: PeerId): boolean;
}

/** Plain Paxos needs voters that never forget. These rules differ if a voter's id can restart. */
export interface BallotRules {
  /** Whether the first acceptance needs all voters of the target, and not a quorum (rule 16.4). */
  readonly needsWholeTarget: boolean;
  /** Whether a voter in recovery may open a ballot, to have its votes dropped (rule 16.12). */
  readonly mayAskToDrop: boolean;
  /** The greatest ballot in which a new core takes no part (rule 16.8). */
  floorOf(kept: AgreementState): number;
  /** Takes a number that the next ballot must exceed; 0 if there is none (rule 16.8). */
  takeLeastBallot(context: NodeContext): number;
  /** What the next epoch keeps of the ballot that has decided it (rule 16.2). */
  stampOf(ballot: number): Pick<MeshState, 'decidedAt'>;
}

export interface AgreementSnapshot extends AgreementState {
  readonly hasAccepted: boolean;
  readonly nextTarget: Configuration | null;
  readonly quietForMs: number;
  readonly floor: number;
}

/** One millisecond of stamps. */
const ballotLeadMax = 4_096;

export class Agreement implements AgreementState {
  state: MeshState;
  promised: number;
  isBound: boolean;
  /** Whether this voter has accepted the proposal of `state`. */
  hasAccepted = false;
  /** What this voter proposes with its open ballot, if it may choose. */
  nextTarget: Configuration | null = null;
  readonly #context: NodeContext;
  readonly #reports: Reports;
  readonly #rules: BallotRules;
  /** The last change of the state or the promise, by the clock that skips this peer's stalls. */
  #movedAt: number;
  /** With fixed ids: an earlier process may have had a part in the ballots up to here (16.8). */
  #floor: number;

  constructor(
    { context, reports }: { context: NodeContext; reports: Reports },
    rules: BallotRules,
    kept: AgreementState,
  ) {
    this.#context = context;
    this.#reports = reports;
    this.#rules = rules;
    this.state = kept.state;
    this.promised = kept.promised;
    this.isBound = kept.isBound;
    this.#movedAt = context.at.listened;
    this.#floor = rules.floorOf(kept);
  }

  /** Whether this peer takes part: it is an old voter that votes (rules 12.9, 12.13). */
  get isActive(): boolean {
    const { options, stateOf, voters } = this.#context;
    if (!voters.inForce.voters.includes(options.id)) return false;
    return stateOf(options.id) === 'voting' && this.#reports.ofVersion2().length === 0;
  }

  /** A voter stays bound across ballots, because its acceptance may have decided (12.11). */
  adopt(state: MeshState): void {
    const isNewEpoch = !isSameEpoch(state, this.state);
    if (isNewEpoch || state.ballot >= this.promised) this.nextTarget = null;
    if (isNewEpoch || !isSameConfiguration(state.target, this.state.target)) this.isBound = false;
    if (isNewEpoch) this.promised = 0;
    this.hasAccepted = false;
    this.state = state;
    this.#movedAt = this.#context.at.listened;
  }

  /** The remainder of a ballot names its owner, so no two voters open the same one (12.9). */
  open(above: number = 0): void {
    const { clock } = this.#context;
    const now = this.#rules.takeLeastBallot(this.#context);
    const last = Math.max(this.promised, lastChangeOf(this.state), this.#floor, above, now);
    this.#promise(last - (last % votersMax) + votersMax + this.#position);
    // A ballot far ahead comes from a wrong clock, which must not move this one (rule 2.1).
    if (now > 0 && this.promised - now < ballotLeadMax) clock.merge(stamp(this.promised));
  }

  /**
   * The last process may have promised any ballot up to the clock. Unless it has saved its state,
   * it may also have accepted the target (rule 16.8).
   */
  onRecovered(wasSaved: boolean): void {
    this.#floor = Math.max(this.promised, this.#context.clock.last);
    if (!wasSaved && this.state.target !== null) this.isBound = true;
  }

  /** Takes every step that the reports allow. @returns the state to adopt next, if there is one */
  review(): MeshState | null {
    // A voter in recovery proposes only to have its forgotten votes dropped (rule 16.12).
    if (this.state.target === null && this.#asksToDrop(this.#context.options.id))
      return this.#proposal();
    if (!this.isActive) return this.#decision();
    // A greater promise of another voter is the request to promise that ballot too (rule 12.9).
    for (const voter of this.state.configuration.voters) {
      const report = this.#reports.stateOf(voter);
      if (!this.#isOfThisEpoch(report)) continue;
      if (report.promised > this.promised) this.#promise(report.promised);
    }
    const { ballot, target } = this.state;
    const isPending = target !== null || this.promised > ballot;
    // This voter must stay out of such a ballot, so it answers with a greater one (rule 16.8).
    if (isPending && Math.max(ballot, this.promised) <= this.#floor) this.open();
    this.#accept();
    return this.#decision() ?? this.#proposal();
  }

  /** When `wake` is due, by the clock that skips this peer's stalls (rules 5.7, 12.9, 12.12). */
  get dueAt(): number {
    const { target, ballot } = this.state;
    if ((target === null && this.nextTarget === null) || !this.isActive) return Infinity;
    if (this.#isOpen) return this.#isOutOfPatience ? Infinity : this.#movedAt + this.#patienceMs;
    const isBlocked = this.promised > ballot;
    const since = isBlocked ? this.#movedAt : Math.max(this.#movedAt, this.#targetHeardAt());
    // Each voter waits for another time, so that two of them seldom open a ballot together.
    const delayMs = (this.#patienceMs * this.#position) / this.state.configuration.voters.length;
    return since + Math.floor(this.#silenceMs + delayMs);
  }

  /** A stuck change blocks all grants. A new ballot can finish or abandon it (rule 12.12). */
  wake(): void {
    if (this.#context.at.listened >= this.dueAt && !this.#isOpen) this.open();
  }

  /** A target that lacks an ended process blocks all grants, so its time is up (rule 13.16). */
  onPeerEnded(peer: PeerId): void {
    if (!this.state.target?.voters.includes(peer) || this.promised > this.state.ballot) return;
    if (this.#targetHeardAt() === -Infinity) this.#movedAt -= Math.ceil(this.#silenceMs);
  }

  /** The peers for which the change waits, as far as this peer knows. */
  awaited(): readonly PeerId[] {
    const { inForce, target } = this.#context.voters;
    if (target === null) return [];
    const absent = this.#isSupported(target)
      ? []
      : target.voters.filter((it) => !this.#supports(it));
    const first = [...absent, ...this.#reports.unacknowledged()];
    const peers = first.length > 0 ? first : inForce.voters.filter((it) => !this.#accepts(it));
    return [...new Set(peers)].sort();
  }

  #promise(ballot: number): void {
    this.promised = ballot;
    this.#movedAt = this.#context.at.listened;
  }

  /** Accepts the target once the mesh can do without the old voters (rule 12.11). */
  #accept(): void {
    const { target } = this.#context.voters;
    if (this.hasAccepted || target === null || this.promised > this.state.ballot) return;
    if (!this.#isSupported(target)) return;
    // A lock with only old votes has an entry in every quorum, so it delays the decision here.
    if (this.#reports.unacknowledged().length > 0) return;
    // After the decision, no reader asks the old voters for records (rule 14.6).
    if (!this.#reports.hasHandedOver()) return;
    this.promised = this.state.ballot;
    this.hasAccepted = true;
    this.isBound = true;
  }

  /** Whether the target can take over. A decision cannot be taken back (rules 12.11, 16.4). */
  #isSupported(target: Groups): boolean {
    if (!target.hasQuorum(this.#supports)) return false;
    if (!this.#rules.needsWholeTarget) return true;
    // Otherwise one crash after the first acceptance would block the change (rule 16.4).
    if (this.state.configuration.voters.some(this.#accepts)) return true;
    return target.voters.every((voter) => this.#supports(voter) && this.#reports.isFresh(voter));
  }

  /** The next epoch, if a quorum has accepted this ballot. Any peer may see that (12.12). */
  #decision(): MeshState | null {
    const { ballot, epoch, target } = this.state;
    if (target === null || !this.#context.voters.inForce.hasQuorum(this.#accepts)) return null;
    const next = { epoch: epoch + 1, configuration: target, ballot: 0, target: null };
    return { ...this.state, ...next, ...this.#rules.stampOf(ballot) };
  }

  /**
   * What this voter proposes, once a quorum has promised its ballot. Each promise has come with a
   * state, so this peer has adopted the newest proposal of them all (rule 12.10).
   */
  #proposal(): MeshState | null {
    const { inForce } = this.#context.voters;
    if (!this.#isOpen || !inForce.hasQuorum((voter) => this.#promiseOf(voter) !== null))
      return null;
    // A voter that has not promised may be bound. A target that may be decided must be repeated.
    const mayBeDecided = inForce.hasQuorum((voter) => this.#promiseOf(voter) !== 'unbound');
    const isMissing = (voter: PeerId): boolean =>
      this.#promiseOf(voter) === null && this.#context.stateOf(voter) === 'voting';
    // Further promises may show that the target is not decided, so wait a moment for them.
    if (mayBeDecided && !this.#isOutOfPatience && inForce.voters.some(isMissing)) return null;
    const target = mayBeDecided ? this.state.target : this.#wanted();
    // A proposal without a target only serves to end joint, or to drop votes (12.3, 16.12).
    if (target === null && this.state.target === null && !inForce.voters.some(this.#asksToDrop))
      return null;
    return { ...this.state, ballot: this.promised, target };
  }

  /** Without a next target, this voter keeps a target that answers, and abandons any other. */
  #wanted(): Configuration | null {
    const answers = this.#targetHeardAt() + this.#silenceMs > this.#context.at.listened;
    return this.nextTarget ?? (answers ? this.state.target : null);
  }

  /** What a voter says with its promise of this voter's ballot; `null` without that promise. */
  #promiseOf(voter: PeerId): 'bound' | 'unbound' | null {
    const report = this.#reports.stateOf(voter);
    // A restart would forget a promise that is not saved (rule 16.9).
    if (!this.#reports.isSaved(voter)) return null;
    if (voter === this.#context.options.id) {
      if (!this.isActive) return null;
      return this.isBound ? 'bound' : 'unbound';
    }
    if (!this.#isOfThisEpoch(report) || report.promised !== this.promised) return null;
    return report.isBound ? 'bound' : 'unbound';
  }

  #isOfThisEpoch(report: State | undefined): report is State {
    return report?.epoch === this.state.epoch && isSameFounding(report, this.state);
  }

  /** Whether a voter in recovery waits for any new proposal (rule 16.12). */
  readonly #asksToDrop = (voter: PeerId): boolean => {
    if (!this.#rules.mayAskToDrop || this.#context.stateOf(voter) !== 'recovering') return false;
    return (this.#reports.stateOf(voter) ?? this).promised > this.state.ballot;
  };

  readonly #accepts = (voter: PeerId): boolean => {
    const own = voter === this.#context.options.id ? this : this.#sameStateOf(voter);
    return !!own?.hasAccepted && this.#reports.isSaved(voter);
  };

  /** Whether a voter votes, and reports the proposal. */
  readonly #supports = (voter: PeerId): boolean => {
    if (this.#context.stateOf(voter) !== 'voting' || !this.#reports.isSaved(voter)) return false;
    return voter === this.#context.options.id || this.#sameStateOf(voter) !== undefined;
  };

  #sameStateOf(peer: PeerId): State | undefined {
    const report = this.#reports.stateOf(peer);
    return report && compareStates(report, this.state) === 0 ? report : undefined;
  }

  /** The latest time since which enough of the target has been heard. Rule 16.4 may need all. */
  #targetHeardAt(): number {
    const { target } = this.#context.voters;
    const { heardAt } = this.#reports;
    const times = target?.voters.map(heardAt).sort((one, other) => (one < other ? 1 : -1)) ?? [];
    if (this.#rules.needsWholeTarget && !this.isBound) {
      return target?.voters.every(this.#reports.isSaved) ? (times.at(-1) ?? 0) : -Infinity;
    }
    return times.find((at) => target?.hasQuorum((voter) => heardAt(voter) >= at)) ?? -Infinity;
  }

  /** Whether this voter owns the greatest ballot that it knows, and has not proposed with it. */
  get #isOpen(): boolean {
    const isNew = this.promised > Math.max(this.state.ballot, this.#floor);
    return isNew && this.promised % votersMax === this.#position;
  }

  get #position(): number {
    return this.state.configuration.voters.indexOf(this.#context.options.id);
  }

  /** Holders have three quarters of a lease, so a change must not block them for long. */
  get #silenceMs(): number {
    return this.#context.options.leaseMs / 3;
  }

  /** How long a proposer waits for the promises beyond a quorum. */
  get #patienceMs(): number {
    return Math.ceil(this.#context.options.leaseMs / 12);
  }

  get #isOutOfPatience(): boolean {
    return this.#context.at.listened >= this.#movedAt + this.#patienceMs;
  }

  snapshot(listened: number): AgreementSnapshot {
    const { state, promised, isBound, hasAccepted, nextTarget } = this;
    const quietForMs = state.target === null && nextTarget === null ? 0 : listened - this.#movedAt;
    return { state, promised, isBound, hasAccepted, nextTarget, quietForMs, floor: this.#floor };
  }

  /** The constructor has taken the other fields. */
  restore({ floor, hasAccepted, nextTarget, quietForMs }: AgreementSnapshot): void {
    this.#floor = floor;
    this.hasAccepted = hasAccepted;
    this.nextTarget = nextTarget;
    this.#movedAt = this.#context.at.listened - quietForMs;
  }
}
