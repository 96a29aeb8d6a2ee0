/**
 * What a peer with fixed `voters` adds to a change (protocol.md, section 16). This file joins the
 * wishes, the start and the state file to the agreement.
 */

import type { NodeContext } from '../coordinator/node-context.ts';
import type { NodeParts, VoterRoles } from '../links/voter-roles.ts';
import {
  type AgreementState,
  type Configuration,
  isFirstState,
  isFounded,
  isSameEpoch,
  isSameFounding,
  isSameOptions,
  type MeshState,
  stateIn,
} from '../model/configuration.ts';
import type { PeerId } from '../model/ids.ts';
import type { State } from '../model/message.ts';
import type { Agreement, BallotRules, Reports } from './agreement.ts';
import { Start, type StartSnapshot, type StartWait } from './start.ts';
import { type Obstacle, Wishes } from './wishes.ts';

export interface FixedIdsParts extends NodeParts {
  readonly roles: VoterRoles;
  readonly agreement: Agreement;
  readonly reports: Reports;
  /** What this peer must not forget (rule 12.16). */
  readonly kept: () => AgreementState;
  readonly adopt: (state: MeshState) => void;
  /** Makes `Changes` review the agreement at the end of this step. */
  readonly awaken: () => void;
}

/** What a peer with fixed ids wishes, and what it waits for. */
export interface WishView {
  readonly wish: Configuration;
  /** The wishes of this peer and of the linked peers. */
  readonly wishes: ReadonlyMap<PeerId, Configuration>;
  /** On the monotonic clock. Until then, `start` may have the reason `lease`. */
  readonly leaseEndsAt: number;
  /** Why this peer stays in recovery; `null` if it has left, or is only a member. */
  readonly start: StartWait | null;
  /** Why no voter proposes the wish; `null` if the mesh has it, or is about to change. */
  readonly obstacle: Obstacle | null;
  /** The peers that keep `members` on against the wish (rule 16.10). */
  readonly outsiders: readonly PeerId[];
  /** Why the mesh cannot turn `members` on for this peer; `null` if it need not. */
  readonly exclusion: Obstacle | null;
}

/** Times are relative to the time of the snapshot. */
export interface FixedIdsSnapshot {
  readonly start: StartSnapshot;
  readonly saved: SavedStateSnapshot;
  readonly staysOpenForMs: number;
  readonly staysForMs: number;
  readonly wishedForMs: number | null;
  readonly isDrained: boolean;
  readonly pause: { readonly leases: number; readonly endsAt: number };
}

const pauseLeasesMax = 8;

export class FixedIds {
  static readonly ballotRules: BallotRules = {
    // Each voter of the target can then inform a voter that restarts (rule 16.4).
    needsWholeTarget: true,
    mayAskToDrop: true,
    // The last process may have proposed with the ballot that it has saved (rule 16.8).
    floorOf: ({ promised }) => promised,
    // The clock has passed the ballots that this voter has forgotten (rule 16.8).
    takeLeastBallot: ({ at, clock }) => clock.tick(at.wall),
    // Of two foundings, the one with the later change wins (rule 16.2).
    stampOf: (decidedAt) => ({ decidedAt }),
  };

  /** Other peers need the wish, so this peer sends STATE even before any change (rule 16.1). */
  readonly hasWish = true;
  readonly #saved: SavedState;
  readonly #parts: FixedIdsParts;
  readonly #wishes: Wishes;
  readonly #start: Start;
  /** Whether all sessions with entries have acknowledged the present state (rule 16.12). */
  #isDrained = false;
  /** After an abandoned target, the next proposal waits (rule 16.3). */
  #pause = { leases: 0, endsAt: 0 };
  /** Since when this voter could propose a target, without a break. */
  #wishedSince: number | null = null;
  /** Until then, a voter may have skipped its lease with this founding's proposals (16.12). */
  #staysUntil = 0;

  constructor(parts: FixedIdsParts, wish: Configuration) {
    this.#parts = parts;
    this.#wishes = new Wishes(parts, wish);
    this.#start = new Start(parts, parts.agreement, this.#wishes);
    this.#saved = new SavedState(parts.context, this.isInformed ? parts.kept() : null);
  }

