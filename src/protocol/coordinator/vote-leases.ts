/**
 * Until when votes count, and so until when a committed round is valid (rules 6.4 to 6.6). All
 * votes of one session share one limit, which each echo extends. Times are on the lease clock.
 */

import type { Incarnation, RoundNumber, SessionNumber } from '../model/ids.ts';
import { countMs, freshMs } from '../model/lease-times.ts';
import type { NodeContext } from './node-context.ts';
import { isCommitted, isUnconditional, type Round } from './round.ts';

export interface SessionId {
  readonly incarnation: Incarnation;
  readonly session: SessionNumber;
}

export interface SessionLease extends SessionId {
  /** The votes of this session count before this time. */
  limit: number;
  /** The voter exited while these votes counted, so it can never take them back (rule 13.21). */
  hasExited?: true;
}

/** By the index of the voter: its current session, then earlier ones that may still count. */
export type VoteLeasesSnapshot = readonly (readonly SessionLease[])[];

/** The kept deadline of each round that has one (rule 12.5). */
export type KeptSnapshot = readonly (readonly [RoundNumber, inMs: number, isOrphan: boolean])[];

const none: readonly never[] = [];

export class VoteLeases {
  readonly #context: Pick<NodeContext, 'options' | 'voters'>;
  #countMs = 0;
  /** A vote is fresh while it counts for longer than this (rule 5.10). */
  #reserveMs = 0;
  #sessions: SessionLease[][] = [];
  /** The deadlines that held rounds had before the latest state (rule 12.5). */
  readonly #kept = new Map<RoundNumber, number>();
  /**
   * The carried rounds that no earlier mesh can pass. Only their kept deadlines are ever extended
   * (rule 13.21). While there are any, the bootstrapping peer is the only voter.
   */
  readonly #orphans = new Set<RoundNumber>();
  /** The values in `#kept`, each once. */
  #keptLimits: number[] = [];
  /** Reused, because each read of `lock.held` sorts limits. */
  readonly #limits: number[] = [];

  constructor(context: Pick<NodeContext, 'options' | 'voters'>) {
    this.#context = context;
    this.forgetEchoes(none);
  }

  /** Whether a held round may still need its kept deadline (rule 12.6). */
  get isKeeping(): boolean {
    return this.#kept.size > 0;
  }

  /** The state is about to change. Each held round stays valid as long as it is now (rule 12.5). */
  keepDeadlines(rounds: Iterable<Round>): void {
    this.#orphans.clear();
    for (const round of rounds) {
      if (isCommitted(round)) this.#kept.set(round.number, this.#byVotesOrKept(round));
    }
    this.#keptLimits = [...new Set(this.#kept.values())];
  }

