/** Makes conditional votes effective when the rounds that they wait for end (rule 5.2). */

import { Table } from '../collections/table.ts';
import type { RoundId, Stamp } from '../model/ids.ts';
import { type CastVote, type Round, type VoterReply, withoutPending } from './round.ts';

const none: readonly never[] = [];

export class Endings {
  /** Tokens of this peer's ended rounds, for votes that arrive later. `null` stands for ABORT. */
  readonly known: Table<RoundId, Stamp | null> = new Table();
  /** This peer's rounds, keyed by each round that their votes wait for. */
  readonly awaited: Table<RoundId, Set<Round>> = new Table();
  readonly #knownMax: number;

  constructor(knownMax: number) {
    this.#knownMax = knownMax;
  }

  withoutEnded(vote: CastVote): CastVote {
    let result = vote;
    for (const id of vote.pending) {
      const token = this.known.get(id);
      if (token !== undefined) result = withoutPending(result, id, token);
    }
    return result;
  }

  setVote(round: Round, reply: VoterReply, vote: CastVote | null): void {
    const before = reply.vote?.pending ?? none;
    reply.vote = vote;
    for (const id of vote?.pending ?? none) {
      const waiting = this.awaited.get(id);
      if (waiting === undefined) this.awaited.set(id, new Set<Round>().add(round));
      else waiting.add(round);
    }
    for (const id of before) {
      if (round.replies.some((other) => other?.vote?.pending.includes(id))) continue;
      this.#stopAwaiting(round, id);
    }
  }

  /** Records that a round has ended. @returns the local rounds that were waiting for it */
  add(id: RoundId, token: Stamp | null): Iterable<Round> {
    this.known.set(id, token);
    this.known.keepNewest(this.#knownMax);
    const waiting = this.awaited.delete(id) ?? none;
    for (const round of waiting) this.resolvePending(round, id, token);
    return waiting;
  }

  /** Updates the votes for `round` so that they no longer wait for the round `other`. */
  resolvePending(round: Round, other: RoundId, token: Stamp | null): void {
    for (const reply of round.replies) {
      if (reply?.vote?.pending.includes(other))
        reply.vote = withoutPending(reply.vote, other, token);
    }
    this.#stopAwaiting(round, other);
  }

  #stopAwaiting(round: Round, other: RoundId): void {
    const waiting = this.awaited.get(other);
    if (waiting?.delete(round) && waiting.size === 0) this.awaited.delete(other);
  }
}