  get isInformed(): boolean {
    return this.#start.data.isInformed;
  }

  /** Whether other peers wait for this peer's recovery. They do not wait for a member's. */
  get isStarting(): boolean {
    const { context, roles } = this.#parts;
    return (
      roles.recovery !== null && (roles.isVoter || this.#wishes.wantsToVote(context.options.id))
    );
  }

  /** Whether a single voter waits for other peers to dial it (rule 16.6). */
  get waitsAlone(): boolean {
    return this.#parts.context.at.now < this.#start.data.waitsUntil && this.isStarting;
  }

  get isSaved(): boolean {
    return !this.#saves || this.#saved.has(this.#parts.kept());
  }

  /** The part of STATE that only peers with fixed ids send. */
  get report(): Pick<State, 'fixed'> {
    const { isSaved, isStarting: isRecovering } = this;
    const isStranded = isRecovering && this.#start.data.isStranded;
    const wish = this.#wishes.own;
    return { fixed: { wish, isRecovering, isStranded, isSaved, isDrained: this.#isDrained } };
  }

  /** On the monotonic clock. */
  get dueAt(): number {
    const { agreement, context, roles } = this.#parts;
    const after = (at: number): number => (at > context.at.now ? at : Infinity);
    if (roles.recovery !== null && this.isStarting) {
      const { strandedAt, waitsUntil } = this.#start.data;
      return Math.min(after(roles.recovery.endsAt), after(strandedAt), after(waitsUntil));
    }
    const isKeptOpen = agreement.state.configuration.members && !this.#wishes.own.members;
    return isKeptOpen ? after(this.#wishes.staysOpenUntil) : Infinity;
  }

  get view(): WishView {
    const { agreement, context, links, roles } = this.#parts;
    const { configuration, target } = agreement.state;
    const wishes = this.#wishes;
    const wish = wishes.own;
    const isMet = target !== null || wishes.has(context.options.id, configuration);
    const isKeptOpen = !isMet && isSameOptions({ ...wish, members: true }, configuration);
    const isExcluded = !configuration.members && !configuration.voters.includes(context.options.id);
    const linked = [...links.byPeer.values()].flatMap(({ peer, report }) => {
      return report?.fixed ? [[peer, report.fixed.wish] as const] : [];
    });
    const { recovery } = roles;
    const { waitsUntil } = this.#start.data;
    return {
      wish,
      wishes: new Map([[context.options.id, wish], ...linked]),
      leaseEndsAt: Math.max(recovery?.isSettled === false ? recovery.endsAt : 0, waitsUntil),
      start: this.isStarting ? this.#start.data.wait : null,
      obstacle: isMet ? null : wishes.obstacleOf(wishes.shared, configuration),
      outsiders: isKeptOpen ? wishes.outsidersOf(configuration).sort() : [],
      exclusion:
        isExcluded && wishes.wantsToVote(context.options.id)
          ? wishes.absenceIn(configuration)
          : null,
    };
  }

  /** A voter that skips its lease waits for acknowledgements even without a target (16.12). */
  get awaitsAcknowledgement(): boolean {
    return this.#parts.agreement.state.ballot > 0;
  }

  /** The state of a newer report; `null` if this peer must stay apart from that mesh. */
  stateToAdopt(report: State): MeshState | null {
    const mayAdopt = isSameFounding(report, this.#parts.agreement.state) || this.#mayMoveTo(report);
    return mayAdopt ? stateIn(report) : null;
  }

  /** Whether this peer may move to another founding. It may be another service (rule 16.2). */
  #mayMoveTo({ configuration, target }: MeshState): boolean {
    const { agreement, context, reports } = this.#parts;
    // A peer of a later founding takes no ballot of this one, so it drops no vote (rule 16.12).
    if (context.at.now < this.#staysUntil && context.stateOf(context.options.id) === 'voting')
      return false;
    const votesHere = (voter: PeerId): boolean =>
      context.stateOf(voter) === 'voting' &&
      isSameEpoch(reports.stateOf(voter) ?? agreement.state, agreement.state);
    const lists = [agreement.state.configuration.voters, this.#wishes.own.voters];
    // Another service must not take over a running mesh, so one common id is not enough then.
    if (context.voters.inForce.hasQuorum(votesHere)) {
      return lists.some((voters) => voters.join() === configuration.voters.join());
    }
    const isKnown = (voter: PeerId): boolean => lists.some((voters) => voters.includes(voter));
    return [...configuration.voters, ...(target?.voters ?? [])].some(isKnown);
  }

  /** @param before the state that this peer had */
  onAdopted(before: MeshState): void {
    const { agreement, context, voter } = this.#parts;
    this.#isDrained = false;
    this.#wishedSince = null;
    const { ballot, configuration } = agreement.state;
    if (ballot > 0 && configuration.members) this.#staysUntil = context.at.now + voter.leaseMs;
    if (isSameEpoch(before, agreement.state)) {
      if (before.target === null || agreement.state.target !== null) return;
      // A target that only some peers reach must not keep the others from all locks (rule 16.3).
      const leases = Math.min(2 * this.#pause.leases || 1, pauseLeasesMax);
      this.#pause = { leases, endsAt: context.at.now + leases * voter.leaseMs };
      return;
    }
    this.#pause = { leases: 0, endsAt: context.at.now };
    this.#start.onEpoch();
    this.#wishes.staysOpenUntil = context.at.now + voter.leaseMs;
  }

  /** No peer waits for the recovery of a member, so only a `wake` reviews that (rule 16.5). */
  reviewRecovery(): void {
    if (this.isStarting) this.reviewStart();
  }

  /** Founds a mesh if this peer must, and ends the recovery if it may end (rules 16.5 to 16.7). */
  reviewStart(): void {
    const { adopt, agreement, awaken, roles } = this.#parts;
    const { recovery } = roles;
    awaken();
    if (recovery === null) return;
    let next = this.#start.review(recovery);
    if (next !== 'vote' && next !== 'wait') {
      adopt(next);
      next = this.#start.review(recovery);
    }
    if (next !== 'vote') return;
    roles.endRecovery();
    agreement.onRecovered(this.isInformed);
    this.#start.data.isInformed = true;
  }

  /** Proposes what the peers wish (rule 16.3), and notes what this voter may report (16.12). */
  proposeWish(): void {
    const { agreement, context, reports } = this.#parts;
    const { ballot, configuration, target } = agreement.state;
    if (target !== null || !agreement.isActive) return;
    this.#isDrained ||= ballot > 0 && reports.unacknowledged().length === 0;
    // Only the first voter proposes, so that ballots seldom compete.
    const first = configuration.voters.find((voter) => context.stateOf(voter) === 'voting');
    const proposes = first === context.options.id && context.at.now >= this.#pause.endsAt;
    this.#wishes.noteOutsiders(configuration);
    const next = proposes ? this.#wishes.targetAfter(configuration) : null;
    this.#wishedSince = next === null ? null : (this.#wishedSince ?? context.at.now);
    if (agreement.nextTarget !== null || next === null) agreement.nextTarget = next;
    else if (next.voters.every(reports.isSaved) && !this.#expectsRestart(next)) {
      agreement.nextTarget = next;
      agreement.open();
    }
  }

  /** While the wished voters differ, a rollout is about to restart the next one (rule 16.3). */
  #expectsRestart({ voters }: Configuration): boolean {
    const { at, options } = this.#parts.context;
    if (voters.every((voter) => this.#wishes.has(voter, this.#wishes.own))) return false;
    return at.now < (this.#wishedSince ?? at.now) + options.leaseMs / 4;
  }

  save(): void {
    if (this.#saves) this.#saved.save(this.#parts.kept());
  }

  onSaved(number: number): void {
    this.#saved.onSaved(number);
  }

  /** Closes the links of members if the mesh takes none (rule 16.10). */
  closeMembers(): void {
    const { agreement, links, roles } = this.#parts;
    const { state } = agreement;
    if (state.configuration.members || state.target !== null) return;
    if (!isFounded(state) || roles.recovery !== null) return;
    for (const peer of this.#wishes.outsidersOf(state.configuration)) {
      if (links.byPeer.has(peer) && !this.#wishes.wantsToVote(peer)) links.close(peer, 'members');
    }
  }

  /** Whether two peers without a vote keep their link, because one dials the other (rule 16.13). */
  keepsLinkTo(peer: PeerId): boolean {
    const { id } = this.#parts.context.options;
    return this.#wishes.own.voters.includes(peer) || !!this.#wishes.of(peer)?.voters.includes(id);
  }

  /** A peer that has never been a voter has nothing to keep (rule 16.9). */
  get #saves(): boolean {
    const { context, roles } = this.#parts;
    if (context.options.durableMark === null || !this.isInformed) return false;
    return roles.isVoter || this.#saved.data.asked !== null;
  }

  snapshot(now: number): FixedIdsSnapshot {
    const { data } = this.#start;
    return {
      start: { ...data, strandedAt: data.strandedAt - now, waitsUntil: data.waitsUntil - now },
      saved: { ...this.#saved.data },
      staysOpenForMs: this.#wishes.staysOpenUntil - now,
      isDrained: this.#isDrained,
      staysForMs: this.#staysUntil - now,
      wishedForMs: this.#wishedSince === null ? null : now - this.#wishedSince,
      pause: { ...this.#pause, endsAt: this.#pause.endsAt - now },
    };
  }

  restore(snapshot: FixedIdsSnapshot | null): void {
    if (snapshot === null) return;
    const { start, saved, staysOpenForMs, wishedForMs, isDrained, pause } = snapshot;
    const { now } = this.#parts.context.at;
    this.#start.data = {
      ...start,
      strandedAt: start.strandedAt + now,
      waitsUntil: start.waitsUntil + now,
    };
    this.#saved.data = { ...saved };
    this.#wishes.staysOpenUntil = staysOpenForMs + now;
    this.#staysUntil = snapshot.staysForMs + now;
    this.#isDrained = isDrained;
    this.#wishedSince = wishedForMs === null ? null : now - wishedForMs;
    this.#pause = { ...pause, endsAt: pause.endsAt + now };
  }
}

export interface SavedStateSnapshot {
  /** What the latest `save` had, or what the file had at the start. */
  asked: AgreementState | null;
  /** The numbers of the latest `save`, and of the latest `saved`. */
  askedNumber: number;
  savedNumber: number;
}

/** What the state file has of the agreement. A step of it counts only once it is saved (16.9). */
class SavedState {
  data: SavedStateSnapshot;
  readonly #context: NodeContext;

  constructor(context: NodeContext, asked: AgreementState | null) {
    this.#context = context;
    this.data = { asked, askedNumber: 0, savedNumber: 0 };
  }

  has(kept: AgreementState): boolean {
    const { askedNumber, savedNumber } = this.data;
    return askedNumber === savedNumber && (this.#wasAsked(kept) || this.#canWait(kept));
  }

  save(kept: AgreementState): void {
    if (this.#wasAsked(kept)) return;
    const number = this.#canWait(kept) ? 0 : ++this.data.askedNumber;
    this.data.asked = kept;
    this.#context.emit({ type: 'save', kept, number });
  }

  onSaved(number: number): void {
    this.data.savedNumber = Math.max(this.data.savedNumber, number);
  }

  #wasAsked({ state, promised, isBound }: AgreementState): boolean {
    const { asked } = this.data;
    return asked?.state === state && asked.promised === promised && asked.isBound === isBound;
  }

  /** A mesh that has never changed needs no write of its own: a mark comes before each vote. */
  #canWait({ state, promised }: AgreementState): boolean {
    const origin = this.data.asked?.state.origin ?? state.origin;
    const wasFirst = isFirstState(this.data.asked?.state ?? state);
    return promised === 0 && isFirstState(state) && wasFirst && origin === state.origin;
  }
}
