/**
 * The reads and writes of this peer's holders (rules 14.2, 14.4). A request has no timer. It ends
 * with its result, with its claim, or with the next request of that claim.
 *
 *     read ──a quorum has the latest record──▶ recorded
 *       └──otherwise──▶ write ──a quorum has it──▶ recorded
 */

import { Table } from '../collections/table.ts';
import { grantedToken } from '../coordinator/round.ts';
import { noStamp } from '../model/clock.ts';
import type { Group } from '../model/groups.ts';
import type { ClaimId, PeerId, Stamp } from '../model/ids.ts';
import type { ReadRecord, WriteRecord } from '../model/input.ts';
import type { RecordAnswer } from '../model/message.ts';
import type { Recorded } from '../model/output.ts';
import {
  aged,
  compareVersions,
  type DatedRecord,
  dated,
  newer,
  type RecordVersion,
  type StoredRecord,
} from '../model/record.ts';
import { isExclusive } from '../model/resources.ts';
import type { RecordParts } from './record-table.ts';

/** A voter's answer on its present link. `version` is that of the record that a reader got. */
export interface CountedAnswer {
  readonly voter: PeerId;
  readonly isFull: boolean;
  readonly version: RecordVersion | null;
}

export interface RequestSnapshot {
  readonly claim: ClaimId;
  readonly name: string;
  readonly token: Stamp;
  /** Each new start has a new number, so no earlier answer counts. */
  number: number;
  phase: 'read' | 'write';
  /** The latest record of the answers, or the record to write. */
  record: StoredRecord | null;
  answers: readonly CountedAnswer[];
  hasOldPeer: boolean;
}

interface Request extends Omit<RequestSnapshot, 'record'> {
  record: DatedRecord | null;
}

export interface RequestsSnapshot {
  readonly lastNumber: number;
  readonly open: readonly RequestSnapshot[];
}

export class Requests {
  /** A write takes the number of its request as its serial. */
  lastNumber = 0;
  readonly #parts: RecordParts;
  readonly #byClaim = new Table<ClaimId, Request>();
  readonly #byNumber = new Table<number, Request>();
  /** The requests with an answer that is too old. The next echo may let it count (rule 14.4). */
  readonly #stalled = new Set<Request>();

  constructor(parts: RecordParts) {
    this.#parts = parts;
  }

  /** Ignores a claim that is not held, because its caller gets the output `lost`. */
  begin(call: ReadRecord | WriteRecord): void {
    const { coordinator, context, table } = this.#parts;
    const { claim, name } = call;
    const held = coordinator.claims.held(claim);
    if (!held?.round) return;
    this.drop(claim);
    // Shared readers must not refuse each other, so they ask for no promise (rule 14.3).
    const isShared = call.type === 'read' && !held.resources.some(isExclusive);
    const token = isShared ? noStamp : grantedToken(held.round);
    const own = call.type === 'read' && table.get(name)?.record;
    const record = own ? dated(own, context.at.now) : null;
    const request: Request = {
      claim,
      name,
      token,
      phase: 'read',
      record,
      number: 0,
      answers: [],
      hasOldPeer: false,
    };
    this.#byClaim.set(claim, request);
    if (call.type === 'read') return this.#start(request);
    const { value, keepMs, isHistory } = call;
    this.#write(request, { value, keepMs, isHistory, writtenAt: context.at.now });
  }

  drop(claim: ClaimId): void {
    const request = this.#byClaim.delete(claim);
    if (request === undefined) return;
    this.#byNumber.delete(request.number);
    this.#stalled.delete(request);
  }

