/** A single voter that has left recovery. Tests send it messages and read its replies. */

import assert from 'node:assert/strict';
import type { Entry } from '../../../src/protocol/voter/entry.ts';
import type { Post, Sender } from '../../../src/protocol/voter/sessions.ts';
import { Voter } from '../../../src/protocol/voter/voter.ts';
import { nodeOptions } from '../../support/node-options.ts';
import {
  incarnation,
  type Limits,
  type NodeOptions,
  peerId,
  roundNumber,
  stamp,
  type TimeMs,
  timeMs,
} from '../../support/protocol.ts';
import { prepareOf, type Terms } from '../../support/samples.ts';

export type Said = Parameters<Post>[1];

export const now: TimeMs = timeMs(1);

export function senderOf(id: string): Sender {
  return { peer: peerId(id), incarnation: incarnation(1) };
}

export class VoterRig {
  readonly voter: Voter;
  readonly said: Said[] = [];
  /** How often the voter has read an entry, as a machine-independent measure of its cost. */
  looks = 0;
  readonly #senders = new Map<number, Sender>();

  constructor(limits: Partial<Limits> = {}, options: Partial<NodeOptions> = {}) {
    this.voter = new Voter(nodeOptions(options, limits), (_, message) => {
      this.said.push(message);
      this.onSaid(message);
    });
    for (const id of ['b', 'c'])
      this.voter.openSession(senderOf(id), timeMs(Number.POSITIVE_INFINITY));
    this.voter.leaveRecovery(stamp(0), now);
  }

  /** The number for a new round, if rounds are numbered from 1. */
  get next(): number {
    return this.#senders.size + 1;
  }

  /** The rounds for which the voter has an entry. */
  get kept(): number[] {
    return [...this.voter.sessions.entries()].map(({ round }) => round);
  }

  /** Returns the round number of each reply of this type, in order. */
  told(type: Said['type']): number[] {
    return this.said.flatMap((said) => (said.type === type && 'round' in said ? said.round : []));
  }

  lastVote(round: number): Said | undefined {
    return this.said.findLast((said) => said.type === 'vote' && said.round === round);
  }

  ask(round: number, terms: Terms = {}, peer: 'b' | 'c' = 'b'): void {
    const from = senderOf(peer);
    const isNew = this.voter.sessions.entryOf(from, roundNumber(round)) === undefined;
    this.#senders.set(round, from);
    this.voter.onPrepare(from, prepareOf(round, terms), now);
    const entry = this.voter.sessions.entryOf(from, roundNumber(round));
    if (entry !== undefined && isNew) this.#countLooks(entry);
  }

  entry(round: number): Entry {
    return (
      this.voter.sessions.entryOf(this.#from(round), roundNumber(round)) ?? assert.fail('no entry')
    );
  }

  commit(number: number): void {
    const { round, token } = this.entry(number);
    this.voter.onCommit(this.#from(round), { type: 'commit', round, token }, now);
  }

  yield(number: number): void {
    const { round, generation } = this.entry(number);
    this.voter.onYield(this.#from(round), { type: 'yield', round, generation }, now);
  }

  release(number: number): void {
    const { round, token } = this.entry(number);
    this.voter.onEnd(this.#from(round), { type: 'release', round, token }, now);
  }

  abort(number: number): void {
    this.voter.onEnd(this.#from(number), { type: 'abort', round: roundNumber(number) }, now);
  }

  looksOf(run: () => void): number {
    const before = this.looks;
    run();
    return this.looks - before;
  }

  /** Lets a subclass inspect the voter at the moment of each reply. */
  protected onSaid(_: Said): void {}

  #from(round: number): Sender {
    return this.#senders.get(round) ?? assert.fail(`round ${round} was not asked for`);
  }

  #countLooks(entry: Entry): void {
    // Every walk along a queue reads one of these fields of each entry.
    for (const key of [
      'generation',
      'ticket',
      'token',
      'answer',
      'committedAt',
      'notices',
    ] as const) {
      let value: unknown = entry[key];
      Object.defineProperty(entry, key, {
        get: () => {
          this.looks += 1;
          return value;
        },
        set: (next: unknown) => {
          value = next;
        },
      });
    }
  }
}
