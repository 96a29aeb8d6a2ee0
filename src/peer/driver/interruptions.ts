/**
 * Detects pauses of this process and forward jumps of the wall clock. Both end leases although the
 * network works (rule 6.7). The error of a lost lock names the interruption.
 */

import type { Time } from '../../protocol/model/input.ts';
import type { Journal } from '../events/journal.ts';

export interface Interruption {
  /**
   * - `pause`: the process ran late, since it was stopped or its event loop was busy.
   * - `jump`: the wall clock gained on the monotonic one. The clock was set, or the machine was
   *   suspended, which stops the monotonic clock.
   */
  readonly kind: 'pause' | 'jump';
  readonly ms: number;
}

/** The journal records a pause of this length, even if the pause ends no lease. */
const stallMs = 1_000;

export class Interruptions {
  readonly #mesh: { readonly options: { readonly leaseMs: number } };
  readonly #journal: Journal;
  #last: Time;
  #latest: (Interruption & { readonly at: number }) | null = null;

  constructor(
    mesh: { readonly options: { readonly leaseMs: number } },
    time: Time,
    journal: Journal,
  ) {
    this.#journal = journal;
    this.#mesh = mesh;
    this.#last = time;
  }

  /**
   * Compares the clocks with their last reading, and with `expectedAt`, when the process should
   * have run. Only an interruption of half a lease or more counts.
   */
  note(time: Time, expectedAt: number): void {
    const elapsedMs = time.now - this.#last.now;
    const jumpMs = time.wall - this.#last.wall - elapsedMs;
    const pauseMs = time.now - Math.max(expectedAt, this.#last.now);
    this.#last = time;
    const ms = Math.max(jumpMs, pauseMs);
    const notedMs = Math.min(stallMs, this.#mesh.options.leaseMs / 2);
    if (ms < Math.min(notedMs, this.#journal.pauses.checkEveryMs)) return;
    if (pauseMs >= notedMs) this.#journal.noteStall(pauseMs);
    // A pause may have begun right after the last step.
    this.#journal.pauses.add(time.now, jumpMs > pauseMs ? jumpMs : elapsedMs);
    if (ms < this.#mesh.options.leaseMs / 2) return;
    this.#latest = { kind: jumpMs > pauseMs ? 'jump' : 'pause', ms, at: time.now };
  }

  /**
   * The latest interruption, if it can explain a lease that expires now. It took half a lease or
   * more. If over half a lease has passed since, a voter has renewed the lease in between.
   */
  recent(): Interruption | null {
    const latest = this.#latest;
    return latest !== null && this.#last.now - latest.at <= this.#mesh.options.leaseMs / 2
      ? latest
      : null;
  }
}
