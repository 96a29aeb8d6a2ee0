/**
 * Tells an operator that no quorum of voters votes, and that one votes again. It depends on time
 * alone, and not on how many calls fail meanwhile: a service that retries does not fill its log.
 */

import { Alarm } from '../runtime/alarm.ts';
import type { Runtime } from '../runtime/runtime.ts';

/** A quorum that returns before this causes no line. */
const firstAfterMs = 2_500;

/** From each line to the next one; the last of these repeats. */
const intervalsMs = [60_000, 600_000, 3_600_000] as const;

export interface QuorumEvents {
  /** No quorum votes, for long enough to say so. */
  onMissing(): void;
  /** A quorum votes again, after `onMissing`. */
  onBack(missingForMs: number): void;
}

export class QuorumWatch {
  readonly #runtime: Runtime;
  readonly #events: QuorumEvents;
  readonly #alarm: Alarm;
  /** Since when no quorum votes; `null` while one does. */
  #missingSinceMs: number | null;
  /** How many lines the present absence has caused. */
  #lines = 0;
  #dueAtMs: number;
  /** When the latest line of all was written. */
  #toldAtMs = Number.NEGATIVE_INFINITY;
  #isClosed = false;

  constructor(runtime: Runtime, events: QuorumEvents) {
    this.#runtime = runtime;
    this.#events = events;
    this.#alarm = new Alarm(runtime, () => this.#onAlarm());
    this.#missingSinceMs = runtime.monotonic();
    this.#dueAtMs = this.#missingSinceMs + firstAfterMs;
    this.#alarm.set(this.#dueAtMs);
  }

  set(isPresent: boolean): void {
    const nowMs = this.#runtime.monotonic();
    const sinceMs = this.#missingSinceMs;
    if (this.#isClosed || isPresent === (sinceMs === null)) return;
    this.#alarm.cancel();
    if (sinceMs !== null) {
      this.#missingSinceMs = null;
      if (this.#lines > 0) this.#events.onBack(nowMs - sinceMs);
      return;
    }
    this.#missingSinceMs = nowMs;
    this.#lines = 0;
    // A quorum that comes and goes causes no more lines than one that is away.
    this.#dueAtMs = Math.max(nowMs + firstAfterMs, this.#toldAtMs + intervalsMs[0]);
    this.#alarm.set(this.#dueAtMs);
  }

  /** Nothing is told from now on. */
  close(): void {
    this.#isClosed = true;
    this.#alarm.cancel();
  }

  #onAlarm(): void {
    const nowMs = this.#runtime.monotonic();
    if (nowMs >= this.#dueAtMs) {
      this.#toldAtMs = nowMs;
      this.#dueAtMs = nowMs + (intervalsMs[this.#lines] ?? intervalsMs[2]);
      this.#lines += 1;
      this.#events.onMissing();
    }
    this.#alarm.set(this.#dueAtMs);
  }
}
