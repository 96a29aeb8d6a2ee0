/** Tracks which run, and which simulated process, the calling code belongs to. */

import { AsyncLocalStorage } from 'node:async_hooks';
import type { WatchedAttempt } from '../../peer/runtime/runtime.ts';
import { RealWorldError, type RefusedCall } from '../call-sites/real-world-error.ts';
import type { Application } from './application.ts';
import type { Stream } from './random.ts';
import type { Tcp } from './tcp.ts';

/** Receives the error for every blocked call, because the caller may swallow that error. */
export type ViolationListener = (error: RealWorldError) => void;

/** The clock that simulated code sees. All times are in milliseconds. */
export interface Clock {
  /** Name of the node that reads this clock. Undefined for the scenario's own clock. */
  readonly name?: string;
  /** The initial value of `wall() - monotonic()`. As in Node, wall clock jumps do not change it. */
  readonly timeOrigin: number;
  /** The stream behind `Math.random` and `node:crypto`. The peer uses a different one. */
  readonly programRandom: Stream;
  /** Only a simulated process has an application. */
  readonly application?: Application;
  /** Whether this is the scenario's own clock, rather than that of a process or a request. */
  readonly isScenario?: boolean;
  wall(): number;
  monotonic(): number;
  sleep(ms: number, callback: () => void): { cancel(): void };
}

/** The parts of a running simulation that the guards use. */
export interface Simulation {
  readonly tcp: Tcp;
  hasEnded: boolean;
  /** Runs `action` while virtual time stands still. `what` names it in the error for a timeout. */
  real<T>(what: string, action: () => T | Promise<T>): Promise<T>;
  /** Called for each real immediate that Node itself sets. */
  onImmediate(): void;
  onCreatePeer(options: unknown): void;
  /** Called for each call to the peer of the process that runs `owner`. */
  onPeerUsed(owner: Application): void;
  /** Returns the value that simulated code has assigned to `process.exitCode`, and undoes that. */
  takeExitCode(): number;
}

export interface Run {
  readonly clock?: Clock;
  readonly simulation?: Simulation | undefined;
  /** The scheduled attempt whose work has led to the current code, if it is being watched. */
  readonly attempt?: WatchedAttempt;
  /** Whether the guards are suspended, because Node is reading modules for `load`. */
  readonly isLinking?: boolean;
  readonly onViolation: ViolationListener | undefined;
  /** Receives the errors that would crash a real process. */
  readonly onUncaught: ((error: unknown, node: string | undefined) => void) | undefined;
}

/** The run that the current code belongs to, or `undefined` outside a run. */
const runs: AsyncLocalStorage<Run | undefined> = new AsyncLocalStorage();

/** Runs `body`, and everything that it starts, on `clock`. Outside a run, just calls `body`. */
export function runOn<T>(clock: Clock, body: () => T): T {
  const run = runs.getStore();
  return run === undefined ? body() : runs.run({ ...run, clock }, body);
}

/** Returns the run of the calling code, or `undefined` if the guards do not apply to it. */
export function currentRun(): Run | undefined {
  const run = runs.getStore();
  return run?.isLinking ? undefined : run;
}

/** Returns whether the calling code belongs to a run that has ended. */
export function isLate(): boolean {
  return currentRun()?.simulation?.hasEnded === true;
}

export function currentApplication(): Application | undefined {
  return currentRun()?.clock?.application;
}

/** Runs `body`, and everything that it starts, in `run`, or outside the simulation. */
export function runIn<T>(run: Run | undefined, body: () => T): T {
  return runs.run(run, body);
}

/** Moves the rest of the current callback, and everything that it starts, into `run`. */
export function enterRun(run: Run | undefined): void {
  runs.enterWith(run);
}

/** Calls a callback that has no caller to throw to. An error fails the current run. */
export function callCatching(callback: () => unknown): void {
  try {
    callback();
  } catch (error) {
    const { clock, onUncaught } = currentRun() ?? {};
    if (onUncaught === undefined) throw error;
    // `process.exit()` throws in order to stop its caller.
    if (!clock?.application?.hasExited) onUncaught(error, clock?.name);
  }
}

/** Fails the current run, even if the caller swallows the returned error. */
export function reportEscape(call: RefusedCall): RealWorldError {
  const error = new RealWorldError(call, reportEscape);
  currentRun()?.onViolation?.(error);
  return error;
}
