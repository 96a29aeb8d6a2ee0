/** The state of one peer in the bootstrap model, stored as integers in the state row. */

import { type PeerId, peerId } from '../../../../src/protocol/model/ids.ts';
import { idOf } from '../scope.ts';
import type { State } from '../state.ts';

const offsets = {
  /** Its number in `Discoveries`. */
  discovery: 0,
  /** Of its mesh; 0 without one. */
  origin: 1,
  epoch: 2,
  /** The index of the voter that this peer knows. */
  voter: 3,
  hasQuorum: 4,
  /** The origin of the latest mesh that knows its lock; 0 without a lock. */
  lock: 5,
  /** One bit for each peer whose SETTLED has arrived. */
  gathered: 6,
  clock: 7,
  /** Whether it has announced its mesh, and has not opened it. */
  isGathering: 8,
  lockDeadline: 9,
  meshesCreated: 10,
  lookUp: 11,
  /** The result of a delayed look-up, as a number in `Source.results`. */
  list: 12,
  /** When that result must arrive, if the scope limits the delay. */
  lookUpDeadline: 13,
  isRunning: 14,
  hasStarted: 15,
  isListed: 16,
  /** When the list must include it. */
  listingDeadline: 17,
  /** Whether it will never be listed, or not again. */
  isOmitted: 18,
  /** One of `statuses`. */
  status: 19,
  /** One of `deadStatuses`. */
  deadPod: 20,
  /** One bit for each peer from which the partition separates it. */
  cutOffFrom: 21,
};

type Field = keyof typeof offsets;

/** The progress of a question or look-up. Only a delayed one goes beyond `requested`. */
export const stages = { none: 0, requested: 1, sent: 2, answered: 3 } as const;

export class Peer {
  readonly index: number;
  /** Also its address. */
  readonly id: PeerId;
  readonly bit: number;
  readonly isActive: boolean;
  /** By the index of the asked peer: the stage of the question, and the numbers of both reports. */
  readonly stages: Int32Array;
  readonly questions: Int32Array;
  readonly answers: Int32Array;
  readonly #words: Int32Array;

  constructor(state: State, index: number, count: number, active: string) {
    this.index = index;
    this.id = peerId(idOf(index));
    this.bit = 1 << index;
    this.isActive = active.includes(this.id);
    this.#words = state.reserve(Object.keys(offsets).length);
    const asked = this.isActive ? count : 0;
    this.stages = state.reserve(asked);
    this.questions = state.reserve(asked);
    this.answers = state.reserve(asked);
  }

  get(field: Field): number {
    return this.#words[offsets[field]] ?? 0;
  }

  has(field: Field): boolean {
    return this.get(field) !== 0;
  }

  set(field: Field, value: number): void {
    this.#words[offsets[field]] = value;
  }

  /** Whether it may grant locks. Its quorum can return at any time, so it need not have one. */
  get isVoter(): boolean {
    return this.has('origin') && this.get('voter') === this.index && !this.has('isGathering');
  }

  get hasExited(): boolean {
    return this.has('hasStarted') && !this.has('isRunning');
  }

  /** Everything that the discovery source knows about this peer. */
  get listingKey(): number {
    const bits = this.get('isListed') + 2 * this.get('isOmitted') + 4 * Number(this.hasExited);
    return bits + 8 * this.get('status') + 32 * this.get('deadPod');
  }

  reaches(other: Peer): boolean {
    return (this.get('cutOffFrom') & other.bit) === 0;
  }

  /** The words that its `OwnState` depends on, with six bits for each. */
  get coreKey(): number {
    let key = 0;
    for (let at = offsets.origin; at <= offsets.clock; at += 1) {
      // The voter is -1 if it exited before the search began.
      const digit = (this.#words[at] ?? 0) + 1;
      if (digit >= 64) throw new RangeError('The scope has too many peers or announcements');
      key = 64 * key + digit;
    }
    return key;
  }

  /** Replaces its core. The lock stays. */
  enter(origin: number, epoch: number, voter: number): void {
    this.set('origin', origin);
    this.set('epoch', epoch);
    this.set('voter', voter);
    this.set('hasQuorum', 0);
    this.set('gathered', 0);
    this.set('isGathering', 0);
  }

  dropLock(): void {
    this.set('lock', 0);
    this.set('lockDeadline', 0);
  }

  endQuestion(to: number): void {
    this.stages[to] = stages.none;
    this.questions[to] = 0;
    this.answers[to] = 0;
  }

  /** A question that it has sent may still arrive. */
  crash(): void {
    this.#words.fill(0, 0, offsets.hasStarted);
    for (const [to, stage] of this.stages.entries()) {
      if (stage !== stages.sent) this.endQuestion(to);
    }
  }
}
