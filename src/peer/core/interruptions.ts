/**
 * What ends leases although the network works: a pause of this process, or a wall clock that jumps
 * ahead (rule 6.7). The errors of lost locks name it.
 */

import type { Time } from '../../protocol/model/input.ts';

export interface Interruption {
  /**
   * - `pause`: the process ran late, since it was stopped or its event loop was busy.
   * - `jump`: the wall clock gained on the monotonic one. The clock was set, or the machine was
   *   suspended, which stops the monotonic clock.
   */
  readonly kind: 'pause' | 'jump';
  readonly ms: number;
}

export class Interruptions {
  readonly #leaseMs: number;
  #last: Time;
  #latest: (Interruption & { readonly at: number }) | null = null;

  constructor(leaseMs: number, time: Time) {
    this.#leaseMs = leaseMs;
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
    if (ms < this.#leaseMs / 2) return;
    this.#latest = { kind: jumpMs > pauseMs ? 'jump' : 'pause', ms, at: time.now };
  }

  /**
   * The latest one, if it can be why a lease ends now. It took half of that lease or more. If the
   * lease lasts for longer than the other half, a voter has renewed it since, and then fell silent.
   */
  recent(): Interruption | null {
    const latest = this.#latest;
    return latest !== null && this.#last.now - latest.at <= this.#leaseMs / 2 ? latest : null;
  }
}
