/**
 * Measures listening time (rule 5.7): the time during which this peer was able to receive replies.
 * A long event loop turn or a pause counts only in part, so a single stall causes no timeout, but a
 * constantly busy peer still detects an unresponsive one.
 */

import { type TimeMs, timeMs } from './ids.ts';

/** Minimum number of event loop turns that a wait for `prepareTimeout` spans. */
const turnsMin = 4;

export class ListeningClock {
  /** How far this clock is behind the monotonic clock. */
  busyLagMs = 0;
  /** Busy time in the current turn that has been counted as listening time. */
  #countedMs = 0;
  readonly #countedMsMax: number;

  constructor(prepareTimeoutMs: number) {
    this.#countedMsMax = Math.ceil(prepareTimeoutMs / turnsMin);
  }

  at(now: TimeMs): TimeMs {
    return timeMs(now - this.busyLagMs);
  }

  /** Records that the peer was busy or paused for `ms` milliseconds. */
  addBusyTime(ms: number): void {
    const countedMs = Math.min(ms, this.#countedMsMax - this.#countedMs);
    this.#countedMs += countedMs;
    this.busyLagMs += ms - countedMs;
  }

  endTurn(): void {
    this.#countedMs = 0;
  }
}
