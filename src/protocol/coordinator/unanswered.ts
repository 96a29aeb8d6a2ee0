/**
 * The rounds or queries that wait for answers (rules 5.6, 10.5). The time of a question starts when
 * it has left, and skips this peer's stalls. So a busy peer blames no voter (rule 5.7).
 */

import { Table } from '../collections/table.ts';
import type { RoundNumber } from '../model/ids.ts';

/** When each question times out, the earliest first. */
export type UnansweredSnapshot<Key = RoundNumber> = readonly (readonly [Key, dueInMs: number])[];

export class Unanswered<Key extends number> {
  readonly #timeoutMs: number;
  /** Infinity until `start`. */
  readonly #dueAt = new Table<Key, number>();
  readonly #unstarted: Key[] = [];
  /** No question times out before this time. */
  #graceUntil = -Infinity;

  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs;
  }

  nextDueAt(): number {
    return Math.max(this.#dueAt.firstValue() ?? Infinity, this.#graceUntil);
  }

  firstOverdue(now: number): Key | undefined {
    return this.nextDueAt() <= now ? this.#dueAt.firstKey() : undefined;
  }

  add(key: Key): void {
    if (this.#dueAt.has(key)) return;
    this.#dueAt.set(key, Infinity);
    this.#unstarted.push(key);
  }

  /** Starts the time of the questions that were added since the last call. */
  start(now: number): void {
    for (let key = this.#unstarted.pop(); key !== undefined; key = this.#unstarted.pop()) {
      if (this.#dueAt.has(key)) this.#dueAt.set(key, now + this.#timeoutMs);
    }
  }

  /** Voters answer in order. So an answer to the oldest question restarts the time for all. */
  answer(key: Key, now: number): void {
    if (this.#dueAt.firstKey() === key) this.#graceUntil = now + this.#timeoutMs;
    this.#dueAt.delete(key);
  }

  delete(key: Key): void {
    this.#dueAt.delete(key);
  }

  snapshot(now: number): UnansweredSnapshot<Key> {
    return [...this.#dueAt].map(([key, at]) => [key, Math.max(at, this.#graceUntil) - now]);
  }

  restore(snapshot: UnansweredSnapshot<Key>, now: number): void {
    for (const [key, dueInMs] of snapshot) {
      if (dueInMs === Infinity) this.add(key);
      else this.#dueAt.set(key, now + dueInMs);
    }
  }
}
