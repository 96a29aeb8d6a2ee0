/**
 * The coordinator: runs this peer's rounds, decides them, and knows how long each claim is held
 * (protocol.md, sections 5 and 6). Its rounds are in round-table.ts, the state of one in
 * round.ts, the leases of its votes in leases.ts.
 */

import { Table } from '../collections/table.ts';
import { assert } from '../model/assert.ts';
import {
  greater,
  type HybridClock,
  nextStamp,
  noStamp,
  stampsOn,
  type TicketPlace,
  ticketLeadMsMax,
  ticketSlots,
} from '../model/clock.ts';
import { type Group, Groups, hasVoter } from '../model/groups.ts';
import { hashOfText } from '../model/hash.ts';
import {
  type ClaimId,
  type Generation,
  generation,
  type LeaseTimeMs,
  later,
  leaseTimeMs,
  type PeerId,
  partsOf,
  type RoundId,
  type RoundNumber,
  roundId,
  type Stamp,
  type TimeMs,
  timeMs,
  type WallMs,
} from '../model/ids.ts';
import type { Acquire } from '../model/input.ts';
import type {
  Abort,
  Chase,
  Commit,
  CoordinatorMessage,
  Holder,
  Prepare,
  Queued,
  Refuse,
  Release,
  Resource,
  Revoke,
  Vote,
  Watch,
} from '../model/message.ts';
import type { NodeOptions } from '../model/options.ts';
import type { Failure, Output, WaitReport } from '../model/output.ts';
import { conflicts, isExclusive } from '../model/resources.ts';
import type { Sender } from '../voter/sessions.ts';
import { Begun } from './begun.ts';
import { Deadlocks } from './deadlocks.ts';
import { Followers } from './followers.ts';
import type { Leaders } from './leaders.ts';
import { liveOf } from './live.ts';
import { Losses } from './losses.ts';
import {
  type CastVote,
  firstToken,
  hasOthersAhead,
  type Instant,
  isAnswered,
  isCommitted,
  isDropped,
  isUnconditional,
  type Phase,
  type Round,
  refusal,
  renewed,
  tally,
  type VoterReply,
  withoutPending,
} from './round.ts';
import { RoundTable, type RoundTableSnapshot } from './round-table.ts';
import { type SessionOf, VoteLeases, type VoteLeasesSnapshot } from './vote-leases.ts';
import { VotersSeen } from './voters-seen.ts';
import { describeStanding } from './wait-report.ts';

/** One moment on each of the clocks that a coordinator uses. */
export interface Moment extends Instant {
  readonly wall: WallMs;
}

/** What a coordinator needs of its node. */
export interface Surroundings {
  readonly clock: HybridClock;
  /** Is told which claims of this peer lead (rule 8.7). */
  readonly leaders: Pick<Leaders, 'lead' | 'end'>;
  /** Says something to a voter, if there is a greeted link to it. */
  readonly post: (to: PeerId, message: CoordinatorMessage | Watch) => void;
  readonly emit: (output: Output) => void;
  /** Whether a voter has greeted on its present link; this peer itself always has. */
  readonly isLinked: (voter: PeerId) => boolean;
  /** The holders that this peer's own voter sees ahead of one of its rounds. */
  readonly holdersAhead: (round: RoundNumber, at: Moment) => readonly Holder[];
}

/** Why a round failed. */
type RoundFailure = Exclude<Failure, { readonly reason: 'claims-max' }>;
type StandingFailure = Exclude<RoundFailure, { readonly reason: 'deadlock' }>;

/** What the application sees of a claim. */
export interface ClaimView {
  readonly claim: ClaimId;
  readonly round: RoundNumber;
  readonly resources: readonly Resource[];
  readonly state: 'waiting' | 'held';
  readonly token: Stamp;
}

/** Plain data: moments are relative to the time of the snapshot. */
export interface CoordinatorSnapshot {
  readonly table: RoundTableSnapshot;
  /** The rounds that follow another, each with the one that it follows, in the order asked. */
  readonly followers: readonly (readonly [follower: RoundNumber, leader: RoundNumber])[];
  readonly leases: VoteLeasesSnapshot;
  /** The voters that have been seen voting, sorted. */
  readonly seen: readonly PeerId[];
  readonly isRetired: boolean;
  /** When voters last answered others than the longest unanswered round; -Infinity if before it. */
  readonly answeredAt: TimeMs;
  /** Which probes of others have been passed on, up to which attempt. */
  readonly probesPassed: readonly (readonly [string, number])[];
}

/** A round whose tokens were used up is followed by one with so many times as many (rule 8.1). */
const spanGrowth = 16;

const never = Number.NEGATIVE_INFINITY;

/** The most tokens of a round: a millisecond of stamps. */
const spanMax = 4_096;

export class Coordinator {
  readonly #options: NodeOptions;
  readonly #around: Surroundings;
  readonly #leases: VoteLeases;
  readonly #groups: Groups;
  readonly #table: RoundTable;
  readonly #losses: Losses;
  readonly #followers = new Followers();
  readonly #deadlocks: Deadlocks;
  /** The place of each voter in the voter set, and so of its reply in a round. */
  readonly #indexes: ReadonlyMap<PeerId, number>;
  /** Keeps this peer's tickets apart from those of all voters, and of most members (rule 5.1). */
  readonly #tickets: TicketPlace;
  /** How many tokens a round that may linger has at first (rule 8.1). */
  readonly #spanAtFirst: number;
  /** What is copied: an array that grows takes more room than there are voters. */
  readonly #noReplies: readonly (VoterReply | undefined)[];
  /** Where limits are put in order: one for all, since each look needs it. */
  readonly #limits: LeaseTimeMs[] = [];
  /** Undecided rounds that may have become decidable in this step. */
  readonly #changed: Round[] = [];
  /** No claim is lost before this moment: a renewal leaves it, the next look mends it. */
  #lossAt: LeaseTimeMs = leaseTimeMs(Number.POSITIVE_INFINITY);
  /** The rounds that fewer than a quorum have answered, the longest unanswered first (rule 5.6). */
  readonly #unanswered = new Table<RoundNumber, Round>();
  /** When the longest unanswered round was last answered, by the time listened. */
  #answeredAt: TimeMs = timeMs(never);
  /** Until a quorum of each of its groups was seen voting, a round is not begun (rule 5.1). */
  readonly #seen: VotersSeen;
  /** `null` except while the rounds that waited for a quorum begin. */
  #begun: Begun | null = null;
  /** Rounds that a voter had no room for, which is asked again (rule 5.6). */
  readonly #turnedAway = new Table<RoundNumber, Round>();
  /** When it is; Infinity for never. */
  #askAgainAt: TimeMs = timeMs(Number.POSITIVE_INFINITY);
  /** Claims that steal, and let an older one of this peer be granted first (rule 8.8). */
  #thieves: Round[] = [];
  /** Whether nothing lingers any more (rule 8.4). */
  #isRetired = false;

