/**
 * A round: what the voters know of a claim, and what each has replied (section 5).
 *
 *     PREPARE ─▶ undecided ──a quorum of votes: COMMIT──▶ committed ──RELEASE──▶ ended
 *                    └──────────────────ABORT───────────────────────────────────▶ ended
 */

import { greater, stampsOn } from '../model/clock.ts';
import type { VoterGroups } from '../model/groups.ts';
import {
  type ClaimId,
  type Generation,
  generation,
  type Incarnation,
  type LeaseTimeMs,
  later,
  type PeerId,
  type RoundId,
  type RoundNumber,
  type SessionNumber,
  type Stamp,
} from '../model/ids.ts';
import type { Holder, Patience, Prepare, Resource } from '../model/message.ts';

export interface Round {
  readonly number: RoundNumber;
  /** The claim that has this round now. A committed round can change hands (rule 8.2). */
  claim: ClaimId;
  phase: Phase;
  resources: readonly Resource[];
  voters: VoterGroups;
  readonly patience: Patience;
  readonly maxHoldMs: number;
  /** The value of a leader; `null` outside elections (rule 8.7). */
  readonly value: string | null;
  readonly ticket: Stamp;
  /** The last of the round's `span` tokens (rule 8.1). */
  token: Stamp;
  span: number;
  /** How many of the tokens have been granted. */
  given: number;
  /** Whether voters must report waiters: the lock may be cached or is watched (8.3, 8.6). */
  asksForWaiters: boolean;
  /** Whether a waiter is known. Then the lock is not cached. */
  isContended: boolean;
  /** Whether the round steals, and a quorum has recorded it (rule 8.8). */
  isRecorded: boolean;
  /** By the index of the voter. */
  readonly replies: (VoterReply | undefined)[];
  /** The peers that have sent WATCH (rule 10.4). */
  watchers: readonly PeerId[];
}

export type Phase =
  | { readonly state: 'undecided' | 'ended' }
  | { readonly state: 'committed'; readonly maxHoldUntil: LeaseTimeMs };

/** What one voter has replied to a round. */
export interface VoterReply {
  answer: 'yielded' | 'voted' | 'queued' | 'busy' | 'overloaded';
  /** Whether the answer came on the current link, in the current session. */
  current: boolean;
  vote: CastVote | null;
  /** The votes up to this generation have been given back. */
  yielded: Generation;
  ahead: number;
  holders: readonly Holder[];
}

export interface CastVote {
  readonly incarnation: Incarnation;
  readonly session: SessionNumber;
  readonly generation: Generation;
  readonly token: Stamp;
  /** The rounds in `after` that are not known to have ended. */
  readonly pending: readonly RoundId[];
  /** The greatest of the voter's floor and the tokens of the ended rounds in `after`. */
  readonly floor: Stamp;
}

export function isCommitted({ phase }: Round): boolean {
  return phase.state === 'committed';
}

export function firstToken({ token, span }: Round): Stamp {
  return stampsOn(token, 1 - span);
}

/** The token of the latest grant, or of the first if there was none. */
export function grantedToken(round: Round): Stamp {
  return stampsOn(firstToken(round), Math.max(0, round.given - 1));
}

/** Each voter gets all names, because an entry cannot gain names in a change (rule 10.2). */
export function prepareOf(round: Round): Prepare {
  const { resources, number, ticket, token, patience, maxHoldMs, value } = round;
  const committed = isCommitted(round);
  // On the wire, this one flag asks for CONTENDED, or allows REVOKE (rules 8.3, 8.8).
  const lingers = (round.asksForWaiters && !round.isContended) || (round.isRecorded && !committed);
  return {
    type: 'prepare',
    round: number,
    resources,
    ticket,
    token,
    committed,
    patience,
    maxHoldMs,
    lingers,
    value,
  };
}

/** Whether a vote waits for no other round. */
export function isUnconditional(vote: CastVote): boolean {
  return vote.pending.length === 0;
}

/** The vote after the end of another round. `token` is `null` if that round was never granted. */
export function withoutPending(vote: CastVote, ended: RoundId, token: Stamp | null): CastVote {
  const pending = vote.pending.filter((id) => id !== ended);
  const { incarnation, session, generation, token: own } = vote;
  const floor = token === null ? vote.floor : greater(vote.floor, token);
  return { incarnation, session, generation, token: own, pending, floor };
}

