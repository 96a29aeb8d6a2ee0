/** What the look-ups of one peer have shown about its source (rule 13.3). */

import { freshMs, longAgo } from './contacts.ts';
import type { Wait } from './report.ts';

/** For how long a founder may have no list before its wait begins again: one slow look-up. */
export const blindMs = 8_000;

/** A source may fail because all instances share its quota. So look-ups then slow down. */
const quickFailuresMax = 3;

export class LookUps {
  /** The serial of the look-up that gave the list; 0 without a list. */
  listSerial = 0;
  /** The serial of the latest look-up that has ended. */
  endedSerial = 0;
  /** Of the latest look-up. */
  fault: Wait | null = null;
  /** Of the latest list. */
  obstacle: Wait | null = null;
  #serial = 0;
  #askedAt = longAgo;
  /** When the source last answered, with a list or without. */
  #answeredAt = longAgo;
  #failures = 0;

  get isPending(): boolean {
    return this.#serial > this.endedSerial;
  }

  nextAt(usualMs: number): number {
    const restMs = this.#failures < quickFailuresMax ? 0 : blindMs / 2;
    return this.#askedAt + Math.max(usualMs, restMs);
  }

  /** A voter may have come and gone in such a time (rule 13.5). */
  isBlind(now: number): boolean {
    return now - this.#answeredAt > blindMs;
  }

  /** One failure must not end a founding, or a source that fails often would allow none. */
  allowsFounding(now: number): boolean {
    const isStale = this.fault !== null && now - this.#answeredAt > freshMs;
    return this.obstacle === null && this.listSerial > 0 && !isStale;
  }

  begin(now: number, serial: number): void {
    this.#askedAt = now;
    this.#serial = serial;
  }

  onList(now: number, obstacle: string | undefined): void {
    this.#onAnswer(now);
    this.listSerial = this.#serial;
    this.fault = null;
    this.obstacle = obstacle ? { code: 'not-listed', obstacle } : null;
  }

  /** @param isEmpty whether the source knows no such name. That is an answer */
  onFailure(now: number, detail: string, isEmpty = false): void {
    this.endedSerial = this.#serial;
    this.fault = { code: 'no-list', detail };
    this.#failures++;
    if (!isEmpty) return;
    this.#onAnswer(now);
    this.listSerial = 0;
  }

  /** Keeps only the look-up that is under way. */
  clear(): void {
    this.listSerial = 0;
    this.fault = null;
    this.obstacle = null;
    this.#askedAt = longAgo;
    this.#answeredAt = longAgo;
  }

  #onAnswer(now: number): void {
    this.endedSerial = this.#serial;
    this.#answeredAt = now;
    this.#failures = 0;
  }
}
