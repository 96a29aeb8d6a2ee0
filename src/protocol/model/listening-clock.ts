/**
 * The clock that skips this peer's stalls. It shows the listening time of rule 5.7, in which the
 * peer could receive answers. A long turn or a pause counts only in part. So one such delay ends no
 * wait, and a peer that is always busy still notices silence.
 */

import { type TimeMs, timeMs } from './ids.ts';

/** A wait for `prepareTimeout` spans at least so many turns. */
const turnsMin = 4;

export class ListeningClock {
  /** How far this clock is behind the monotonic clock. */
  busyLagMs = 0;
  /** How much of the current turn has counted, although the peer was busy. */
  countedMs = 0;
  readonly #countedMsMax: number;

  constructor(prepareTimeoutMs: number) {
    this.#countedMsMax = Math.ceil(prepareTimeoutMs / turnsMin);
  }

  at(now: TimeMs): TimeMs {
    return timeMs(now - this.busyLagMs);
  }

  /** The peer was busy or paused for `ms`. */
  passBusy(ms: number): void {
    const countedMs = Math.min(ms, this.#countedMsMax - this.countedMs);
    this.countedMs += countedMs;
    this.busyLagMs += ms - countedMs;
  }

  endTurn(): void {
    this.countedMs = 0;
  }
}