/** A newer vote of the same generation never waits again for an ended round (rule 5.2). */
export function renewed(vote: CastVote, before: CastVote | null): CastVote {
  const { incarnation, session, generation, token } = vote;
  if (before?.generation !== generation) return vote;
  if (before.session !== session || before.incarnation !== incarnation) return vote;
  const pending = vote.pending.filter((id) => before.pending.includes(id));
  const floor = greater(vote.floor, before.floor);
  return { incarnation, session, generation, token, pending, floor };
}

/**
 * Counts the votes in each group. A vote is *effective* if it is for the current token, and waits
 * for no other round (rule 5.2). It must also be *fresh*, with a recent echo, because a voter lets
 * a holder pass an older vote (5.10). And the token must exceed its *floor*, the greatest earlier
 * token that the voter knows (5.3).
 *
 * A *group* is the voters of one name. During a change, the old and the new groups both count.
 */
export function tally(
  round: Round,
  isFresh: (index: number, vote: CastVote) => boolean,
): 'short' | 'stale' | 'token-too-low' | 'granted' {
  const first = firstToken(round);
  let isGranted = true;
  let isStale = false;
  for (const { indexes, quorum } of round.voters.groups) {
    let effective = 0;
    let fresh = 0;
    let above = 0;
    for (const index of indexes) {
      const vote = round.replies[index]?.vote ?? null;
      if (vote === null || !isUnconditional(vote) || vote.token !== round.token) continue;
      effective += 1;
      if (!isFresh(index, vote)) continue;
      fresh += 1;
      if (vote.floor < first) above += 1;
    }
    if (effective < quorum) return 'short';
    if (fresh < quorum) isStale = true;
    if (above < quorum) isGranted = false;
  }
  if (isStale) return 'stale';
  return isGranted ? 'granted' : 'token-too-low';
}

/** Why the refusals in one group leave no quorum; `null` if each group can still have one. */
export function refusal({ voters, replies }: Round): 'busy' | 'overloaded' | null {
  for (const { indexes, quorum } of voters.groups) {
    const answers = indexes.map((index) => replies[index]?.current && replies[index].answer);
    const refusals = answers.filter((answer) => answer === 'busy' || answer === 'overloaded');
    if (refusals.length <= indexes.length - quorum) continue;
    return refusals.includes('busy') ? 'busy' : 'overloaded';
  }
  return null;
}

/** Whether a quorum in each group has answered. An overloaded voter does not count (rule 5.6). */
export function isAnswered(round: Round): boolean {
  for (const { indexes, quorum } of round.voters.groups) {
    let count = 0;
    for (const index of indexes) {
      const reply = round.replies[index];
      if (reply?.current && reply.answer !== 'overloaded') count += 1;
    }
    if (count < quorum) return false;
  }
  return true;
}

/** How many rounds are known to be ahead at a voter. */
export function aheadAt(reply: VoterReply | undefined): number {
  if (reply === undefined) return 0;
  return reply.answer === 'voted' && reply.vote !== null ? reply.vote.pending.length : reply.ahead;
}

export function hasOthersAhead({ replies }: Round): boolean {
  return replies.some((reply) => aheadAt(reply) > 0);
}

/** Whether a voter has no entry for the round, because it refused before any vote. */
export function isDropped(reply: VoterReply | undefined): boolean {
  return reply?.vote === null && (reply.answer === 'busy' || reply.answer === 'overloaded');
}

const noHolders: readonly Holder[] = [];

/** On one link, only another refusal replaces `busy`: the try has failed at that voter. */
export function setAnswer(
  { replies }: Round,
  index: number,
  answer: VoterReply['answer'],
): VoterReply {
  const yielded = generation(0);
  replies[index] ??= { answer, current: true, vote: null, yielded, ahead: 0, holders: noHolders };
  const reply = replies[index];
  if (!reply.current || reply.answer !== 'busy' || answer === 'overloaded') reply.answer = answer;
  reply.current = true;
  return reply;
}

/** A copy whose time is shifted, and which shares nothing that changes. */
export function copyOf(round: Round, shiftMs: number): Round {
  const { phase } = round;
  const copy = { ...round, replies: Array.from(round.replies, (reply) => reply && { ...reply }) };
  if (phase.state !== 'committed') return copy;
  return { ...copy, phase: { ...phase, maxHoldUntil: later(phase.maxHoldUntil, shiftMs) } };
}
