/**
 * Provides a single timer for a deadline on the monotonic clock. The timer may fire early or late,
 * so the callback must check the clock and set the alarm again if necessary.
 */

import type { Runtime, Timer } from './runtime.ts';

export class Alarm {
  readonly #runtime: Runtime;
  readonly #onRing: () => void;
  #timer: { readonly at: number; readonly handle: Timer } | undefined;

  constructor(runtime: Runtime, onRing: () => void) {
    this.#runtime = runtime;
    this.#onRing = onRing;
  }

  /**
   * Schedules the callback for `at` or earlier, or cancels it if `at` is `undefined`. An earlier
   * timer is kept, because one spurious wake-up is cheaper than a new timer on every heartbeat.
   */
  set(at: number | undefined): void {
    if (at === undefined) return this.cancel();
    if (this.#timer !== undefined && this.#timer.at <= at) return;
    this.cancel();
    const ms = Math.max(0, Math.ceil(at - this.#runtime.monotonic()));
    const handle = this.#runtime.setTimer(ms, () => {
      this.#timer = undefined;
      this.#onRing();
    });
    this.#timer = { at, handle };
  }

  cancel(): void {
    this.#timer?.handle.cancel();
    this.#timer = undefined;
  }
}

/** Calls `callback` after `ms` on the monotonic clock. Returns a function that cancels the call. */
export function after(runtime: Runtime, ms: number, callback: () => void): () => void {
  const deadline = runtime.monotonic() + ms;
  const alarm = new Alarm(runtime, () => {
    if (runtime.monotonic() >= deadline) callback();
    else alarm.set(deadline);
  });
  alarm.set(deadline);
  return () => alarm.cancel();
}
