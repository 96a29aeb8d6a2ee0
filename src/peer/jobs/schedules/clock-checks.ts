/**
 * Reads the clocks regularly for all sleeping schedules, with one timer. A schedule cannot rely on
 * a long timer, because timers stop during a suspension, and the wall clock may jump (rule 15.18).
 */

import { Alarm } from '../../runtime/alarm.ts';
import type { Runtime } from '../../runtime/runtime.ts';

export const checkIntervalMs = 10_000;

type Check = (wall: number, monotonic: number) => void;

export class ClockChecks {
  readonly #runtime: Runtime;
  readonly #alarm: Alarm;
  readonly #checks = new Set<Check>();

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
    this.#alarm = new Alarm(runtime, () => this.#checkAll());
  }

  /** @returns a function that removes the check */
  add(check: Check): () => void {
    this.#checks.add(check);
    this.#alarm.set(this.#runtime.monotonic() + checkIntervalMs);
    return () => {
      this.#checks.delete(check);
      if (this.#checks.size === 0) this.#alarm.cancel();
    };
  }

  #checkAll(): void {
    const wall = this.#runtime.wall();
    const monotonic = this.#runtime.monotonic();
    this.#alarm.set(monotonic + checkIntervalMs);
    for (const check of this.#checks) check(wall, monotonic);
  }
}
