/** Tracks which run, and which simulated process, the calling code belongs to. */

import { AsyncLocalStorage } from 'node:async_hooks';
import type { RealWorldError } from './real-world-error.ts';

/** Receives the error for every blocked call, because the caller may swallow that error. */
export type ViolationListener = (error: RealWorldError) => void;

/** The clock that simulated code sees. All times are in milliseconds. */
export interface Clock {
  /** Name of the node that reads this clock. Undefined for the scenario's own clock. */
  readonly name?: string;
  /** The initial value of `wall() - monotonic()`. As in Node, wall clock jumps do not change it. */
  readonly timeOrigin: number;
  wall(): number;
  monotonic(): number;
  sleep(ms: number, callback: () => void): void;
}

export interface Run {
  readonly clock?: Clock;
  readonly onViolation: ViolationListener | undefined;
  readonly onUncaught: ((error: unknown, node: string | undefined) => void) | undefined;
}

/** The run that the current code belongs to, or `undefined` outside a run. */
export const runs: AsyncLocalStorage<Run | undefined> = new AsyncLocalStorage();

/** Runs `body`, and everything that it starts, on `clock`. Outside a run, just calls `body`. */
export function runOn<T>(clock: Clock, body: () => T): T {
  const run = runs.getStore();
  return run === undefined ? body() : runs.run({ ...run, clock }, body);
}
