/**
 * Changes the configuration of a running mesh (protocol.md, section 12). This file exchanges STATE
 * with the other peers, and moves the parts of its node to each new state.
 *
 *     epoch 0 ──proposal──▶ joint: both configurations count ──a quorum accepts──▶ epoch 1
 *        ▲                    │
 *        └──── abandoned ─────┘
 *
 * In *joint*, a grant needs a quorum of the old voters and of the new ones. So it shares a voter
 * with each grant before and after the change (rule 12.4). A peer *acknowledges* the proposal once
 * its held locks have such votes too. Only then do the old voters accept it (agreement.ts).
 *
 * With fixed ids, fixed-ids.ts adds its rules. Otherwise, a mesh that never changes sends no STATE.
 */

import type { Link } from '../links/link.ts';
import type { NodeParts, VoterRoles } from '../links/voter-roles.ts';
import type { Now } from '../model/clock.ts';
import {
  type AgreementState,
  type Configuration,
  compareStates,
  isFirstState,
  isFounded,
  isSameEpoch,
  isSameFounding,
  isSameOptions,
  type MeshState,
} from '../model/configuration.ts';
import type { Incarnation, PeerId } from '../model/ids.ts';
import { freshMs } from '../model/lease-times.ts';
import type { State } from '../model/message.ts';
import type { Records } from '../records/records.ts';
import type { Sender } from '../voter/sessions.ts';
import { Agreement, type AgreementSnapshot, type Reports } from './agreement.ts';
import { FixedIds, type FixedIdsSnapshot } from './fixed-ids.ts';
import { admits, coordinatorOptions, voterOptions } from './joint-options.ts';
import { type ProposalSnapshot, Proposer } from './proposer.ts';
import { UniqueIds } from './unique-ids.ts';

export interface ChangesSnapshot extends AgreementSnapshot {
  readonly call: ProposalSnapshot | null;
  readonly beforeDecision: AgreementState | null;
  readonly published: string;
  readonly acknowledged: readonly (readonly [PeerId, Incarnation])[];
  readonly fixedIds: FixedIdsSnapshot | null;
}

export interface ChangeParts extends NodeParts {
  readonly roles: VoterRoles;
  readonly records: Records;
  /** Delivers the messages between this peer's own voter and coordinator. */
  readonly receiveOwn: () => void;
}

export class Changes {
  /** All that depends on whether a voter can return with its id, and without its memory. */
  readonly ids: FixedIds | UniqueIds;
  readonly #parts: ChangeParts;
  readonly #agreement: Agreement;
  readonly #proposer: Proposer;
  /** The state before a decision that no other peer has reported yet (rule 12.16). */
  #beforeDecision: AgreementState | null = null;
  /** The changing fields of the last STATE that was sent. */
  #published = '';
  /** The peers that have acknowledged the proposal. A closed link takes nothing back. */
  #acknowledged = new Map<PeerId, Incarnation>();
  /** Whether `review` has anything to look at. */
  #isAwake = false;

  /** @param wish the configuration in this peer's own options */
  constructor(parts: ChangeParts, kept: AgreementState, wish: Configuration) {
    const { context } = parts;
    const Ids = context.options.fixedIds ? FixedIds : UniqueIds;
    const reports = this.#reports(parts);
    const agreement = new Agreement({ context, reports }, Ids.ballotRules, kept);
    this.#parts = parts;
    this.#agreement = agreement;
    this.#proposer = new Proposer(context, agreement, reports);
    parts.roles.isAdmitted = admits(kept.state, context.options);
    const own = {
      kept: () => this.#kept,
      adopt: (state: MeshState) => this.#adopt(state),
      awaken: () => {
        this.#isAwake = true;
      },
    };
    this.ids = new Ids({ ...parts, agreement, reports, ...own }, wish);
    this.#isAwake = !this.#isUntouched;
  }

