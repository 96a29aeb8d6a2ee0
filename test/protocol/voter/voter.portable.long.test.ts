/** Checks that `Voter` casts the same votes as a naive model, for any sequence of messages. */

import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { notice, wasSent } from '../../../src/protocol/voter/entry.ts';
import { Voter } from '../../../src/protocol/voter/voter.ts';
import { nodeOptions } from '../../support/node-options.ts';
import {
  generation,
  type Message,
  type Resource,
  roundId,
  roundNumber,
  stamp,
  timeMs,
  type Vote,
} from '../../support/protocol.ts';
import { exclusively, prepareOf } from '../../support/samples.ts';
import { type NaiveEntry, type NaiveVote, NaiveVoter } from './naive-voter.ts';
import { now, senderOf } from './voter-rig.ts';

const peers = ['b', 'c', 'd'].map(senderOf);

/** A step selects an entry by its index, modulo the number of entries. */
const pick = { place: fc.nat(1_000) };

const anyResources: fc.Arbitrary<Resource[]> = fc.uniqueArray(
  fc.record({
    name: fc.constantFrom('x', 'y', 'z'),
    mode: fc.constantFrom<Resource['mode']>('exclusive', 'exclusive', 'shared'),
  }),
  { minLength: 1, selector: ({ name }) => name },
);

const exclusive = anyResources.map((some) => exclusively(...some.map(({ name }) => name)));
const wait = fc.constant('wait' as const);
const steal = fc.constant('steal' as const);
const terms = {
  type: fc.constant('prepare' as const),
  peer: fc.nat(2),
  ticket: fc.integer({ min: 1, max: 1_000 }),
};
const prepare = fc.oneof(
  { weight: 3, arbitrary: fc.record({ ...terms, resources: anyResources, patience: wait }) },
  { weight: 1, arbitrary: fc.record({ ...terms, resources: exclusive, patience: steal }) },
);

const anyStep = fc.oneof(
  { weight: 4, arbitrary: prepare },
  fc.record({ type: fc.constant('raise' as const), ...pick, by: fc.integer({ min: 0, max: 500 }) }),
  fc.record({ type: fc.constant('commit' as const), ...pick }),
  fc.record({ type: fc.constant('share' as const), ...pick }),
  fc.record({ type: fc.constant('yield' as const), ...pick }),
  fc.record({ type: fc.constant('late yield' as const), ...pick }),
  fc.record({ type: fc.constant('end' as const), ...pick }),
  fc.record({ type: fc.constant('live' as const), peer: fc.nat(2), keeps: fc.array(fc.boolean()) }),
  fc.record({ type: fc.constant('expire' as const), peer: fc.nat(2) }),
);

type Step = typeof anyStep extends fc.Arbitrary<infer T> ? T : never;

/** The real voter and the naive model, which receive the same steps. */
class Pair {
  readonly voter: Voter;
  readonly naive: NaiveVoter;
  /** The latest VOTE or QUEUED for each round. */
  readonly said = new Map<string, Message>();
  readonly inquiries: string[] = [];
  revocations = 0;
  /** Rounds whose coordinators announced their end to all peers, with the token if held. */
  readonly #heard = new Map<string, number>();
  #rounds = 0;

