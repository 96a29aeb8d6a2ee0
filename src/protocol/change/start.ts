/**
 * With fixed ids, a peer that starts may have forgotten the state of its mesh. This file decides
 * when it knows enough to vote, and when it founds a mesh (rules 16.5 to 16.7, 16.12).
 *
 * A *start quorum* is a quorum of the wished voters, but at most a majority. A peer is *stranded*
 * if it knows a mesh whose voters have been gone for a lease.
 *
 *     recovery ──the other voters have dropped its forgotten votes──────────────────▶ vote
 *        └──a lease, or SETTLED─▶ a start quorum is heard ──the voters in force run──▶ vote
 *                                        └──no state, or its voters are gone─▶ found ─┘
 */

import type { Link } from '../links/link.ts';
import type { NodeParts } from '../links/voter-roles.ts';
import {
  type Configuration,
  compareStates,
  hashOf,
  isFounded,
  isSameOptions,
  lastChangeOf,
  type MeshState,
} from '../model/configuration.ts';
import type { PeerId } from '../model/ids.ts';
import type { Recovery } from '../voter/recovery.ts';
import type { Agreement } from './agreement.ts';
import type { Wishes } from './wishes.ts';

/**
 * Why a peer stays in recovery.
 *
 * - `lease`: other peers may count its forgotten votes, or may be about to dial it.
 * - `start-quorum`: too few of its wished voters answer. `peers` do not.
 * - `other-wishes`: no mesh exists, and `peers` start with other options.
 * - `old-voters`: too few of the voters in force are linked. `peers` are not.
 * - `running-voters`: the same, but `peers` still vote, so that the wish cannot be founded anew.
 */
export interface StartWait {
  readonly reason: 'lease' | 'start-quorum' | 'other-wishes' | 'old-voters' | 'running-voters';
  readonly peers: readonly PeerId[];
}

/** The plain data of a start. */
export interface StartSnapshot {
  /** Whether this peer knows all that it has promised or reported (rules 16.5, 16.9). */
  isInformed: boolean;
  hasSeenQuorum: boolean;
  /** On the lease clock. */
  readonly startedAt: number;
  /** The recovery lasts at least until then (rule 16.6). */
  readonly waitsUntil: number;
  /** From then on, this peer is stranded if nothing changes (rule 16.7). */
  strandedAt: number;
  /** The ballot that this peer has opened in the present epoch, or 0 (rule 16.12). */
  ballot: number;
  isStranded: boolean;
  wait: StartWait;
}

/** The voters of an earlier mesh dial a lost voter at least once a second (rule 16.6). */
const redialMs = 1_500;

const forLease: StartWait = { reason: 'lease', peers: [] };

export class Start {
  data: StartSnapshot;
  readonly #parts: NodeParts;
  readonly #agreement: Agreement;
  readonly #wishes: Wishes;

  constructor(parts: NodeParts, agreement: Agreement, wishes: Wishes) {
    const { at, options } = parts.context;
    const isInformed = isFounded(agreement.state);
    const isDialled = options.fixedIds?.listens && wishes.own.voters.length === 1;
    const aloneMs = isDialled ? Math.min(redialMs, wishes.own.leaseMs) : 0;
    const times = { waitsUntil: at.now + aloneMs, strandedAt: at.now + parts.voter.leaseMs };
    this.#parts = parts;
    this.#agreement = agreement;
    this.#wishes = wishes;
    const findings = { hasSeenQuorum: false, isStranded: false, wait: forLease };
    this.data = { isInformed, startedAt: at.lease, ...times, ballot: 0, ...findings };
  }

  /** This peer knows other voters now, and gives them a lease to answer. */
  onEpoch(): void {
    const { context, voter } = this.#parts;
    this.data.strandedAt = context.at.now + voter.leaseMs;
    this.data.ballot = 0;
  }

