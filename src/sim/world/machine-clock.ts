/**
 * Simulates a machine's two clocks as functions of true time. The monotonic clock has its own rate,
 * and stops while the machine is suspended. The wall clock can jump.
 */

import type { Stream } from './random.ts';

/** The initial clock skew and clock drift of a machine, relative to virtual time. */
export interface ClockSetting {
  /** Offset of the wall clock, in milliseconds. A positive value puts the clock ahead. */
  readonly offsetMs: number;
  /** Drift of the monotonic clock, in parts per million. A positive value makes it run fast. */
  readonly driftPpm: number;
}

/** The default wall time at true time 0: 2026-01-01T00:00Z, in milliseconds since 1970. */
export const wallAtZeroMs = 1_767_225_600_000;

export class MachineClock {
  /** The monotonic clock's value at true time `#sinceUs`, in microseconds. */
  #shownUs: number;
  #sinceUs = 0;
  #driftPpm: number;
  /** The causes of the active freezes. */
  readonly #freezes = new Set<object>();
  #offsetUs: number;
  readonly #zeroMs: number;

  constructor(
    { offsetMs, driftPpm }: ClockSetting,
    startUs: number,
    zeroMs: number = wallAtZeroMs,
  ) {
    this.#zeroMs = zeroMs;
    this.#shownUs = startUs;
    this.#driftPpm = driftPpm;
    this.#offsetUs = offsetMs * 1_000;
  }

  /** Returns the monotonic time in microseconds. The value may be fractional. */
  monotonicUs(trueUs: number): number {
    if (this.isFrozen) return this.#shownUs;
    const elapsedUs = trueUs - this.#sinceUs;
    return this.#shownUs + elapsedUs + Math.floor((elapsedUs * this.#driftPpm) / 1_000_000);
  }

  /** Returns the wall time, in milliseconds since the Unix epoch. */
  wallMs(trueUs: number): number {
    return this.#zeroMs + (trueUs + this.#offsetUs) / 1_000;
  }

  /** Whether the monotonic clock is stopped. */
  get isFrozen(): boolean {
    return this.#freezes.size > 0;
  }

  /**
   * Returns the true time at which the monotonic clock will reach `monotonicUs`, if its rate does
   * not change.
   */
  trueUsOf(monotonicUs: number, trueUs: number): number {
    const leftUs = monotonicUs - this.monotonicUs(trueUs);
    const stretched = (leftUs * 1_000_000) / (1_000_000 + this.#driftPpm);
    return trueUs + Math.max(0, Math.ceil(stretched));
  }

  jump(ms: number): void {
    this.#offsetUs += ms * 1_000;
  }

  setDrift(driftPpm: number, trueUs: number): void {
    this.#rebase(trueUs);
    this.#driftPpm = driftPpm;
  }

  /** Stops the monotonic clock. The wall clock continues to run. */
  freeze(trueUs: number, cause: object = this): void {
    this.#rebase(trueUs);
    this.#freezes.add(cause);
  }

  /** Ends the freeze with this cause, or all freezes if `cause` is omitted. */
  thaw(trueUs: number, cause?: object): void {
    this.#rebase(trueUs);
    if (cause === undefined) this.#freezes.clear();
    else this.#freezes.delete(cause);
  }

  #rebase(trueUs: number): void {
    this.#shownUs = this.monotonicUs(trueUs);
    this.#sinceUs = trueUs;
  }
}

/** The maximum clock errors, in either direction. */
export interface ClockSpread {
  /** Maximum wall clock offset, in milliseconds. */
  readonly offsetMs: number;
  /** Maximum monotonic clock drift, in parts per million. */
  readonly driftPpm: number;
}

/** The errors of clocks that NTP keeps in sync. */
export const ntpSpread: ClockSpread = { offsetMs: 50, driftPpm: 20 };

/**
 * Maximum drift of one clock. If one clock is fast and another is slow by this amount, their rates
 * still differ by less than the 1% that peers assume.
 */
export const driftPpmMax = 4_900;

/** Returns a random clock setting within the given spread. */
export function drawClock({ offsetMs, driftPpm }: ClockSpread, random: Stream): ClockSetting {
  return {
    offsetMs: random.between(-offsetMs, offsetMs),
    driftPpm: random.between(-driftPpm, driftPpm),
  };
}