  #reports({ context, links, records, voter }: ChangeParts): Reports {
    return {
      stateOf: (peer) => links.byPeer.get(peer)?.report ?? undefined,
      isLinked: (peer) => {
        const link = links.byPeer.get(peer);
        return peer === context.options.id || (link?.greeted === true && !link.recovering);
      },
      heardAt: (peer) => {
        if (context.stateOf(peer) !== 'voting') return -Infinity;
        return links.byPeer.get(peer)?.freshAt ?? Infinity;
      },
      unacknowledged: () => {
        const senders = voter.sessions.withEntries();
        return senders.filter((sender) => !this.#hasAcknowledged(sender)).map(({ peer }) => peer);
      },
      hasHandedOver: () => records.hasHandedOver,
      ofVersion2: () => links.oldPeers(),
      isSaved: (peer) => {
        if (peer === context.options.id) return this.ids.isSaved;
        return links.byPeer.get(peer)?.report?.fixed?.isSaved ?? true;
      },
      isFresh: (peer) => {
        const echo = links.byPeer.get(peer)?.echoReceived ?? Infinity;
        return echo + freshMs(context.options) > context.at.lease;
      },
    };
  }

  get state(): MeshState {
    return this.#agreement.state;
  }

  /** The peers for which a change waits, as far as this peer knows. */
  get awaited(): readonly PeerId[] {
    return this.#agreement.awaited();
  }

  /** What the next core of this process must start with (rule 12.16). */
  get kept(): AgreementState | undefined {
    return this.#isUntouched || !this.ids.isInformed ? undefined : this.#kept;
  }

