/**
 * Detects process pauses and forward jumps of the wall clock. Either can expire leases even though
 * the network is working (rule 6.7), so the error for a lost lock reports the interruption.
 */

import type { Time } from '../../protocol/model/input.ts';
import type { Journal } from '../events/journal.ts';

export interface Interruption {
  /**
   * - `pause`: the process ran late, because it was stopped or its event loop was busy.
   * - `jump`: the wall clock advanced more than the monotonic clock. Either the clock was set, or
   *   the machine was suspended, which stops the monotonic clock.
   */
  readonly kind: 'pause' | 'jump';
  readonly ms: number;
}

/** The journal records a detected pause of at least this length, even if no lease expires. */
const stallMs = 1_000;

export class Interruptions {
  readonly #mesh: { readonly options: { readonly leaseMs: number } };
  readonly #journal: Journal;
  #lastReading: Time;
  #latestInterruption: (Interruption & { readonly at: number }) | null = null;

  constructor(
    mesh: { readonly options: { readonly leaseMs: number } },
    time: Time,
    journal: Journal,
  ) {
    this.#journal = journal;
    this.#mesh = mesh;
    this.#lastReading = time;
  }

  /**
   * Compares the clocks with their last reading, and with `expectedAt`, the time at which the
   * process should have run. `recent` reports only interruptions of at least half a lease.
   */
  note(time: Time, expectedAt: number): void {
    const elapsedMs = time.now - this.#lastReading.now;
    const jumpMs = time.wall - this.#lastReading.wall - elapsedMs;
    const pauseMs = time.now - Math.max(expectedAt, this.#lastReading.now);
    this.#lastReading = time;
    const ms = Math.max(jumpMs, pauseMs);
    const notedMs = Math.min(stallMs, this.#mesh.options.leaseMs / 2);
    if (pauseMs >= notedMs) this.#journal.noteStall(pauseMs);
    if (ms < this.#mesh.options.leaseMs / 2) return;
    this.#latestInterruption = { kind: jumpMs > pauseMs ? 'jump' : 'pause', ms, at: time.now };
  }

  /**
   * Returns the latest interruption if it ended at most half a lease ago. An earlier interruption
   * cannot explain a lease that expires now, because a voter has renewed the lease since then.
   */
  recent(): Interruption | null {
    const latest = this.#latestInterruption;
    return latest !== null && this.#lastReading.now - latest.at <= this.#mesh.options.leaseMs / 2
      ? latest
      : null;
  }
}