  /** @returns a state to found, whether the recovery ends, or that it goes on for `wait` */
  review(recovery: Recovery): MeshState | 'vote' | 'wait' {
    const { now } = this.#parts.context.at;
    const isOver = recovery.isOver(now) && now >= this.data.waitsUntil;
    this.#noteQuorum();
    const canRun = isFounded(this.#agreement.state) && this.#canRun();
    this.#noteStranded(canRun, isOver);
    if (!isOver) {
      if (!canRun || !recovery.maySkipLease || !this.#mayAskToDrop()) return this.#stay(forLease);
      if (this.data.ballot === 0) this.#askToDrop();
      return this.#areVotesDropped() ? 'vote' : this.#stay(forLease);
    }
    const silent = this.#silentVoters(recovery);
    if (silent !== null) return this.#stay({ reason: 'start-quorum', peers: silent });
    if (canRun) return 'vote';
    const wait = this.#obstacleToFounding();
    return wait === null ? this.#foundWish() : this.#stay(wait);
  }

  /** After a full stop, a state file or a member may bring voters that are gone (rule 16.7). */
  #noteStranded(canRun: boolean, isOver: boolean): void {
    const { context, voter } = this.#parts;
    if (canRun || context.voters.all.some(this.#votes))
      this.data.strandedAt = context.at.now + voter.leaseMs;
    this.data.isStranded =
      isOver && isFounded(this.#agreement.state) && context.at.now >= this.data.strandedAt;
  }

  /** The wished voters that this peer has not heard; `null` if it has heard enough (rule 16.5). */
  #silentVoters(recovery: Recovery): PeerId[] | null {
    const { own } = this.#wishes;
    const { configuration } = this.#agreement.state;
    // Other voters may have founded this wish since the state was saved (rule 16.9).
    const isWished = isSameOptions({ ...configuration, members: own.members }, own);
    if (this.data.isInformed && isWished) return null;
    return this.#lackOf(own, (peer) => this.#isHeard(peer, recovery));
  }

  #stay(wait: StartWait): 'wait' {
    this.data.wait = wait;
    return 'wait';
  }

  get #hasWishedState(): boolean {
    const { configuration, target } = this.#agreement.state;
    return target === null && isSameOptions(configuration, this.#wishes.own);
  }

  /** A quorum that votes shows that the mesh has had no full stop (rule 16.7). */
  #noteQuorum(): void {
    if (!isFounded(this.#agreement.state) || this.#hasWishedState) return;
    this.data.hasSeenQuorum ||= this.#parts.context.voters.inForce.hasQuorum(this.#votes);
  }

  /** Whether the known state is the wish, or has the voters to change by section 12 (16.7). */
  #canRun(): boolean {
    const { all, inForce, target: next } = this.#parts.context.voters;
    if (this.#hasWishedState || this.data.hasSeenQuorum) return true;
    // A voter that votes may need this one to abandon the target.
    const isTargetUp = next === null || next.hasQuorum(this.#isLinked) || all.some(this.#votes);
    return isTargetUp && inForce.hasQuorum(this.#isLinked);
  }

  /**
   * After half a lease, no report of the last process counts for a change. So a later frame shows
   * each change that relied on that process (rules 16.4, 16.5).
   */
  #isHeard(peer: PeerId, recovery: Recovery): boolean {
    const link = this.#linkTo(peer);
    if (link === undefined) return peer === this.#parts.context.options.id;
    return recovery.isSettled || link.echoReceived >= this.data.startedAt + recovery.leaseMs / 2;
  }

  /** The voters of `wish` that fail `test`; `null` if the others are a start quorum. */
  #lackOf(wish: Configuration, test: (voter: PeerId) => boolean): PeerId[] | null {
    const { quorum, voters } = wish;
    const lacking = voters.filter((voter) => !test(voter));
    const needed = Math.min(quorum, Math.floor(voters.length / 2) + 1);
    return voters.length - lacking.length >= needed ? null : lacking;
  }

  /** Why a founding could give a second mesh; `null` if it cannot (rules 16.6, 16.7). */
  #obstacleToFounding(): StartWait | null {
    const { options, voters } = this.#parts.context;
    const wishes = this.#wishes;
    const isAnew = isFounded(this.#agreement.state);
    const missing = voters.all.filter((voter) => !this.#isLinked(voter));
    const forOthers: StartWait = isAnew ? { reason: 'old-voters', peers: missing } : forLease;
    const running = isAnew ? voters.all.filter(this.#votes) : [];
    if (running.length > 0) return { reason: 'running-voters', peers: running };
    if ((isAnew && !this.data.isStranded) || !wishes.wantsToVote(options.id)) return forOthers;
    // A peer of version 2 has no wish. It links only if it has the options in force.
    const agrees = (peer: PeerId): boolean =>
      wishes.has(peer, wishes.own) || (!isAnew && this.#linkTo(peer)?.report === null);
    const lacking = this.#lackOf(wishes.own, agrees);
    if (lacking !== null) {
      const others = lacking.filter(this.#isLinked);
      if (others.length === 0) return { reason: 'start-quorum', peers: lacking };
      return { reason: 'other-wishes', peers: others };
    }
    // Two meshes must not begin at once (rule 16.6).
    const rivals = [...this.#parts.links.byPeer.values()].filter((link) => this.#isRival(link));
    if (rivals.length > 0) return { reason: 'other-wishes', peers: rivals.map(({ peer }) => peer) };
    const isStranded = (peer: PeerId): boolean =>
      peer === options.id || (agrees(peer) && !!this.#linkTo(peer)?.report?.fixed?.isStranded);
    return isAnew && this.#lackOf(wishes.own, isStranded) !== null ? forOthers : null;
  }

  /** Whether a peer starts with another wish, and may find a start quorum for it. */
  #isRival({ peer, recovering }: Link): boolean {
    const wishes = this.#wishes;
    const wish = wishes.of(peer);
    if (!recovering || !wish?.voters.includes(peer) || wishes.has(peer, wishes.own)) return false;
    const mayAgree = (voter: PeerId): boolean => !wishes.of(voter) || wishes.has(voter, wish);
    return this.#lackOf(wish, mayAgree) === null;
  }

  /** The stamp exceeds each known change, so no peer of an older mesh replaces this (16.2). */
  #foundWish(): MeshState {
    const { at, clock } = this.#parts.context;
    const { own } = this.#wishes;
    const foundedAt = Math.max(clock.tick(at.wall), lastChangeOf(this.#agreement.state) + 1);
    const configuration = this.#wishes.withAddresses(own, own);
    const stamps = { foundedAt, decidedAt: 0 };
    return { origin: hashOf(own), epoch: 0, configuration, ballot: 0, target: null, ...stamps };
  }

  /** Any proposal makes coordinators drop the forgotten votes, which saves the lease (16.12). */
  #mayAskToDrop(): boolean {
    const { options, voters } = this.#parts.context;
    const { state } = this.#agreement;
    if (!state.configuration.members || state.target !== null) return false;
    // A peer of version 2 may have linked before this process knew of an earlier proposal.
    if (this.#parts.links.oldPeers().length > 0) return false;
    return voters.has(options.id) && voters.inForce.hasQuorum((it) => !!this.#reportOf(it));
  }

  /** The ballot exceeds the reported promises, so it is new, whatever the clocks say (16.12). */
  #askToDrop(): void {
    const { all } = this.#parts.context.voters;
    this.#agreement.open(Math.max(...all.map((voter) => this.#reportOf(voter)?.promised ?? 0)));
    this.data.ballot = this.#agreement.promised;
  }

  /** Each lock has an entry in every quorum, so a quorum speaks for all holders (rule 16.12). */
  #areVotesDropped(): boolean {
    const { voters } = this.#parts.context;
    if (this.#agreement.state.ballot < this.data.ballot) return false;
    return voters.inForce.hasQuorum((voter) => !!this.#reportOf(voter)?.fixed?.isDrained);
  }

  /** The STATE of another voter that votes, and has the state of this peer. */
  #reportOf(voter: PeerId): Link['report'] {
    const report = this.#votes(voter) ? this.#linkTo(voter)?.report : null;
    return report && compareStates(report, this.#agreement.state) === 0 ? report : null;
  }

  #linkTo(peer: PeerId): Link | undefined {
    const link = this.#parts.links.byPeer.get(peer);
    return link?.greeted ? link : undefined;
  }

  readonly #isLinked = (peer: PeerId): boolean =>
    peer === this.#parts.context.options.id || this.#linkTo(peer) !== undefined;

  /** Whether another peer votes, even if this peer may not count its votes (rule 16.10). */
  readonly #votes = (peer: PeerId): boolean => {
    const link = this.#linkTo(peer);
    return link !== undefined && link.session !== 0 && !link.recovering;
  };
}