  constructor(options: NodeOptions, around: Surroundings) {
    this.#options = options;
    this.#around = around;
    this.#leases = new VoteLeases(options);
    this.#groups = new Groups(options.voters, options.replicas);
    this.#table = new RoundTable(options, this.#groups);
    this.#seen = new VotersSeen(options);
    this.#losses = new Losses({
      roundsAfter: (number) => this.#table.roundsAfter(number),
      validUntil: (round) => this.#validUntil(round),
    });
    this.#deadlocks = new Deadlocks({
      options,
      byNumber: (number) => this.#table.byNumber(number),
      byClaim: (claim) => this.#table.byClaim(claim),
      post: around.post,
    });
    this.#noReplies = options.voters.map(() => undefined);
    this.#indexes = new Map(options.voters.map((voter, index) => [voter, index]));
    const index = this.#indexes.get(options.id);
    const width = Math.floor(ticketSlots / options.voters.length);
    const slot = index === undefined ? (hashOfText(options.id) >>> 0) % ticketSlots : index * width;
    const leadMsMax = Math.min(ticketLeadMsMax, Math.floor(options.maxClockAheadMs / 2));
    // Where one vote decides, nobody else may have seen a token: it is to be near the wall clock.
    this.#tickets = { slot, leadMsMax: options.replicas === 1 ? 0 : leadMsMax };
    this.#spanAtFirst = Math.max(2, width);
  }

  /** When some claim may have waited long enough; Infinity when none is bounded. */
  nextDueAt(): TimeMs {
    const dueAt = Math.min(this.#table.nextDueAt(), this.#deadlocks.nextDueAt());
    return timeMs(Math.min(dueAt, this.#askAgainAt));
  }

  /** When voters will have been silent for too long, by the time listened (rule 5.7). */
  nextSilenceAt(): TimeMs {
    const first = this.#firstUnanswered();
    const answerDueAt = first === undefined ? Number.POSITIVE_INFINITY : this.#answerDueAt(first);
    return timeMs(Math.min(answerDueAt, this.#table.nextTryDueAt()));
  }

  #firstUnanswered(): Round | undefined {
    const number = this.#unanswered.firstKey();
    return number === undefined ? undefined : this.#unanswered.get(number);
  }

  get lossAt(): LeaseTimeMs {
    return this.#lossAt;
  }

  get sizes(): RoundTable['sizes'] {
    return this.#table.sizes;
  }

  claims(): ClaimView[] {
    const views: ClaimView[] = [];
    for (const round of this.#table.rounds()) {
      const { claim, number, resources, phase } = round;
      if (phase.state === 'lingering') continue;
      const state = phase.state === 'held' ? 'held' : 'waiting';
      views.push({ claim, round: number, resources, state, token: tokenOf(round) });
    }
    return views;
  }

  /** Until when a claim is valid if nothing more is heard; minus Infinity if it is not held. */
  validUntil(claim: ClaimId): LeaseTimeMs {
    const round = this.#table.byClaim(claim);
    if (round?.phase.state !== 'held') return leaseTimeMs(Number.NEGATIVE_INFINITY);
    return this.#validUntil(round);
  }

  /** Rule 5.1; at no message where a round is kept that it fits (rules 8.2, 8.5). */
  acquire(input: Acquire, at: Moment): void {
    const { claim, resources, maxHoldMs, value } = input;
    assert(this.#table.byClaim(claim) === undefined, 'a claim is asked for once');
    assert(value === null || input.lingerMs === 0, 'what leads does not linger');
    const steals = input.patience === 'steal';
    const canLinger = input.lingerMs > 0 && maxHoldMs === Number.POSITIVE_INFINITY && !steals;
    const before = this.#table.byName.lingeringFor(resources);
    const fits = before !== undefined && before.given < before.span;
    // To lead, it must say so to the voters: by a round of its own (rule 8.7).
    if (fits && maxHoldMs === Number.POSITIVE_INFINITY && value === null) {
      this.#table.resume(before, claim);
      before.lingerMs = steals ? 0 : input.lingerMs;
      this.#grantNext(before);
      this.#giveUpOthers({ claim, alternatives: input.alternatives ?? noClaims }, at);
      this.#settle(at);
      return;
    }
    // Others could not see what one waits for that has not begun (rule 9.1).
    const isBound = this.#deadlocks.heldOf(input.holding).length > 0;
    const leader = canLinger && !isBound ? this.#leaderFor(resources) : undefined;
    if (leader === undefined) this.#wantAll(resources, at);
    const { claimsMax } = this.#options.limits;
    const oldest = this.#table.sizes.rounds < claimsMax ? undefined : this.#table.oldestLingering();
    if (oldest !== undefined) this.#end(oldest, at);
    if (this.#table.sizes.rounds < claimsMax) {
      const span = canLinger ? this.#spanAfter(before?.span ?? 0) : 1;
      const round = this.#add(input, span, at);
      if (leader !== undefined) this.#follow(leader, round, at);
      else if (steals) this.#steal(round, at);
      else this.#begin(round, at);
    } else {
      this.#around.emit({ type: 'failed', claim, failure: { reason: 'claims-max' } });
    }
    this.#settle(at);
  }

  /** How many tokens a round has that may linger, after one of so many (rule 8.1). */
  #spanAfter(span: number): number {
    return Math.max(this.#spanAtFirst, Math.min(span * spanGrowth, spanMax));
  }

  /** The round of this peer that a claim which may linger follows, if there is one (rule 8.5). */
  #leaderFor(resources: readonly Resource[]): Round | undefined {
    const last = this.#table.byName.lastAlike(resources);
    if (last === undefined || this.#isRetired) return undefined;
    const leader = this.#followers.leaderOf(last) ?? last;
    const isKept = leader.lingerMs > 0 && !leader.contended;
    return isKept && leader.phase.state !== 'lingering' ? leader : undefined;
  }

  /** Rule 8.5. A try does not wait for what is held. */
  #follow(leader: Round, round: Round, at: Moment): void {
    this.#followers.add(leader, round);
    this.#tellWanted(leader);
    if (leader.phase.state === 'held' || hasOthersAhead(leader)) this.#failTries(leader, at);
  }

  /** Those that follow what is held, or waits for others, would have to wait for a holder. */
  #failTries(leader: Round, at: Moment): void {
    for (const round of this.#followers.triesOf(leader)) {
      this.#fail(round, at, { reason: 'busy', standing: this.#standing(round, at) });
    }
  }

  /** Somebody else wants it, or it has ended: one of those who wait for it asks for all (8.5). */
  #succeed(leader: Round, at: Moment): void {
    const next = this.#followers.succeed(leader);
    if (next !== undefined) this.#begin(next, at);
  }

  /** What comes now is to be granted after them, and conflicts: they all ask (rules 5.2, 10.3). */
  #freeFollowers(leader: Round, at: Moment): void {
    for (const round of this.#followers.free(leader)) this.#begin(round, at);
  }

  /** A round for a claim, with so many tokens; it has not begun. */
  #add(input: Acquire, span: number, at: Moment): Round {
    const { claim, resources, patience, maxHoldMs, value } = input;
    const { deadlockProbeMs, prepareTimeoutMs } = this.#options;
    const holding = patience === 'try' ? noClaims : this.#deadlocks.heldOf(input.holding);
    const isGuess = input.isGuess === true;
    const firstProbe = this.#deadlocks.firstProbe(isGuess);
    const number = this.#table.nextNumber();
    const waitUntil =
      patience === 'try'
        ? later(at.listened, Math.min(input.timeoutMs, prepareTimeoutMs))
        : later(at.now, input.timeoutMs);
    const round: Round = {
      number,
      order: this.#table.nextOrder(),
      claim,
      resources,
      voters: this.#groups.groupsOf(resources),
      begun: false,
      ticket: noStamp,
      patience,
      holding,
      isGuess,
      probes: firstProbe - 1,
      probeAt: later(at.now, holding.length > 0 ? firstProbe * deadlockProbeMs : Infinity),
      alternatives: input.alternatives ?? noClaims,
      maxHoldMs,
      waitUntil,
      token: noStamp,
      span,
      given: 0,
      lingerMs: span > 1 ? input.lingerMs : 0,
      value,
      contended: false,
      heed: 'unasked',
      replies: this.#noReplies.slice(),
      isRecorded: false,
      watchers: nobody,
      phase: answeredPhase,
    };
    this.#table.add(round);
    if (holding.length > 0) this.#deadlocks.add(round);
    return round;
  }

  /** Asks the voters, unless some group of the round has no quorum yet (rules 5.1, 10.3). */
  #begin(round: Round, at: Moment): void {
    if (!this.#seen.quorumOf(round)) return;
    const { clock } = this.#around;
    assert(!round.begun, 'a round begins once');
    round.begun = true;
    this.#begun?.add(round);
    round.ticket = clock.takeTicket(at.wall, this.#tickets);
    round.token = stampsOn(round.ticket, round.span - 1);
    clock.merge(round.token);
    this.#watchAnswers(round, at);
    this.#prepareAtAll(round);
  }

  /** Begins what waited for a quorum, in the order asked. */
  #beginWaiting(at: Moment): void {
    const rounds = [...this.#table.rounds()];
    if (rounds.every(({ begun }) => begun)) return;
    this.#begun = new Begun();
    for (const round of rounds) if (round.begun) this.#begun.add(round);
    for (const round of rounds) {
      // One before it in line may have had it begin.
      if (round.begun || !this.#seen.quorumOf(round)) continue;
      if (this.#followers.leaderOf(round) !== undefined) continue;
      if (this.#begun.hasPassed(round)) this.#goBehind(round, at);
      this.#begin(round, at);
    }
    this.#begun = null;
  }

  /** Younger claims did not wait for this one, since it had no quorum (rule 10.3). */
  #goBehind(round: Round, at: Moment): void {
    const followers = this.#followers.free(round);
    this.#wantAll(round.resources, at);
    this.#table.goLast(round);
    for (const follower of followers) {
      this.#table.goLast(follower);
      this.#followers.add(round, follower);
    }
  }

  /** Gives up or releases, as the claim stands (rule 5.5). Unknown when it has ended already. */
  release(claim: ClaimId, at: Moment): void {
    const round = this.#table.byClaim(claim);
    if (round === undefined) return;
    const { lingerMs, phase, contended } = round;
    const isHeld = phase.state === 'held';
    if (isHeld && lingerMs > 0 && !contended && !this.#isRetired) this.#keep(round, at);
    else this.#end(round, at);
    this.#settle(at);
  }

  /** Its claim is released, and nobody else is known to want it (rules 8.2, 8.5). */
  #keep(round: Round, at: Moment): void {
    const next = this.#followers.of(round).first;
    if (next === undefined) {
      this.#enter(round, { state: 'lingering', until: later(at.now, round.lingerMs) });
      this.#table.linger(round);
    } else if (round.given < round.span) {
      this.#drop(next);
      this.#table.resume(round, next.claim);
      round.lingerMs = next.lingerMs;
      this.#grantNext(round);
      this.#giveUpOthers(next, at);
    } else {
      next.span = this.#spanAfter(round.span);
      this.#end(round, at);
    }
  }

  /** Its holder asks to be told when others want it (rule 8.6). */
  heed(claim: ClaimId): void {
    const round = this.#table.byClaim(claim);
    if (round?.phase.state !== 'held' || round.heed !== 'unasked') return;
    round.heed = 'asked';
    if (round.contended || this.#followers.of(round).size > 0) this.#tellWanted(round);
    // Voters say so of what may linger: of this they have not been asked yet.
    else if (round.lingerMs === 0) this.#prepareAtAll(round);
  }

  /** Its holder goes on with what it shares with others (rule 8.9). */
  downgrade(claim: ClaimId, at: Moment): void {
    const round = this.#table.byClaim(claim);
    if (round?.phase.state !== 'held' || !round.resources.some(isExclusive)) return;
    assert(round.value === null, 'what leads is not shared');
    const { byName } = this.#table;
    byName.share(round);
    round.lingerMs = 0;
    // Those of other peers may want to share it: voters tell of the others.
    round.contended = byName.nextAfter(round).length > 0 || byName.hasOlderWaiting(round);
    this.#prepareAtAll(round);
    this.#succeed(round, at);
    const { id, incarnation } = this.#options;
    const held = roundId(id, incarnation, round.number);
    for (const next of [...this.#table.awaiting(held)]) {
      if (!conflicts(next.resources, round.resources)) this.#pass(next, held, round.token);
    }
    this.#settle(at);
  }

  /** What its votes wait for is in its way no longer. */
  #pass(round: Round, other: RoundId, token: Stamp): void {
    for (const [index, reply] of round.replies.entries()) {
      if (!reply?.vote?.pending.includes(other)) continue;
      const vote = withoutPending(reply.vote, other, token);
      this.#table.setReply(round, index, { ...reply, vote });
    }
    this.#changed.push(round);
  }

  /** Others want it: it does not linger, and its holder may wish to know. */
  #want(round: Round): void {
    round.contended = true;
    this.#tellWanted(round);
  }

  #tellWanted(round: Round): void {
    if (round.heed !== 'asked' || round.phase.state !== 'held') return;
    round.heed = 'told';
    this.#around.emit({ type: 'wanted', claim: round.claim });
  }

  /** Nothing lingers from now on (rule 8.4). */
  retire(at: Moment): void {
    this.#isRetired = true;
    for (const round of this.#table.lingering()) this.#end(round, at);
    this.#settle(at);
  }

  /** A voter in another session has expired or forgotten what it said (rules 6.5, 7.2). */
  onSession(voter: PeerId, session: SessionOf, at: Moment): void {
    if (!this.#leases.enter(voter, session, at.lease)) return;
    const index = this.#seatOf(voter);
    for (const round of this.#table.rounds()) {
      const reply = round.replies[index];
      if (reply === undefined) continue;
      const vote = isCommitted(round) ? reply.vote : null;
      // Generations start again with a new incarnation: what was given back is of the older one.
      const before = { ...reply, vote, yielded: generation(0), current: false };
      this.#table.setReply(round, index, before);
    }
  }

  /** A voter has echoed a stamp of this peer in its present session (rule 6.4). */
  onEcho(voter: PeerId, echo: LeaseTimeMs, at: Moment): void {
    if (!this.#leases.renew(voter, echo, at.lease)) return;
    for (const round of this.#table.rounds()) this.#changed.push(round);
    this.#settle(at);
  }

  /** Tells a voter all that it should know, once it has greeted (rule 3.4). */
  tellAll(voter: PeerId, at: Moment): void {
    const index = this.#seatOf(voter);
    const rounds = this.#table.roundsAt(index);
    const numbers = rounds.map(({ number }) => number);
    for (const live of liveOf(numbers, this.#table.lastNumber)) this.#around.post(voter, live);
    for (const { number, replies } of rounds) {
      const reply = replies[index];
      if (reply === undefined || reply.vote !== null || reply.yielded === 0) continue;
      this.#around.post(voter, { type: 'yield', round: number, generation: reply.yielded });
    }
    const begun = rounds.filter((round) => round.begun);
    // Committed ones first: a voter in recovery keeps that order (rule 7.2).
    for (const round of begun) if (isCommitted(round)) this.#prepare(round, voter);
    for (const round of begun) if (!isCommitted(round)) this.#prepare(round, voter);
    this.onUnlinked(voter, at);
  }

  /** The link to a voter is gone, or new: it has not answered there, though its votes stand. */
  onUnlinked(voter: PeerId, at: Moment): void {
    const index = this.#seatOf(voter);
    for (const round of this.#table.rounds()) {
      const reply = round.replies[index];
      if (reply?.current !== true) continue;
      this.#table.setReply(round, index, { ...reply, current: false });
      this.#watchAnswers(round, at);
    }
  }

  /**
   * These voters vote. Where that makes the first quorum, what was asked for until now begins (rule
   * 5.1), with tokens past the floors that were taken meanwhile, and tickets that go in the same
   * order as these among all peers; and too few answers for too long end a claim from now on (rule
   * 5.6).
   */
  onVoting(isVoting: (voter: PeerId) => boolean, at: Moment): void {
    if (this.#seen.isAll) return;
    this.#seen.add(isVoting);
    this.#beginWaiting(at);
  }

  /** Rule 5.2. A vote that was given back meanwhile is stale: ignored. */
  onVote(voter: PeerId, message: Vote, at: Moment): void {
    const round = this.#table.byNumber(message.round);
    if (round === undefined) return;
    const index = this.#seatOf(voter);
    const before = round.replies[index] ?? noReply;
    if (message.generation <= before.yielded) return;
    const present = this.#leases.presentOf(voter);
    assert(present !== undefined, 'a voter greets before it votes');
    const cast: CastVote = {
      incarnation: present.incarnation,
      session: present.session,
      generation: message.generation,
      token: message.token,
      pending: message.after,
      floor: message.floor,
    };
    const vote = this.#table.settled(renewed(cast, before.vote));
    this.#watch(round, vote);
    this.#table.setReply(round, index, voted(before, vote));
    this.#watchAnswers(round, at);
    if (!isUnconditional(vote)) this.#failTries(round, at);
    if (isCommitted(round)) {
      this.#losses.reconsider(round);
      this.#checkHeld(round, at);
      this.#settle(at);
      return;
    }
    // Raised early, while others stand ahead, so that the trip is not lost later (rule 5.3).
    if (!isUnconditional(vote) && vote.floor >= firstToken(round)) this.#raise(round);
    this.#changed.push(round);
    this.#settle(at);
  }

  /** Recorded there; a vote given before stands. */
  onQueued(voter: PeerId, message: Queued, at: Moment): void {
    const round = this.#table.byNumber(message.round);
    if (round === undefined) return;
    const { ahead, holders, floor } = message;
    const index = this.#seatOf(voter);
    const before = round.replies[index] ?? noReply;
    const answer = answerAfter(before, 'queued');
    const reply: VoterReply = { ...before, answer, current: true, ahead, holders };
    this.#table.setReply(round, index, reply);
    this.#watchAnswers(round, at);
    if (ahead > 0) this.#failTries(round, at);
    // One that steals does so from none whose token is greater (rule 8.8).
    if (round.phase.state === 'undecided' && floor >= firstToken(round)) this.#raise(round, floor);
    this.#settle(at);
  }

  /**
   * Refused there; a vote given before stands. Too many refusals end the claim (section 8, try).
   */
  onRefuse(voter: PeerId, message: Refuse, at: Moment): void {
    const round = this.#table.byNumber(message.round);
    if (round === undefined) return;
    const { reason, holders } = message;
    const index = this.#seatOf(voter);
    const before = round.replies[index] ?? noReply;
    const ahead = holders.length;
    const reply: VoterReply = { ...before, answer: reason, current: true, ahead, holders };
    this.#table.setReply(round, index, reply);
    this.#watchAnswers(round, at);
    if (isCommitted(round)) {
      // It was said before the grant was heard, and the COMMIT found no entry (rule 5.2).
      if (isDropped(reply)) this.#prepare(round, voter);
      return;
    }
    const why = refusal(round, this.#options.quorum);
    if (why === null) {
      if (reason === 'overloaded') this.#askLater(round, at);
      return;
    }
    this.#noteAnswer(round, at);
    this.#fail(round, at, { reason: why, standing: this.#standing(round, at) });
    this.#settle(at);
  }

  #askLater(round: Round, at: Moment): void {
    if (this.#turnedAway.size === 0) {
      this.#askAgainAt = later(at.now, this.#options.prepareTimeoutMs);
    }
    this.#turnedAway.set(round.number, round);
  }

  /** There may be room by now (rule 5.6). */
  #askAgain(): void {
    for (const round of this.#turnedAway.values()) {
      for (const index of round.voters.indexes) {
        const reply = round.replies[index];
        const isTurnedAway = reply?.answer === 'overloaded' && isDropped(reply);
        if (isTurnedAway) this.#prepare(round, this.#voterAt(index));
      }
    }
    this.#turnedAway.clear();
    this.#askAgainAt = timeMs(Number.POSITIVE_INFINITY);
  }

  /** Rule 5.4: decided or ended, there is nothing to give back. */
  onInquire(voter: PeerId, number: RoundNumber, asked: Generation): void {
    const round = this.#table.byNumber(number);
    if (round === undefined || isCommitted(round)) return;
    const index = this.#seatOf(voter);
    const before = round.replies[index] ?? noReply;
    // Behind a newer vote: an answer to an older question, given already.
    if (before.yielded > asked || (before.vote?.generation ?? 0) > asked) return;
    const answer = answerAfter(before, 'yielded');
    const reply: VoterReply = { ...before, answer, current: true, vote: null, yielded: asked };
    this.#table.setReply(round, index, reply);
    this.#around.post(voter, { type: 'yield', round: number, generation: asked });
  }

  /** Gives all votes back, without being asked for each. */
  #giveBack(round: Round): void {
    for (const index of round.voters.indexes) {
      const before = round.replies[index];
      if (!before?.vote) continue;
      const { generation: yielded } = before.vote;
      const answer = answerAfter(before, 'yielded');
      this.#table.setReply(round, index, { ...before, answer, vote: null, yielded });
      const message = { type: 'yield', round: round.number, generation: yielded } as const;
      this.#around.post(this.#voterAt(index), message);
    }
  }

  /** Rule 8.3: what nobody holds is let go at once; what is held is said to be so. */
  onContended(voter: PeerId, number: RoundNumber, at: Moment): void {
    const round = this.#table.byNumber(number);
    if (round === undefined || !isCommitted(round)) return;
    this.#want(round);
    this.#succeed(round, at);
    if (round.phase.state === 'held') {
      this.#around.post(voter, { type: 'commit', round: number, token: round.token });
      return;
    }
    this.#end(round, at);
    this.#settle(at);
  }

  /** Rule 8.8: what is held is lost, and what is promised given back. */
  onRevoke({ round: number, token }: Revoke, at: Moment): void {
    const round = this.#table.byNumber(number);
    if (round === undefined) return;
    if (!isCommitted(round)) return this.#giveBack(round);
    // The stealing claim may have held it before. If not, its token is about to exceed this one.
    if (token <= round.token) return;
    const { claim, phase, resources } = round;
    // Otherwise a waiting claim of this peer is granted for a moment, and stolen from in turn.
    for (const waiting of this.#table.byName.undecidedOn(resources)) {
      if (waiting.patience !== 'steal') this.#giveBack(waiting);
    }
    this.#end(round, at);
    if (phase.state === 'held') this.#around.emit({ type: 'lost', claim, reason: 'stolen' });
    this.#settle(at);
  }

  /** Another claim waits for a round of this peer: perhaps in a circle (rules 9.3 and 9.4). */
  onChase(voter: PeerId, message: Chase, at: Moment): void {
    const found = this.#deadlocks.onChase(voter, message);
    if (found === undefined) return;
    this.#fail(found.round, at, { reason: 'deadlock', cycle: found.cycle });
    this.#settle(at);
  }

  /** Another peer waits for the end of a round of this one (rule 10.4). */
  onWatch(peer: PeerId, number: RoundNumber): void {
    const round = this.#table.byNumber(number);
    if (round === undefined || round.watchers.includes(peer)) return;
    round.watchers = [...round.watchers, peer];
  }

  /** A round has ended, by its owner's word: votes that waited for it may be effective now. */
  onEnded({ peer, incarnation }: Sender, message: Release | Abort, at: Moment): void {
    // What begins later may be told of it only where this news is late: a newer vote will say.
    if (this.#table.sizes.rounds === 0) return;
    const id = roundId(peer, incarnation, message.round);
    const token = message.type === 'release' ? message.token : null;
    for (const round of this.#table.end(id, token)) this.#changed.push(round);
    this.#settle(at);
  }

  /** Time has passed: claims lost by now are lost for good, and what lingered for long enough. */
  advance(at: Moment): void {
    if (at.lease >= this.#lossAt) {
      for (const round of this.#losses.suspects(at.lease)) this.#checkHeld(round, at);
      this.#lossAt = this.#losses.settle();
    }
    for (let over = this.#table.nextOver(at.now); over !== undefined; ) {
      this.#end(over, at);
      over = this.#table.nextOver(at.now);
    }
    if (at.now >= this.#askAgainAt) this.#askAgain();
    this.#deadlocks.advance(at.now);
    this.#settle(at);
  }

  /** Ends the claims that have waited long enough. All that had arrived has been heard (5.7). */
  endWaits(at: Moment): void {
    if (at.now < this.nextDueAt() && at.listened < this.nextSilenceAt()) return;
    for (let unheard = this.#firstUnanswered(); unheard !== undefined; ) {
      if (this.#answerDueAt(unheard) > at.listened) break;
      this.#failUnheard(unheard, at);
      unheard = this.#firstUnanswered();
    }
    for (let due = this.#table.takeDue(at); due !== undefined; due = this.#table.takeDue(at)) {
      this.#endWait(due, at);
    }
    this.#settle(at);
  }

  snapshot(at: Moment): CoordinatorSnapshot {
    return {
      table: this.#table.snapshot(at),
      followers: this.#followers.snapshot(this.#table.rounds()),
      leases: this.#leases.snapshot(at.lease),
      seen: this.#seen.snapshot(),
      isRetired: this.#isRetired,
      answeredAt: timeMs(this.#isAnswering() ? this.#answeredAt - at.listened : never),
      probesPassed: this.#deadlocks.snapshot(),
    };
  }

  restore(snapshot: CoordinatorSnapshot, at: Moment): void {
    this.#table.restore(snapshot.table, at);
    for (const [number, of] of snapshot.followers) {
      const round = this.#table.byNumber(number);
      const leader = this.#table.byNumber(of);
      assert(round !== undefined && leader !== undefined, 'who follows is there, and is followed');
      this.#followers.add(leader, round);
    }
    this.#leases.restore(snapshot.leases, at.lease);
    this.#seen.restore(snapshot.seen);
    this.#isRetired = snapshot.isRetired;
    this.#answeredAt = later(at.listened, snapshot.answeredAt);
    this.#deadlocks.restore(snapshot.probesPassed);
    this.#findLoss();
    const unanswered: Round[] = [];
    for (const round of this.#table.rounds()) {
      if (isUnanswered(round.phase)) unanswered.push(round);
      if (isBound(round)) this.#deadlocks.add(round);
      if (round.patience === 'steal' && !round.begun) this.#thieves.push(round);
      if (round.replies.some((reply) => reply?.answer === 'overloaded')) {
        this.#askLater(round, at);
      }
    }
    unanswered.sort((one, other) => this.#answerDueAt(one) - this.#answerDueAt(other));
    for (const round of unanswered) this.#unanswered.set(round.number, round);
  }

  /** Starts or stops the time in which a quorum must answer (rule 5.6). */
  #watchAnswers(round: Round, at: Moment): void {
    const { phase } = round;
    if (phase.state !== 'undecided' || !round.begun) return;
    const isEnough = isAnswered(round, this.#options.quorum);
    if (isEnough === (phase.unansweredSince === null)) return;
    if (isEnough) this.#noteAnswer(round, at);
    const unanswered = { state: 'undecided', unansweredSince: at.listened } as const;
    this.#enter(round, isEnough ? answeredPhase : unanswered);
    if (!isEnough || round.patience !== 'steal' || round.isRecorded) return;
    // It can win: voters may tell the holder (rule 8.8).
    round.isRecorded = true;
    this.#prepareAtAll(round);
  }

  /** Whether voters have answered since the longest unanswered round was asked about. */
  #isAnswering(): boolean {
    const phase = this.#firstUnanswered()?.phase;
    return phase !== undefined && isUnanswered(phase) && phase.unansweredSince < this.#answeredAt;
  }

  /** Voters answer in order: while they do, they are not silent about the rounds behind (5.6). */
  #noteAnswer({ number }: Round, at: Moment): void {
    if (this.#unanswered.firstKey() === number) this.#answeredAt = at.listened;
  }

  #enter(round: Round, phase: Phase): void {
    if (isBound(round) && phase.state !== 'undecided') this.#deadlocks.remove(round);
    if (isUnanswered(round.phase)) this.#unanswered.delete(round.number);
    if (isUnanswered(phase)) this.#unanswered.set(round.number, round);
    round.phase = phase;
  }

  /** When enough voters must have answered; Infinity when they have, or need not. */
  #answerDueAt({ phase }: Round): TimeMs {
    if (!isUnanswered(phase)) return timeMs(Number.POSITIVE_INFINITY);
    const since = Math.max(phase.unansweredSince, this.#answeredAt);
    return timeMs(since + this.#options.prepareTimeoutMs);
  }

  /** Decides what has become decidable, and what that makes decidable in turn. */
  #settle(at: Moment): void {
    for (const round of this.#changed) this.#decide(round, at);
    // An array keeps its room when its last is taken, and gives it up when its length is set.
    while (this.#changed.length > 0) this.#changed.pop();
    if (this.#thieves.length === 0) return;
    const thieves = this.#thieves;
    this.#thieves = [];
    for (const thief of thieves) this.#steal(thief, at);
  }

  /** An older claim that nobody keeps waiting is granted first: it is the one to steal from. */
  #steal(thief: Round, at: Moment): void {
    if (thief.begun || thief.phase.state !== 'undecided') return;
    if (this.#table.byName.hasOlderUnopposed(thief, this.#keepsPlace)) this.#thieves.push(thief);
    else this.#begin(thief, at);
  }

  /** Whether later claims wait for a round. A stealing claim may begin late (rules 8.8, 10.3). */
  readonly #keepsPlace = (round: Round): boolean => {
    return round.begun || (round.patience === 'steal' && this.#seen.quorumOf(round));
  };

  /** Rules 5.2 and 5.3. */
  #decide(round: Round, at: Moment): void {
    if (round.phase.state !== 'undecided') return;
    const counts = (index: number, vote: CastVote): boolean =>
      this.#limitAt(index, vote) > at.lease;
    const result = tally(round, this.#options.quorum, counts);
    if (result === 'short' || this.#table.byName.hasOlderUndecided(round, this.#keepsPlace)) return;
    if (result === 'token-too-low') this.#raise(round);
    if (result === 'granted') this.#grant(round, at);
  }

  #grant(round: Round, at: Moment): void {
    this.#enter(round, { state: 'held', maxHoldUntil: later(at.lease, round.maxHoldMs) });
    round.given = 1;
    const { number, claim, token } = round;
    const commit: Commit = { type: 'commit', round: number, token };
    for (const index of round.voters.indexes) {
      const voter = this.#voterAt(index);
      const reply = round.replies[index];
      // Where there is no entry to commit, one is asked for: its vote is good for holding.
      if (reply !== undefined && isDropped(reply)) this.#prepare(round, voter);
      else this.#around.post(voter, commit);
    }
    this.#lossAt = leaseTimeMs(Math.min(this.#lossAt, this.#validUntil(round)));
    this.#around.emit({ type: 'granted', claim, round: number, token: tokenOf(round) });
    this.#giveUpOthers(round, at);
    this.#lead(round);
    for (const next of this.#table.byName.nextAfter(round)) {
      if (this.#followers.leaderOf(next) === round) continue;
      round.contended = true;
      this.#changed.push(next);
    }
    // Those that it has passed conflict as well (rule 8.8).
    if (this.#table.byName.hasOlderWaiting(round)) round.contended = true;
    this.#failTries(round, at);
  }

  /** This peer need not hear of it from a voter (rule 8.7). */
  #lead({ resources, token, value }: Round): void {
    if (value === null) return;
    const leader = { peer: this.#options.id, value };
    for (const { name } of resources) this.#around.leaders.lead(name, token, leader);
  }

  /** A round that is kept has gone to the next claim of this peer (rules 8.2, 8.5). */
  #grantNext(round: Round): void {
    const { claim } = round;
    this.#enter(round, { state: 'held', maxHoldUntil: leaseTimeMs(Number.POSITIVE_INFINITY) });
    round.given += 1;
    round.heed = 'unasked';
    this.#around.emit({ type: 'granted', claim, round: round.number, token: tokenOf(round) });
  }

  /** One of these is enough: before any other is granted, and refuses others' tries for it. */
  #giveUpOthers({ alternatives, claim }: Pick<Round, 'alternatives' | 'claim'>, at: Moment): void {
    for (const other of alternatives) {
      const round = other === claim ? undefined : this.#table.byClaim(other);
      if (round?.phase.state === 'undecided') this.#end(round, at);
    }
  }

  /** A claim of this peer is to come that conflicts: nothing lingers in its way (rule 8.4). */
  #wantAll(resources: readonly Resource[], at: Moment): void {
    for (const { name } of resources) {
      // None comes after one that follows: those who would conflict.
      const last = this.#table.byName.lastOn(name);
      const leader = last && this.#followers.leaderOf(last);
      if (leader !== undefined) this.#freeFollowers(leader, at);
    }
    for (const round of this.#table.byName.committedAgainst(resources)) {
      if (round.phase.state === 'lingering') this.#end(round, at);
      else this.#want(round);
    }
  }

  /** The least token above every floor heard, told to all voters (rule 5.3). */
  #raise(round: Round, floor: Stamp = noStamp): void {
    let token = greater(round.token, floor);
    for (const reply of round.replies) {
      if (reply?.vote) token = greater(token, reply.vote.floor);
    }
    round.token = nextStamp(token);
    // Others want it, too: more than one token would not be used.
    round.span = 1;
    this.#around.clock.merge(round.token);
    this.#prepareAtAll(round);
  }

  #prepareAtAll(round: Round): void {
    if (round.voters.groups.length === 1) {
      this.#postToAll(round, prepareOf(round, round.resources));
      return;
    }
    for (const index of round.voters.indexes) this.#prepare(round, this.#voterAt(index));
  }

  #prepare(round: Round, voter: PeerId): void {
    const resources = this.#groups.resourcesAt(this.#seatOf(voter), round.resources);
    this.#around.post(voter, prepareOf(round, resources));
  }

  /** One object for all: nobody changes a message. */
  #postToAll(round: Round, message: CoordinatorMessage): void {
    for (const index of round.voters.indexes) this.#around.post(this.#voterAt(index), message);
  }

  /**
   * Asks the owners of rounds that a vote waits for to be told of their end, unless they tell this
   * peer as a voter, or have been asked (rule 10.4).
   */
  #watch(round: Round, { pending }: CastVote): void {
    if (pending.length === 0 || this.#isToldOf(round)) return;
    for (const id of pending) {
      const { peer, incarnation, number } = partsOf(id);
      if (peer === this.#options.id || this.#table.awaiting(id).length > 0) continue;
      this.#around.post(peer, { type: 'watch', incarnation, round: number });
    }
  }

  /** Whether this peer votes on all that the round is on, and so hears of all that conflict. */
  #isToldOf({ voters }: Round): boolean {
    const index = this.#indexes.get(this.#options.id);
    return index !== undefined && voters.groups.every((group) => hasVoter(group, index));
  }

  /** RELEASE of what was held, ABORT of what was not; of what has not begun nobody knows. */
  #end(round: Round, at: Moment): void {
    const token = isCommitted(round) ? round.token : null;
    const hasOthers = this.#drop(round);
    this.#losses.remove(round);
    if (round.begun) this.#tellEnd(round, token);
    if (round.value !== null && token !== null) {
      for (const { name } of round.resources) this.#around.leaders.end(name, token);
    }
    // Nobody names it to a round of this peer that begins later: it is told of the ending first.
    if (!hasOthers) return;
    if (round.begun) {
      const { id, incarnation } = this.#options;
      const ended = roundId(id, incarnation, round.number);
      for (const waiting of this.#table.end(ended, token)) this.#changed.push(waiting);
    }
    for (const next of this.#table.byName.nextAfter(round)) this.#changed.push(next);
    this.#succeed(round, at);
  }

  #tellEnd(round: Round, token: Stamp | null): void {
    const { number } = round;
    const message: Release | Abort =
      token === null ? { type: 'abort', round: number } : { type: 'release', round: number, token };
    this.#postToAll(round, message);
    for (const peer of round.watchers) {
      if (!this.#isAsked(round, peer)) this.#around.post(peer, message);
    }
  }

  /** @returns whether other rounds of this peer are on one of its names */
  #drop(round: Round): boolean {
    const hasOthers = this.#table.remove(round);
    this.#followers.remove(round);
    if (this.#turnedAway.size > 0) this.#turnedAway.delete(round.number);
    this.#enter(round, overPhase);
    return hasOthers;
  }

  #fail(round: Round, at: Moment, failure: RoundFailure): void {
    const all = [{ round, failure }, ...this.#failedWith(round, at, failure)];
    for (const { round: over } of all.toReversed()) this.#end(over, at);
    for (const { round: over, failure: why } of all) {
      this.#around.emit({ type: 'failed', claim: over.claim, failure: why });
    }
  }

  /** Those that follow would be told the same by the same voters, but for their time to wait. */
  #failedWith(
    leader: Round,
    at: Moment,
    { reason }: RoundFailure,
  ): readonly { readonly round: Round; readonly failure: StandingFailure }[] {
    if (reason === 'timeout' || reason === 'deadlock') return [];
    const alike = reason === 'busy' ? this.#followers.triesOf(leader) : this.#followers.of(leader);
    return [...alike].map((round) => {
      return { round, failure: { reason, standing: this.#standing(round, at) } };
    });
  }

  /** It has waited for as long as its caller allows, or as a try may (rule 5.6). */
  #endWait(round: Round, at: Moment): void {
    if (round.patience !== 'try') {
      this.#fail(round, at, { reason: 'timeout', standing: this.#standing(round, at) });
      return;
    }
    if (isAnswered(this.#followers.leaderOf(round) ?? round, this.#options.quorum)) {
      this.#fail(round, at, { reason: 'busy', standing: this.#standing(round, at) });
    } else this.#failUnheard(round, at);
  }

  #failUnheard(round: Round, at: Moment): void {
    this.#fail(round, at, { reason: 'no-quorum', standing: this.#standing(round, at) });
  }

  /** Lost is final (rule 6.6): a claim that was invalid for a moment is over. */
  #checkHeld(round: Round, at: Moment): void {
    const { phase } = round;
    if (!isCommitted(round)) return;
    const until = this.#validUntil(round);
    if (until > at.lease) {
      this.#lossAt = leaseTimeMs(Math.min(this.#lossAt, until));
      return;
    }
    this.#end(round, at);
    if (phase.state !== 'held') return;
    const reason = phase.maxHoldUntil <= at.lease ? 'max-hold' : 'lease';
    this.#around.emit({ type: 'lost', claim: round.claim, reason });
  }

  #findLoss(): void {
    let at = Number.POSITIVE_INFINITY;
    for (const round of this.#table.rounds()) {
      if (isCommitted(round)) at = Math.min(at, this.#validUntil(round));
    }
    this.#lossAt = leaseTimeMs(at);
  }

  /**
   * The (N − q + 1)-th latest limit of its effective votes, in the group where that is soonest; or
   * the end of its longest hold (6.6).
   */
  #validUntil(round: Round): LeaseTimeMs {
    const { phase } = round;
    assert(isCommitted(round), 'only what is committed is valid');
    let until = phase.state === 'held' ? phase.maxHoldUntil : Number.POSITIVE_INFINITY;
    for (const group of round.voters.groups) {
      until = Math.min(until, this.#groupUntil(round, group));
    }
    return leaseTimeMs(until);
  }

  #groupUntil(round: Round, { indexes }: Group): number {
    const limits = this.#limits;
    let count = 0;
    for (const index of indexes) {
      const vote = round.replies[index]?.vote ?? null;
      if (vote === null || !isUnconditional(vote)) continue;
      insertLatestFirst(limits, this.#limitAt(index, vote), count);
      count += 1;
    }
    const needed = indexes.length - this.#options.quorum + 1;
    return count < needed ? Number.NEGATIVE_INFINITY : (limits[needed - 1] ?? 0);
  }

  #seatOf(voter: PeerId): number {
    const index = this.#indexes.get(voter);
    assert(index !== undefined, 'only voters have replies');
    return index;
  }

  #voterAt(index: number): PeerId {
    const voter = this.#options.voters[index];
    assert(voter !== undefined, 'each index is of a voter');
    return voter;
  }

  /** Whether a peer is one of the voters of a round. */
  #isAsked({ voters }: Round, peer: PeerId): boolean {
    const index = this.#indexes.get(peer);
    return index !== undefined && voters.indexes.includes(index);
  }

  /** When the vote of the voter at this index stops to count. */
  #limitAt(index: number, vote: CastVote): LeaseTimeMs {
    return this.#leases.limitOf(this.#voterAt(index), vote);
  }

  #standing(round: Round, at: Moment): WaitReport {
    const names = round.resources.map(({ name }) => name);
    const leader = this.#followers.leaderOf(round);
    const asked = leader ?? round;
    return describeStanding(asked, {
      hasBegun: asked.begun,
      voters: this.#options.voters,
      isLinked: this.#around.isLinked,
      isSeen: (group) => this.#seen.quorumIn(group),
      namesOf: ({ mask }) => names.filter((name) => this.#groups.groupOf(name).mask === mask),
      seen: this.#around.holdersAhead(asked.number, at),
      follows: leader && {
        peer: this.#options.id,
        place: this.#followers.of(leader).indexOf(round),
      },
    });
  }
}

function prepareOf(round: Round, resources: readonly Resource[]): Prepare {
  const { number, ticket, token, patience, maxHoldMs, value } = round;
  const { lingerMs, contended, heed, isRecorded } = round;
  return {
    type: 'prepare',
    round: number,
    resources,
    ticket,
    token,
    committed: isCommitted(round),
    patience,
    maxHoldMs,
    lingers:
      ((lingerMs > 0 || heed === 'asked') && !contended) || (isRecorded && !isCommitted(round)),
    value,
  };
}

/** The token that a round was last granted with, or is to be granted with first. */
function tokenOf(round: Round): Stamp {
  if (!round.begun) return noStamp;
  return stampsOn(firstToken(round), Math.max(0, round.given - 1));
}

/** Among the first `count`. As quick as a sort is not, for so few: `held` asks at each look. */
function insertLatestFirst(limits: LeaseTimeMs[], limit: LeaseTimeMs, count: number): void {
  let index = count;
  for (; index > 0; index--) {
    const before = limits[index - 1];
    if (before === undefined || before >= limit) break;
    limits[index] = before;
  }
  limits[index] = limit;
}

function voted(before: VoterReply, vote: CastVote): VoterReply {
  const answer = answerAfter(before, 'voted');
  const { yielded } = before;
  return { answer, current: true, vote, yielded, ahead: vote.pending.length, holders: noHolders };
}

/** Nothing said on the same link takes a refusal back: a try that would wait has failed there. */
function answerAfter(
  { answer, current }: VoterReply,
  next: VoterReply['answer'],
): VoterReply['answer'] {
  return current && answer === 'busy' ? answer : next;
}

const noClaims: readonly ClaimId[] = Object.freeze([]);

const noHolders: readonly Holder[] = Object.freeze([]);

const nobody: readonly PeerId[] = Object.freeze([]);

/** Whether it waits, and its caller holds something meanwhile. */
function isBound({ holding, phase }: Round): boolean {
  return holding.length > 0 && phase.state === 'undecided';
}

type Unanswered = Phase & { readonly state: 'undecided'; readonly unansweredSince: TimeMs };

function isUnanswered(phase: Phase): phase is Unanswered {
  return phase.state === 'undecided' && phase.unansweredSince !== null;
}

/** Nobody is waited for: a quorum has answered, or none has been asked. */
const answeredPhase: Phase = Object.freeze({ state: 'undecided', unansweredSince: null });

const overPhase: Phase = Object.freeze({ state: 'over' });

/** What an unheard voter has said. */
const noReply: VoterReply = {
  answer: 'queued',
  current: false,
  vote: null,
  yielded: generation(0),
  ahead: 0,
  holders: noHolders,
};