  constructor(lookAhead: number) {
    const options = nodeOptions({ allowSteal: true }, { lookAhead });
    this.naive = new NaiveVoter(lookAhead);
    this.voter = new Voter(options, (to, message) => this.#note(to.peer, message));
    for (const from of peers) this.voter.openSession(from, timeMs(1_000));
    this.voter.leaveRecovery(stamp(0), now);
  }

  take(step: Step): void {
    if (step.type === 'prepare') return this.#prepare(step);
    if (step.type === 'live') return this.#live(step.peer, step.keeps);
    if (step.type === 'expire') return this.#expire(step.peer);
    const { entries } = this.naive;
    const entry = entries[step.place % Math.max(1, entries.length)];
    if (entry === undefined) return;
    this.#takeFor(entry, step);
  }

  #prepare({ peer, resources, ticket, patience }: Extract<Step, { type: 'prepare' }>): void {
    const from = senderAt(peer);
    this.#rounds += 1;
    const round = roundNumber(this.#rounds);
    const id = roundId(from.peer, from.incarnation, round);
    const stamps = { ticket: stamp(ticket), token: stamp(ticket) };
    const entry = { id, peer: from.peer, round, resources, patience, ...stamps };
    // Treat every stealing round as already recorded by a quorum (rule 8.8).
    const lingers = patience === 'steal';
    this.voter.onPrepare(from, prepareOf(round, { resources, patience, ticket, lingers }), now);
    this.naive.prepare(entry);
  }

  #takeFor(entry: NaiveEntry, step: Extract<Step, { place: number }>): void {
    const from = senderOf(entry.peer);
    const { round } = entry;
    const kept = [...this.voter.sessions.entries()].find(({ id }) => id === entry.id);
    switch (step.type) {
      case 'raise':
        entry.token = stamp(entry.token + step.by);
        this.naive.told(entry);
        return this.voter.onPrepare(from, prepareOf(round, entry), now);
      case 'commit':
        this.naive.commit(entry);
        return this.voter.onCommit(from, { type: 'commit', round, token: entry.token }, now);
      case 'share': {
        if (!entry.committed) return;
        this.naive.told(entry);
        this.naive.share(entry);
        return this.voter.onPrepare(from, prepareOf(round, entry), now);
      }
      case 'yield':
        // Only undecided rounds yield.
        if (entry.committed || kept?.generation === 0 || kept === undefined) return;
        this.naive.yield(entry);
        return this.voter.onYield(from, { type: 'yield', round, generation: kept.generation }, now);
      case 'late yield':
        return this.voter.onYield(
          from,
          { type: 'yield', round, generation: generation(1_000_000) },
          now,
        );
      case 'end': {
        const token = entry.committed ? entry.token : null;
        this.naive.end(entry, token);
        this.#heard.set(entry.id, token ?? 0);
        if (token === null) return this.voter.onEnd(from, { type: 'abort', round }, now);
        return this.voter.onEnd(from, { type: 'release', round, token }, now);
      }
    }
  }

  #live(peer: number, keeps: readonly boolean[]): void {
    const from = senderAt(peer);
    const own = this.naive.entries.filter((entry) => entry.peer === from.peer);
    const kept = own.filter((_, index) => keeps[index] === true);
    for (const entry of own) if (!kept.includes(entry)) this.naive.end(entry, entry.token);
    const rounds = kept.map(({ round }) => round);
    const range = { first: roundNumber(1), last: roundNumber(Math.max(1, this.#rounds)) };
    this.voter.onLive(from, { type: 'live', ...range, rounds }, now);
  }

  /** Expires a peer's session with all its entries, as if it had sent nothing for a lease. */
  #expire(peer: number): void {
    const from = senderAt(peer);
    for (const entry of this.naive.entries.filter((each) => each.peer === from.peer)) {
      this.naive.end(entry, entry.token);
    }
    this.voter.openSession(from, now);
    expect(this.voter.expire(now).map((sender) => sender.peer)).toEqual([from.peer]);
    this.voter.openSession(from, timeMs(1_000));
  }

  #note(to: string, message: Message): void {
    if (message.type === 'revoke') this.revocations += 1;
    if (message.type !== 'vote' && message.type !== 'queued' && message.type !== 'inquire') return;
    const id = `${to}/1/${message.round.toString(36)}`;
    if (message.type === 'inquire') this.inquiries.push(`${id} ${message.generation}`);
    else this.said.set(id, message);
  }

