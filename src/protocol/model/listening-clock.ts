/**
 * The time in which a peer could receive answers (rule 5.7). A long turn or a pause counts only in
 * part. So one such delay ends no wait, and a peer that is always busy still notices silence.
 */

import { type TimeMs, timeMs } from './ids.ts';

/** A wait for `prepareTimeout` spans at least so many turns. */
const turnsMin = 4;

export class ListeningClock {
  /** How far this clock is behind the monotonic clock. */
  deafMs = 0;
  /** How much of the current turn has counted, although the peer was busy. */
  countedMs = 0;
  readonly #countedMsMax: number;

  constructor(prepareTimeoutMs: number) {
    this.#countedMsMax = Math.ceil(prepareTimeoutMs / turnsMin);
  }

  at(now: TimeMs): TimeMs {
    return timeMs(now - this.deafMs);
  }

  /** The peer was busy or paused for `ms`. */
  passBusy(ms: number): void {
    const countedMs = Math.min(ms, this.#countedMsMax - this.countedMs);
    this.countedMs += countedMs;
    this.deafMs += ms - countedMs;
  }

  endTurn(): void {
    this.countedMs = 0;
  }
}
