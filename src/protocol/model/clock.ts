/**
 * Hybrid logical clock (Kulkarni et al., "Logical Physical Clocks", 2014, section 3), packed into
 * one safe integer so that a stamp can serve as a fencing token anywhere:
 *
 *     41 bits milliseconds since 2024-01-01T00:00Z (until 2093) · 12 bits counter
 *
 * The counter overflows into the milliseconds: only the order matters.
 */

import { type LeaseTimeMs, type Stamp, stamp, type TimeMs, type WallMs } from './ids.ts';
import type { Time } from './input.ts';

/** One moment on each clock of a node. */
export interface Now extends Time {
  /** The lease clock (rule 6.7). */
  readonly lease: LeaseTimeMs;
  /** `now`, less most of the time in which this peer was busy or paused (rule 5.7). */
  readonly listened: TimeMs;
}

const epochMs = 1_704_067_200_000;
const countsPerMs = 4_096;

/** The length of a run of stamps. Each voter takes tickets from its own slot of a run. */
export const ticketSlots = 32;

/**
 * Tickets use slots only while the clock is less than this ahead of the wall clock (rule 5.1). This
 * exceeds the lead of a mark in a state file, and is about the time for all peers to restart.
 */
export const ticketLeadMsMax = 2_000;

export interface TicketPlace {
  /** This peer's stamp in each run: 0 to `ticketSlots` - 1. */
  readonly slot: number;
  /** How far the skipped stamps may move the clock ahead of the wall clock. */
  readonly leadMsMax: number;
}

/** Smaller than every stamp that a clock gives. */
export const noStamp: Stamp = stamp(0);

/** The first stamp of the millisecond `wall`; `noStamp` before 2024. */
export function stampAt(wall: WallMs): Stamp {
  return stamp(Math.max(0, wall - epochMs) * countsPerMs);
}

/** By how many milliseconds `clock` is ahead of `wall`; negative when behind. */
export function aheadMs(clock: Stamp, wall: WallMs): number {
  return Math.floor(clock / countsPerMs) + epochMs - wall;
}

export function greater(a: Stamp, b: Stamp): Stamp {
  return a > b ? a : b;
}

export function nextStamp(after: Stamp): Stamp {
  return stamp(after + 1);
}

export function stampsOn(from: Stamp, count: number): Stamp {
  return stamp(from + count);
}

export function stampAfter(clock: Stamp, ms: number): Stamp {
  return stamp(clock + ms * countsPerMs);
}

/** Never decreases, and passes every stamp that it has seen. */
export class HybridClock {
  #last: Stamp;

  constructor(last: Stamp) {
    this.#last = last;
  }

  /** The greatest stamp given or seen. */
  get last(): Stamp {
    return this.#last;
  }

  /** A new stamp: greater than all before, and not behind the wall clock. */
  tick(wall: WallMs): Stamp {
    this.#last = greater(stamp(this.#last + 1), stampAt(wall));
    return this.#last;
  }

  /**
   * Like `tick`, but takes this peer's slot in a new run, so peers get different tickets. Far ahead
   * of the wall clock, it only ticks: over 128 runs per millisecond would grow the lead forever.
   */
  takeTicket(wall: WallMs, { slot, leadMsMax }: TicketPlace): Stamp {
    const least = stampAt(wall);
    if (this.#last >= stampAfter(least, leadMsMax)) return this.tick(wall);
    const nextRun = stamp(this.#last - (this.#last % ticketSlots) + ticketSlots);
    this.#last = stamp(greater(nextRun, least) + slot);
    return this.#last;
  }

  /** Continues from a snapshot. Only the next tick catches up with the wall clock. */
  restore(last: Stamp): void {
    this.#last = last;
  }

  merge(seen: Stamp): void {
    this.#last = greater(this.#last, seen);
  }
}
