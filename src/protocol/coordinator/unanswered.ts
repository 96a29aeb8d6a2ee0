/** The rounds that fewer than a quorum have answered. Times are the time listened (5.6, 5.7). */

import { Table } from '../collections/table.ts';
import type { RoundNumber } from '../model/ids.ts';

/** When each round times out, the earliest first. */
export type UnansweredSnapshot = readonly (readonly [RoundNumber, dueInMs: number])[];

export class Unanswered {
  readonly #timeoutMs: number;
  /** Infinity until `start`. */
  readonly #dueAt = new Table<RoundNumber, number>();
  readonly #unstarted: RoundNumber[] = [];
  /** No round times out before this time. */
  #graceUntil = -Infinity;

  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs;
  }

  nextDueAt(): number {
    return Math.max(this.#dueAt.firstValue() ?? Infinity, this.#graceUntil);
  }

  firstOverdue(now: number): RoundNumber | undefined {
    return this.nextDueAt() <= now ? this.#dueAt.firstKey() : undefined;
  }

  add(round: RoundNumber): void {
    if (this.#dueAt.has(round)) return;
    this.#dueAt.set(round, Infinity);
    this.#unstarted.push(round);
  }

  /** Starts the time of the rounds that were added since the last call. */
  start(now: number): void {
    for (let round = this.#unstarted.pop(); round !== undefined; round = this.#unstarted.pop()) {
      if (this.#dueAt.has(round)) this.#dueAt.set(round, now + this.#timeoutMs);
    }
  }

  /** Voters answer in order. So an answer to the oldest round restarts the time for all. */
  answer(round: RoundNumber, now: number): void {
    if (this.#dueAt.firstKey() === round) this.#graceUntil = now + this.#timeoutMs;
    this.#dueAt.delete(round);
  }

  delete(round: RoundNumber): void {
    this.#dueAt.delete(round);
  }

  snapshot(now: number): UnansweredSnapshot {
    return [...this.#dueAt].map(([round, at]) => [round, Math.max(at, this.#graceUntil) - now]);
  }

  restore(snapshot: UnansweredSnapshot, now: number): void {
    for (const [round, dueInMs] of snapshot) {
      if (dueInMs === Infinity) this.add(round);
      else this.#dueAt.set(round, now + dueInMs);
    }
  }
}