  /**
   * A vote must list the conflicting rounds ahead. It may list them in any order, because rounds
   * that do not conflict with each other are unordered. Any other round that it lists must be one
   * whose coordinator has announced its end.
   */
  #checkWaits({ after }: Vote, answer: NaiveVote, { committed }: NaiveEntry): void {
    if (answer.after.length === 0) assert.deepEqual(after, []);
    // A holder's vote may still list the holders that it bypasses (rule 4.10).
    const passed = this.naive.entries.filter((other) => committed && other.committed);
    const open = after.filter((id) => !this.#heard.has(id) && !passed.some((it) => it.id === id));
    assert.deepEqual(open.sort(), [...answer.after].sort());
  }

  /** Checks that each coordinator has the right reply. Uses `assert` because it runs so often. */
  check(): void {
    assert.equal(this.voter.table.size, this.naive.entries.length);
    for (const entry of this.naive.entries) {
      const answer = this.naive.answerTo(entry);
      const said = this.said.get(entry.id);
      assert.equal(said?.type, answer.type);
      if (said?.type !== 'vote' || answer.type !== 'vote') continue;
      // An inquired round gets no further vote (rule 4.11).
      if (entry.inquired && !entry.committed) continue;
      assert.equal(said.token, entry.token);
      this.#checkWaits(said, answer, entry);
      // A holder's token is final, so its floor does not matter.
      if (entry.committed) continue;
      // The coordinator itself adds the tokens of the rounds that it waited for to the floor.
      const heard = said.after.map((id) => this.#heard.get(id) ?? 0);
      assert.ok(Math.max(said.floor, ...heard) >= answer.floorEnded);
      if (answer.floorMin >= entry.token) assert.ok(said.floor >= answer.floorMin);
      assert.ok(said.floor <= answer.floorMax, `${said.floor} <= ${answer.floorMax}`);
    }
    const kept = new Map([...this.voter.sessions.entries()].map((entry) => [entry.id, entry]));
    for (const entry of this.naive.entries) {
      const { id, inquired } = entry;
      const actual = kept.get(id) ?? assert.fail(id);
      assert.equal(wasSent(actual, notice.inquire), inquired, id);
      if (this.naive.isStolen(entry)) assert.ok(wasSent(actual, notice.revoke), id);
    }
  }
}

describe('Voter', () => {
  test('casts the same votes as a naive implementation of the rules', () => {
    let votes = 0;
    let queued = 0;
    let inquiries = 0;
    let revocations = 0;
    fc.assert(
      fc.property(
        fc.integer({ min: 1, max: 4 }),
        fc.array(anyStep, { minLength: 30, maxLength: 80 }),
        (n, steps) => {
          const pair = new Pair(n);
          for (const step of steps) {
            pair.take(step);
            pair.check();
          }
          for (const { type } of pair.said.values()) type === 'vote' ? votes++ : queued++;
          inquiries += pair.inquiries.length;
          revocations += pair.revocations;
        },
      ),
      { numRuns: 100 },
    );
    expect(votes).toBeGreaterThan(200);
    expect(queued).toBeGreaterThan(20);
    expect(inquiries).toBeGreaterThan(20);
    expect(revocations).toBeGreaterThan(20);
  });

  test('casts no vote while it is in recovery', () => {
    fc.assert(
      fc.property(fc.array(prepare, { maxLength: 20 }), (steps) => {
        const said: Message[] = [];
        const voter = new Voter(nodeOptions(), (_, message) => said.push(message));
        for (const from of peers) voter.openSession(from, timeMs(1_000));
        for (const [index, { peer, resources, ticket }] of steps.entries()) {
          const message = prepareOf(index + 1, { resources, ticket, committed: index % 3 === 0 });
          voter.onPrepare(senderAt(peer), message, now);
        }
        expect(said.filter(({ type }) => type !== 'queued')).toEqual([]);
        expect(said).toHaveLength(steps.length);
      }),
    );
  });
});

function senderAt(index: number): (typeof peers)[number] {
  return peers[index] ?? senderOf('none');
}
