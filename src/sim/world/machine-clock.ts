/**
 * The two clocks of a machine, as functions of true time. The monotonic clock has its own rate, and
 * stops while the machine is suspended. The wall clock can jump.
 */

import type { Stream } from './random.ts';

/** The initial clock skew and clock drift of a machine, relative to virtual time. */
export interface ClockSetting {
  /** Offset of the wall clock, in milliseconds. A positive value puts the clock ahead. */
  readonly offsetMs: number;
  /** Drift of the monotonic clock, in parts per million. A positive value makes it run fast. */
  readonly driftPpm: number;
}

/** Where true time 0 lies: 2026-01-01T00:00Z, in milliseconds since 1970. */
export const wallAtZeroMs = 1_767_225_600_000;

export class MachineClock {
  /** What the monotonic clock showed, in microseconds, at `#sinceUs` of true time. */
  #shownUs: number;
  #sinceUs = 0;
  #driftPpm: number;
  /** The causes of the freezes that have not ended. */
  readonly #freezes = new Set<object>();
  #offsetUs: number;

  constructor({ offsetMs, driftPpm }: ClockSetting, startUs: number) {
    this.#shownUs = startUs;
    this.#driftPpm = driftPpm;
    this.#offsetUs = offsetMs * 1_000;
  }

  /** The monotonic clock in microseconds. The value may have a fraction. */
  monotonicUs(trueUs: number): number {
    if (this.isFrozen) return this.#shownUs;
    const elapsedUs = trueUs - this.#sinceUs;
    return this.#shownUs + elapsedUs + Math.floor((elapsedUs * this.#driftPpm) / 1_000_000);
  }

  /** Milliseconds since 1970. */
  wallMs(trueUs: number): number {
    return wallAtZeroMs + (trueUs + this.#offsetUs) / 1_000;
  }

  /** Whether the monotonic clock is stopped. */
  get isFrozen(): boolean {
    return this.#freezes.size > 0;
  }

  /** The true time at which the monotonic clock will show `monotonicUs`, if nothing changes. */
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

  /** Ends the freeze with this cause, or all freezes. */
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

/** The greatest error of the clocks of a preset, in either direction. */
export interface ClockSpread {
  /** The error of the wall clock, in milliseconds. */
  readonly offsetMs: number;
  /** The error of the monotonic clock's rate, in millionths. */
  readonly driftPpm: number;
}

/** The presets for the clocks at the start of a run. */
export const clockPresets: Readonly<
  Record<'exact' | 'NTP ±50 ms' | 'drift ±500 ppm', ClockSpread>
> = Object.freeze({
  exact: { offsetMs: 0, driftPpm: 0 },
  'NTP ±50 ms': { offsetMs: 50, driftPpm: 20 },
  'drift ±500 ppm': { offsetMs: 0, driftPpm: 500 },
});

/** Two clocks with this drift in opposite directions stay within the 1 % that peers assume. */
export const driftPpmMax = 4_900;

/** Draws a clock setting within a spread. */
export function drawClock({ offsetMs, driftPpm }: ClockSpread, chance: Stream): ClockSetting {
  return {
    offsetMs: chance.between(-offsetMs, offsetMs),
    driftPpm: chance.between(-driftPpm, driftPpm),
  };
}
