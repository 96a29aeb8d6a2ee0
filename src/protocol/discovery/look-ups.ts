/** Tracks a peer's lookups in the discovery source, and whether they succeed (rule 13.3). */

import { freshMs, longAgo } from './contacts.ts';
import type { Wait } from './report.ts';

/**
 * Maximum time without a list before a bootstrap's wait restarts. It is long enough for one slow
 * lookup.
 */
export const listGapMsMax = 8_000;

/**
 * Number of consecutive failures after which lookups slow down. The discovery source may be failing
 * because all instances share its quota.
 */
const quickFailuresMax = 3;

/** Total event loop delay from which a lookup may have timed out only because its peer was busy. */
const busyMsMax = 500;

export class LookUps {
  /** The serial of the lookup that returned the current list, or 0 if there is no list. */
  listSerial = 0;
  /** The serial of the latest lookup that succeeded or failed. */
  endedSerial = 0;
  /** The error of the latest lookup, if it failed. */
  fault: Wait | null = null;
  /** The bootstrap blocker in the latest list, if any. */
  blocker: Wait | null = null;
  /** Whether the latest lookup failed although this peer was not busy (rule 13.22). */
  isSourceDown = false;
  #serial = 0;
  #askedAt = longAgo;
  #answeredAt = longAgo;
  #failures = 0;
  /** Total time by which this peer's steps were late during the pending lookup. */
  #busyMs = 0;

  /** Time at which the latest lookup was sent. */
  get askedAt(): number {
    return this.#askedAt;
  }

  get isPending(): boolean {
    return this.#serial > this.endedSerial;
  }

  /** Time at which the discovery source last returned a list or "no such name". */
  get answeredAt(): number {
    return this.#answeredAt;
  }

  nextAt(usualMs: number): number {
    const restMs = this.#failures < quickFailuresMax ? 0 : listGapMsMax / 2;
    return this.#askedAt + Math.max(usualMs, restMs);
  }

  /** Returns whether this peer has had no list for long enough to miss a voter (rule 13.5). */
  isListOverdue(now: number): boolean {
    return now - this.#answeredAt > listGapMsMax;
  }

  /**
   * Returns whether the lookups permit a bootstrap. A single failure is tolerated, because an
   * unreliable discovery source would otherwise prevent every bootstrap.
   */
  allowsBootstrap(now: number): boolean {
    const isStale = this.fault !== null && now - this.#answeredAt > freshMs;
    return this.blocker === null && this.listSerial > 0 && !isStale;
  }

  begin(now: number, serial: number): void {
    this.#askedAt = now;
    this.#serial = serial;
  }

  onStep(lateMs: number): void {
    if (this.isPending && lateMs > 0) this.#busyMs = Math.min(this.#busyMs + lateMs, busyMsMax);
  }

  onList(now: number, blocker: string | undefined): void {
    this.#onAnswer(now);
    this.listSerial = this.#serial;
    this.fault = null;
    this.blocker = blocker ? { code: 'not-listed', obstacle: blocker } : null;
  }

  /** @param isEmpty whether the source reported "no such name", which counts as a response */
  onFailure(now: number, detail: string, isEmpty = false): void {
    this.endedSerial = this.#serial;
    this.fault = { code: 'no-list', detail };
    this.#failures++;
    this.isSourceDown = this.#busyMs < busyMsMax;
    this.#busyMs = 0;
    if (!isEmpty) return;
    this.#onAnswer(now);
    this.listSerial = 0;
  }

  /** Forgets the lookup results, but not the lookup in flight. */
  clear(): void {
    this.listSerial = 0;
    this.fault = null;
    this.blocker = null;
    this.#askedAt = longAgo;
    this.#answeredAt = longAgo;
  }

  #onAnswer(now: number): void {
    this.endedSerial = this.#serial;
    this.#answeredAt = now;
    this.#failures = 0;
    this.#busyMs = 0;
    this.isSourceDown = false;
  }
}