  get #kept(): AgreementState {
    const { state, promised, isBound } = this.#beforeDecision ?? this.#agreement;
    return { state, promised, isBound };
  }

  /** By the clock that skips this peer's stalls (rule 5.7). */
  get dueAt(): number {
    return this.#isAwake ? Math.min(this.#agreement.dueAt, this.#proposer.dueAt) : Infinity;
  }

  /**
   * Whether the peer has the state of this peer. Only then do its echoes count, because another
   * state may have another lease (rule 12.5). An old peer links only with equal options (12.13).
   */
  agrees(link: Link): boolean {
    const { report } = link;
    if (report !== null) return compareStates(report, this.state) === 0 || this.#isTwin(report);
    return link.isOld || isFirstState(this.state);
  }

  /** Whether another voter has founded the same options, and only the stamp differs (16.2). */
  #isTwin(other: MeshState): boolean {
    return isFirstState(other) && isFirstState(this.state) && isSameEpoch(other, this.state);
  }

  /** Lets this peer vote once its forgotten votes can do no harm (rule 7.3). */
  reviewRecovery(): void {
    if (this.#parts.roles.recovery !== null) this.ids.reviewRecovery();
  }

  onSaved(number: number): void {
    this.#isAwake = true;
    this.ids.onSaved(number);
  }

  onPeerEnded(peer: PeerId): void {
    this.#agreement.onPeerEnded(peer);
  }

  propose(target: Configuration): void {
    this.#isAwake = true;
    this.#proposer.propose(target);
  }

  /** STATE follows HELLO in the first frame (rule 12.2). */
  onLinkUp(link: Link): void {
    if (this.#isUntouched) return;
    this.#isAwake = true;
    this.#send(link);
  }

  /** Adopts a newer state from any peer. This is how proposals and decisions spread (12.2). */
  onState(link: Link, report: State): void {
    this.#isAwake = true;
    link.report = report;
    link.session = report.session;
    if (report.fixed) this.#parts.roles.setRecovering(link, report.fixed.isRecovering);
    // The state of a starting peer is only its wish, which no other peer adopts (rule 16.2).
    const order = isFounded(report) ? compareStates(report, this.state) : 0;
    if (order > 0) {
      const state = this.ids.stateToAdopt(report);
      if (state === null) return this.#parts.links.close(link.peer, 'mesh');
      this.#adopt(state);
    }
    // A new stamp alone was not published, and a promise counts only within one founding.
    if (order < 0 && report.promised > 0 && this.#isTwin(report)) this.#send(link);
    if (isSameEpoch(report, this.state)) this.#beforeDecision = null;
    if (report.hasAcknowledged && this.agrees(link)) {
      this.#acknowledged.set(link.peer, link.incarnation);
    }
    this.#parts.roles.followSession(link);
  }

  /** Judges silence (rule 5.7). */
  wake(): void {
    this.ids.reviewStart();
    if (!this.#isAwake) return;
    this.#agreement.wake();
    this.#proposer.wake();
  }

  /** Takes the steps that have become possible. The node calls this at the end of each step. */
  review(): void {
    if (!this.#isAwake) return;
    const agreement = this.#agreement;
    for (;;) {
      this.ids.proposeWish();
      this.#proposer.review();
      const next = agreement.review();
      if (next === null) break;
      const { state, promised, isBound } = agreement;
      // A new core would lack the clocks of the accepting voters, so it decides again (12.16).
      if (next.epoch > state.epoch) this.#beforeDecision ??= { state, promised, isBound };
      this.#adopt(next);
      this.#parts.receiveOwn();
    }
    // STATE says whether its steps are saved, so the save is asked for first (rule 16.9).
    this.ids.save();
    this.#publish();
    this.#closeIdleLinks();
    const isMoving = this.state.target !== null || this.#parts.coordinator.rounds.leases.isKeeping;
    const isAsked = this.#proposer.isWaiting || this.#parts.roles.isRecoveringVoter;
    this.#isAwake = isMoving || isAsked;
  }

  /** Moves all parts of the node to a newer state (rules 12.4 to 12.8). */
  #adopt(state: MeshState): void {
    const before = this.state;
    if (this.#isTwin(state)) {
      // The voters and options are the same, so all votes and echoes still count (rule 16.2).
      this.#agreement.state = state;
      return;
    }
    this.#leave(before, state);
    const freed = this.#enter(before, state);
    this.#resume(before, freed);
  }

  /** Does all that still needs the old voters and the old lease. */
  #leave(before: MeshState, state: MeshState): void {
    const { coordinator, context, receiveOwn } = this.#parts;
    // These messages belong to this peer's own session, which the new state may end (rule 12.14).
    receiveOwn();
    const { origin: _, ...fields } = state;
    context.emit({ type: 'configuration', ...fields });
    if (!isSameFounding(state, before)) {
      this.#beforeDecision = null;
      // No agreement joins the two meshes, so the other may have granted the same locks (16.2).
      if (!isSameOptions(state.configuration, before.configuration)) coordinator.loseAll();
    }
    // The new voters have not voted yet. Without its old deadline, a held lock is lost (12.5).
    coordinator.rounds.keepDeadlines();
  }

  /** Takes the new voters and options. @returns the slots that have lost their voter */
  #enter(before: MeshState, state: MeshState): readonly number[] {
    const { context, links, roles, voter } = this.#parts;
    this.#agreement.adopt(state);
    // An acknowledgement is about one proposal (rule 12.6).
    this.#acknowledged.clear();
    const { all: votersBefore } = context.voters;
    const freed = context.voters.change(state, (peer) => roles.isCounted(peer));
    const { leaseMs: oldLeaseMs } = context.options;
    context.options = coordinatorOptions(context.options, state);
    voter.setOptions(voterOptions(context.options, state));
    links.onLeaseChanged(oldLeaseMs);
    const hasOtherOptions = !isSameOptions(state.configuration, before.configuration);
    const isDecision = isSameFounding(state, before) && !isSameEpoch(state, before);
    if (hasOtherOptions || isDecision || state.target !== null) this.#closeVersion2();
    // The roles come last, because a new voter opens its sessions with the new lease (rule 12.14).
    roles.isAdmitted = admits(state, context.options);
    roles.followVoterSet(votersBefore);
    this.ids.onAdopted(before);
    return freed;
  }

  /** Continues the rounds and the requests for records with the new voters. */
  #resume(before: MeshState, freed: readonly number[]): void {
    const { coordinator, records, roles } = this.#parts;
    // STATE goes first, so a late peer learns of the change before it can use a vote (rule 12.2).
    this.#publish();
    const asked = coordinator.onVoterSet(freed);
    roles.followSessions(asked);
    // New voters do not know the old tokens, so the raise comes before any grant (rule 12.7).
    if (!isSameEpoch(this.state, before)) coordinator.rounds.raiseUndecided();
    coordinator.decideChanged();
    // Open requests begin again, so they need the new sessions (rule 14.6).
    records.onState();
  }

  /** Sends STATE on all links if it has changed. That is the only message of the agreement. */
  #publish(): void {
    if (this.#isUntouched) return;
    const { state, promised, isBound, hasAccepted } = this.#agreement;
    const { wish: _, ...flags } = this.ids.report.fixed ?? {};
    // The stamp of a twin changes nothing for other peers (rule 16.2).
    const mesh = [state.origin, isFirstState(state) || state.foundedAt, state.epoch, state.ballot];
    const own = [promised, isBound, hasAccepted, this.#isAcknowledged];
    const fields = [...mesh, ...own, ...Object.values(flags)].join();
    if (fields === this.#published) return;
    this.#published = fields;
    for (const link of this.#parts.links.byPeer.values()) this.#send(link);
  }

  #send(link: Link): void {
    const { state, promised, isBound, hasAccepted } = this.#agreement;
    const own = { promised, isBound, hasAccepted, hasAcknowledged: this.#isAcknowledged };
    const fields = { ...state, ...own, session: link.ownSession, ...this.ids.report };
    this.#parts.links.postState(link, { type: 'state', ...fields });
  }

  /** Whether no lock of this peer still rests on the votes of an earlier state (rule 12.6). */
  get #isAcknowledged(): boolean {
    return this.ids.awaitsAcknowledgement && !this.#parts.coordinator.rounds.leases.isKeeping;
  }

  #hasAcknowledged({ peer, incarnation }: Sender): boolean {
    if (peer === this.#parts.context.options.id) return this.#isAcknowledged;
    return this.#acknowledged.get(peer) === incarnation;
  }

  /** Two members need no link once both know that they are members (rule 12.14). */
  #closeIdleLinks(): void {
    const { context, links, roles } = this.#parts;
    if (this.state.target !== null) this.#closeVersion2();
    if (roles.isVoter) return this.ids.closeMembers();
    for (const link of links.byPeer.values()) {
      if (this.ids.keepsLinkTo(link.peer)) continue;
      const isKnown = link.report !== null && this.agrees(link);
      if (isKnown && !context.voters.has(link.peer)) links.close(link.peer, 'members');
    }
  }

  /** Such a peer would never learn of other voters or options (rule 12.13). */
  #closeVersion2(): void {
    const { links } = this.#parts;
    for (const peer of links.oldPeers()) links.close(peer, 'version');
  }

  /** Whether this peer has nothing to say in a STATE. */
  get #isUntouched(): boolean {
    return !this.ids.hasWish && isFirstState(this.state) && this.#agreement.promised === 0;
  }

  snapshot({ listened, now }: Now): ChangesSnapshot {
    return {
      ...this.#agreement.snapshot(listened),
      call: this.#proposer.snapshot(listened),
      beforeDecision: this.#beforeDecision,
      published: this.#published,
      acknowledged: [...this.#acknowledged].sort(([one], [other]) => (one < other ? -1 : 1)),
      fixedIds: this.ids.snapshot(now),
    };
  }

  restore(snapshot: ChangesSnapshot): void {
    this.#agreement.restore(snapshot);
    this.#proposer.restore(snapshot.call);
    this.#beforeDecision = snapshot.beforeDecision;
    this.#published = snapshot.published;
    this.#acknowledged = new Map(snapshot.acknowledged);
    this.ids.restore(snapshot.fixedIds);
    this.#isAwake ||= snapshot.call !== null;
  }
}