  /** The founder may have a shorter lease, and its session must outlast this deadline (13.17). */
  keepCarried({ number }: Round, validForMs: number, now: number): void {
    const until = now + Math.min(validForMs, this.#countMs);
    this.#kept.set(number, until);
    if (!this.#keptLimits.includes(until)) this.#keptLimits.push(until);
  }

  addOrphan({ number }: Round): void {
    this.#orphans.add(number);
  }

  /** The bootstrapping peer keeps this peer's session for a lease after `since` (rule 13.21). */
  renewOrphans(since: number): void {
    if (this.#orphans.size === 0) return;
    for (const [number, until] of this.#kept) {
      if (this.#orphans.has(number)) this.#kept.set(number, Math.max(until, since + this.#countMs));
    }
    this.#keptLimits = [...new Set(this.#kept.values())];
  }

  /** An exited voter expires no session, so the proof of its exit counts as an echo (13.21). */
  renewExited(index: number, now: number): void {
    const current = this.currentOf(index);
    // After the limit, the voter may have voted for a rival before it exited.
    if (current === undefined || current.limit <= now) return;
    current.limit = now + this.#countMs;
    current.hasExited = true;
    this.renewOrphans(now);
  }

  /** Whether each quorum has a vote for the round that outlasts this peer's departure (13.21). */
  isOrphan({ number, replies, voters }: Round): boolean {
    const isFinal = (index: number): boolean => {
      const current = this.currentOf(index);
      const isOwn = this.#context.voters.voterAt(index) === this.#context.options.id;
      if (current === undefined || !(isOwn || current.hasExited)) return false;
      if (this.#orphans.has(number)) return true;
      const vote = replies[index]?.vote;
      if (!vote || !isUnconditional(vote)) return false;
      return vote.incarnation === current.incarnation && vote.session === current.session;
    };
    return voters.groups.every(
      ({ indexes, quorum }) => indexes.filter(isFinal).length > indexes.length - quorum,
    );
  }

  /** Drops a kept deadline once the votes are as good, or are fresh (rule 12.6). */
  reviewKept(round: Round, now: number): void {
    const kept = this.#kept.get(round.number);
    if (kept === undefined) return;
    const until = this.#byVotes(round);
    if (until >= kept || until > now + this.#reserveMs) this.#dropKept(round.number);
  }

  onEnded({ number }: Round): void {
    if (this.isKeeping) this.#dropKept(number);
  }

  #dropKept(number: RoundNumber): void {
    this.#kept.delete(number);
    this.#orphans.delete(number);
  }

  /** The lease may have changed, so no earlier echo counts (rule 12.5). */
  forgetEchoes(freed: readonly number[]): void {
    const { options, voters } = this.#context;
    this.#countMs = countMs(options);
    this.#reserveMs = this.#countMs - freshMs(options);
    this.#sessions = voters.slots.map((voter, index) => {
      const current = freed.includes(index) ? undefined : this.currentOf(index);
      if (current === undefined) return [];
      const staysVoter = voter === options.id && voters.has(voter);
      const { incarnation, session } = current;
      return [{ incarnation, session, limit: staysVoter ? current.limit : -Infinity }];
    });
  }

  currentOf(index: number): SessionLease | undefined {
    return this.#sessions[index]?.[0];
  }

  /** @returns whether the session is new. It extends no vote of an earlier one (rule 6.5). */
  enter(index: number, { incarnation, session }: SessionId, now: number): boolean {
    const before = this.currentOf(index);
    if (before?.incarnation === incarnation && before.session === session) return false;
    if (before !== undefined) this.#orphans.clear();
    const earlier = this.#sessions[index]?.filter(({ limit }) => limit > now) ?? [];
    // This peer's own vote never expires.
    const limit =
      this.#context.voters.voterAt(index) === this.#context.options.id ? Infinity : -Infinity;
    this.#sessions[index] = [{ incarnation, session, limit }, ...earlier];
    return true;
  }

  /** @returns whether the echo makes stale votes fresh again */
  renew(index: number, echo: number, now: number): boolean {
    const current = this.currentOf(index);
    const limit = echo + this.#countMs;
    if (current === undefined || echo === 0 || limit <= current.limit) return false;
    const isRevived = current.limit <= now + this.#reserveMs && limit > now + this.#reserveMs;
    current.limit = limit;
    return isRevived;
  }

  /** Whether a vote may grant a round now (rule 5.10). */
  isFresh(index: number, vote: SessionId, now: number): boolean {
    return this.limitOf(index, vote) > now + this.#reserveMs;
  }

  limitOf(index: number, vote: SessionId): number {
    for (const { incarnation, session, limit } of this.#sessions[index] ?? []) {
      if (incarnation === vote.incarnation && session === vote.session) return limit;
    }
    return -Infinity;
  }

  /** The limits of all sessions. A round can lose its votes only at one of these times. */
  limits(): number[] {
    const limits = this.#sessions.flat().map(({ limit }) => limit);
    return this.isKeeping ? [...limits, ...this.#keptLimits] : limits;
  }

  /** The deadline of a held lock. Until then, no rival can have a quorum (rule 6.6). */
  validUntil(round: Round): number {
    const { phase } = round;
    if (phase.state !== 'committed') return -Infinity;
    return Math.min(phase.maxHoldUntil, this.#byVotesOrKept(round));
  }

  #byVotesOrKept(round: Round): number {
    const until = this.#byVotes(round);
    return this.isKeeping ? Math.max(until, this.#kept.get(round.number) ?? until) : until;
  }

  /** The (N − q + 1)-th latest limit in the weakest group. So many votes meet every quorum. */
  #byVotes({ replies, voters }: Round): number {
    let until = Infinity;
    for (const { indexes, quorum } of voters.groups) {
      let count = 0;
      for (const index of indexes) {
        const vote = replies[index]?.vote;
        const limit = vote && isUnconditional(vote) ? this.limitOf(index, vote) : -Infinity;
        insertLatestFirst(this.#limits, limit, count++);
      }
      until = Math.min(until, this.#limits[count - quorum] ?? -Infinity);
    }
    return until;
  }

  snapshot(now: number): VoteLeasesSnapshot {
    return shifted(this.#sessions, -now);
  }

  snapshotKept(now: number): KeptSnapshot {
    return [...this.#kept].map(([round, until]) => [round, until - now, this.#orphans.has(round)]);
  }

  restore(snapshot: VoteLeasesSnapshot, now: number, kept: KeptSnapshot = []): void {
    this.#sessions = shifted(snapshot, now);
    for (const [round, inMs, isOrphan] of kept) {
      this.#kept.set(round, now + inMs);
      if (isOrphan) this.#orphans.add(round);
    }
    this.#keptLimits = [...new Set(this.#kept.values())];
  }
}

/** One step of an insertion sort, among the first `count` limits. */
function insertLatestFirst(limits: number[], limit: number, count: number): void {
  let at = count;
  for (; at > 0 && (limits[at - 1] ?? limit) < limit; at--) limits[at] = limits[at - 1] ?? limit;
  limits[at] = limit;
}

function shifted(sessions: VoteLeasesSnapshot, ms: number): SessionLease[][] {
  return sessions.map((ofVoter) => ofVoter.map((lease) => ({ ...lease, limit: lease.limit + ms })));
}