  reviewStalled(): void {
    if (this.#stalled.size > 0) for (const request of this.#stalled) this.#review(request);
  }

  onAnswer(voter: PeerId, answer: RecordAnswer): void {
    const { outcome, record } = answer;
    const request = this.#byNumber.get(answer.request);
    if (request === undefined || hasAnswered(request, voter)) return;
    if (outcome === 'stale') return this.#finish(request, 'stale');
    // A copy has passed no promise, so it does not show that a quorum took the write (rule 14.2).
    const version =
      record && outcome === 'ok' ? { token: record.token, serial: record.serial } : null;
    request.answers = [...request.answers, { voter, isFull: outcome === 'full', version }];
    request.record = newer(request.record, record && dated(record, this.#parts.context.at.now));
    request.hasOldPeer ||= answer.hasOldPeer;
    this.#review(request);
  }

  /** A peer has linked, or answers from now on. */
  askAgain(peer: PeerId): void {
    for (const request of [...this.#byClaim.values()]) {
      const isOfGroup = this.#parts.context.voters.votersOf(request.name).includes(peer);
      if (isOfGroup && !hasAnswered(request, peer)) this.#ask(request, peer);
      this.#review(request);
    }
  }

  /** The voter may restart, and forget what it has answered (rule 14.4). */
  onUnlinked(peer: PeerId): void {
    for (const request of [...this.#byClaim.values()]) {
      request.answers = request.answers.filter(({ voter }) => voter !== peer);
      this.#review(request);
    }
  }

  /** Only answers in the present state count (rule 14.6). */
  onState(): void {
    for (const request of [...this.#byClaim.values()]) this.#start(request);
  }

  #write(request: Request, content: Omit<DatedRecord, keyof RecordVersion>): void {
    request.phase = 'write';
    const { value, keepMs, isHistory, writtenAt } = content;
    request.record = {
      token: request.token,
      serial: this.lastNumber + 1,
      value,
      keepMs,
      isHistory,
      writtenAt,
    };
    this.#start(request);
  }

  #start(request: Request): void {
    this.#byNumber.delete(request.number);
    request.number = ++this.lastNumber;
    request.answers = [];
    this.#byNumber.set(request.number, request);
    for (const voter of this.#parts.context.voters.votersOf(request.name))
      this.#ask(request, voter);
    this.#review(request);
  }

  #ask({ name, number: request, phase, record, token }: Request, voter: PeerId): void {
    const { at, post } = this.#parts.context;
    if (!this.#parts.links.takesRecords(voter)) return;
    if (phase === 'read' || record === null) post(voter, { type: 'read', request, name, token });
    else if (this.#parts.links.canDateRecords(voter)) {
      post(voter, { type: 'write', request, name, record: aged(record, at.now) });
    }
  }

  #review(request: Request): void {
    const { answers, name, phase, record, token } = request;
    const { context, oldPeers } = this.#parts;
    const { groups } = context.voters.groupsOf([{ name, mode: 'exclusive' }]);
    const counted = answers.filter(({ isFull, voter }) => !isFull && this.#counts(voter));
    if (!this.#isQuorum(groups, counted)) {
      if (counted.length === answers.length && !oldPeers.isAny) return;
      if (answers.some(({ voter }) => !this.#counts(voter))) this.#stalled.add(request);
      const failure = groups.map((group) => this.#failureIn(group, request)).find(Boolean);
      if (failure) this.#finish(request, failure);
      return;
    }
    if (phase === 'write' || record === null) return this.#finish(request, 'ok');
    const latest = counted.filter(({ version }) => compareVersions(version, record) === 0);
    if (this.#isQuorum(groups, latest)) this.#finish(request, 'ok');
    else if (record.token > token) this.#finish(request, 'stale');
    // Every later holder must read this record, or a later one (rule 14.2).
    else this.#write(request, record);
  }

  /** Why the linked voters of a group cannot be a quorum, if waiting does not mend that. */
  #failureIn(group: Group, { answers }: Request): 'full' | 'old-voters' | null {
    const { context, oldPeers } = this.#parts;
    const voters = group.indexes.map((index) => context.voters.voterAt(index));
    const hasOld = voters.some((voter) => oldPeers.has(voter));
    const isFull = (peer: PeerId): boolean => answers.some((it) => it.voter === peer && it.isFull);
    // The lock of an old peer may end while the request waits for a recovery (rule 14.10).
    const mayAnswer = (peer: PeerId): boolean =>
      this.#parts.links.takesRecords(peer) && !(hasOld && context.stateOf(peer) === 'recovering');
    if (context.voters.hasQuorumIn(group, (voter) => mayAnswer(voter) && !isFull(voter)))
      return null;
    if (voters.some(isFull)) return 'full';
    return hasOld ? 'old-voters' : null;
  }

  #isQuorum(groups: readonly Group[], answers: readonly CountedAnswer[]): boolean {
    const { voters } = this.#parts.context;
    const hasAnswer = (peer: PeerId): boolean => answers.some(({ voter }) => voter === peer);
    return groups.every((it) => answers.length >= it.quorum && voters.hasQuorumIn(it, hasAnswer));
  }

  /** An answer counts as long as a vote does (rule 14.4). */
  #counts(voter: PeerId): boolean {
    const { coordinator, context } = this.#parts;
    const session = coordinator.rounds.leases.currentOf(context.voters.indexOf(voter));
    return session !== undefined && session.limit > context.at.lease;
  }

  #finish(request: Request, outcome: Recorded['outcome']): void {
    const { context, oldPeers, table } = this.#parts;
    const { claim, name } = request;
    this.drop(claim);
    const record = outcome === 'ok' && request.record ? aged(request.record, context.at.now) : null;
    if (record !== null) table.learn(name, record);
    const hasOldPeer = request.hasOldPeer || oldPeers.isAny;
    context.emit({ type: 'recorded', claim, outcome, record, hasOldPeer });
  }

  snapshot(now: number): RequestsSnapshot {
    const open = [...this.#byClaim.values()].map(({ record, ...request }) => {
      return { ...request, record: record && aged(record, now) };
    });
    return { lastNumber: this.lastNumber, open };
  }

  restore({ lastNumber, open }: RequestsSnapshot): void {
    this.lastNumber = lastNumber;
    for (const { record, ...saved } of open) {
      const request = { ...saved, record: record && dated(record, this.#parts.context.at.now) };
      this.#byClaim.set(request.claim, request);
      this.#byNumber.set(request.number, request);
      this.#stalled.add(request);
    }
  }
}

function hasAnswered({ answers }: Request, peer: PeerId): boolean {
  return answers.some(({ voter }) => voter === peer);
}
