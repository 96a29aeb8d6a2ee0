/**
 * Decides when to log that the quorum is missing or has returned. Only time counts, not the number
 * of failed calls, so a service that retries does not fill its log.
 */

import { Alarm } from '../runtime/alarm.ts';
import type { Runtime } from '../runtime/runtime.ts';

/** A quorum that returns before this causes no line. */
const firstAfterMs = 2_500;

/** From each line to the next one; the last of these repeats. */
const intervalsMs = [60_000, 600_000, 3_600_000] as const;

export interface QuorumEvents {
  /** The quorum has been missing for long enough to log it. */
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
    // A flapping quorum causes no more lines than a missing quorum.
    this.#dueAtMs = Math.max(nowMs + firstAfterMs, this.#toldAtMs + intervalsMs[0]);
    this.#alarm.set(this.#dueAtMs);
  }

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
    if (!this.#isClosed) this.#alarm.set(this.#dueAtMs);
  }
}
