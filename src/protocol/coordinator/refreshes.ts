/**
 * Refreshes the voters' replies shortly before a claim times out, so that its error describes the
 * current queue (rule 5.12). Voters do not report each new holder, because that would cost a
 * message per waiter and grant.
 */

import { Deadlines } from '../collections/deadlines.ts';
import { type Claim, isWaiting } from './claim.ts';
import type { NodeContext } from './node-context.ts';
import { isCommitted, prepareOf, type Round } from './round.ts';

/** The first refresh allows for a slow network or a busy peer. The last one is more accurate. */
const firstLeadMs = 250;
export const lastLeadMs = 10;

/** The holders in an older reply are not reported. The margin is for a late timer. */
export const replyAgeMsMax: number = firstLeadMs + 50;

/** Replies that arrive further apart than this belong to different refreshes. */
export const replySpreadMsMax = 100;

/** Returns the time of the next refresh after `now`, or `deadline` if no refresh is left. */
export function nextRefreshAt(deadline: number, now: number): number {
  if (now < deadline - firstLeadMs) return deadline - firstLeadMs;
  return now < deadline - lastLeadMs ? deadline - lastLeadMs : deadline;
}

export class Refreshes {
  readonly #context: NodeContext;
  readonly #due = new Deadlines<Claim>(isWaiting);

  constructor(context: NodeContext) {
    this.#context = context;
  }

  nextDueAt(): number {
    return this.#due.nextAt();
  }

  add(claim: Claim): void {
    if (claim.request.patience === 'try') return;
    const at = nextRefreshAt(claim.deadline, this.#context.at.now);
    if (at < claim.deadline) this.#due.add(at, claim);
  }

  advance(): void {
    const { now } = this.#context.at;
    if (now < this.nextDueAt()) return;
    // Followers share a round, which needs only one refresh.
    const heads = new Set<Claim>();
    for (let claim = this.#due.takeDue(now); claim; claim = this.#due.takeDue(now)) {
      if (now < claim.deadline) heads.add(claim.follows?.head ?? claim);
      this.add(claim);
    }
    for (const head of heads) this.refresh(head);
  }

  /** Repeats PREPARE, to which every voter replies with its current state (rule 3.5). */
  refresh(claim: Claim): void {
    const { round } = claim.follows?.head ?? claim;
    if (round === null || !this.#needsReplies(round)) return;
    const { post, voters } = this.#context;
    for (const [index, reply] of round.replies.entries()) {
      if (!reply?.current) continue;
      const waits = reply.answer === 'queued' || (reply.answer === 'voted' && reply.ahead > 0);
      if (waits) post(voters.voterAt(index), prepareOf(round));
    }
  }

  #needsReplies(round: Round): boolean {
    return !isCommitted(round) && this.#context.queueAhead(round.number).holders.length === 0;
  }
}
