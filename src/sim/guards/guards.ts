/**
 * Keeps the real world out of a run. Inside `runGuarded`, a call that would make two runs of a seed
 * differ throws, and names its caller. `Date`, `performance.now` and `AbortSignal.timeout` follow
 * the clock of `runOn` instead.
 *
 * The guards replace the real functions, and forward all calls from outside a run. They miss
 * `Intl`, and references that were taken earlier, such as `const { now } = Date`.
 */

import { AsyncLocalStorage } from 'node:async_hooks';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { guardedNames } from './guarded-names.ts';
import { RealWorldError, type RefusedCall } from './real-world-error.ts';

/** Receives every refused call, because the caller may swallow the error. */
export type ViolationListener = (error: RealWorldError) => void;

type Callable = (...args: never[]) => unknown;

/** One property that has been replaced. */
interface Patch {
  readonly owner: object;
  readonly property: string;
  readonly before: PropertyDescriptor;
  readonly guard: Callable;
}

/** The time as simulated code sees it, in milliseconds. */
export interface Clock {
  /** The node that reads this clock. The scenario has no name. */
  readonly name?: string;
  /** `wall() - monotonic()` at the start. As in Node, it ignores later jumps. */
  readonly timeOrigin: number;
  wall(): number;
  monotonic(): number;
  sleep(ms: number, callback: () => void): void;
}

interface Run {
  readonly clock?: Clock;
  readonly onViolation: ViolationListener | undefined;
  readonly onUncaught: ((error: unknown, node: string | undefined) => void) | undefined;
}

/** The run that the running code belongs to; `undefined` outside of a run. */
const runs = new AsyncLocalStorage<Run>();

/** The guard of each function. A function that has two names gets one guard. */
const guards = new WeakMap<Callable, Callable>();

/** The original function of each guard. */
const originals = new WeakMap<Callable, Callable>();

const installations = new Set<symbol>();
let patches: readonly Patch[] = [];

/**
 * Installs the guards, unless they are installed.
 *
 * @returns a function that ends this installation; the last such call removes the guards
 */
export function installGuards(): () => void {
  const installation = Symbol('installation');
  if (installations.size === 0) patches = patchAll();
  installations.add(installation);
  return () => {
    if (installations.delete(installation) && installations.size === 0) unpatchAll();
  };
}

/**
 * Runs `body` with the guards on, also for the promises, microtasks and timers that it starts.
 *
 * @param onViolation defaults to the listener of the enclosing run
 * @param onUncaught receives the errors that would end a real process
 * @throws {Error} if the guards are not installed
 */
export function runGuarded<T>(
  body: () => T,
  onViolation?: ViolationListener,
  onUncaught?: Run['onUncaught'],
): T {
  if (installations.size === 0)
    throw new Error(
      'Cannot start the simulation: the guards that block real timers and I/O are not installed',
    );
  return runs.run({ onViolation: onViolation ?? runs.getStore()?.onViolation, onUncaught }, body);
}

/** Runs `body`, and all that it starts, on `clock`. Outside of a run, it only calls `body`. */
export function runOn<T>(clock: Clock, body: () => T): T {
  const run = runs.getStore();
  return run === undefined ? body() : runs.run({ ...run, clock }, body);
}

function patchAll(): readonly Patch[] {
  const made = guardedNames().flatMap(({ owner, property, ...call }) => {
    const original: unknown = Reflect.get(owner, property);
    return isCallable(original) ? [patch(owner, property, guardOf(original, call))] : [];
  });
  const date = guardDate(Date);
  made.push(patch(globalThis, 'Date', date), patch(Date.prototype, 'constructor', date));
  const now = simulated(performance.now, (clock) => clock.monotonic());
  const timeout = simulated(AbortSignal.timeout, timeoutOn);
  made.push(patch(performance, 'now', now), patch(AbortSignal, 'timeout', timeout));
  made.push(...patchTimeOrigin(), patchNextTick());
  made.push(patch(globalThis, 'queueMicrotask', catching(queueMicrotask)));
  // Named imports of Node's modules are copies. This call updates them.
  syncBuiltinESMExports();
  return made;
}

function unpatchAll(): void {
  for (const { owner, property, before, guard } of patches.toReversed()) {
    // Keep a function that has replaced the guard since, such as the fake of a test.
    const found = Object.getOwnPropertyDescriptor(owner, property);
    if ((found?.get ?? found?.value) === guard) Object.defineProperty(owner, property, before);
  }
  patches = [];
  syncBuiltinESMExports();
}

/** Replaces an own or inherited property of `object` with a guard. */
function patch(object: object, property: string, guard: Callable): Patch {
  const [owner, found] = ownPropertyOf(object, property);
  const original = originals.get(found.value);
  const before = original === undefined ? found : { ...found, value: original };
  const { enumerable = false } = found;
  const writable = true;
  Object.defineProperty(owner, property, {
    value: guard,
    writable,
    enumerable,
    configurable: true,
  });
  return { owner, property, before, guard };
}

/** vitest swaps `nextTick` for each of its reports, so this guard outlives an assignment. */
function patchNextTick(): Patch {
  const made = patch(process, 'nextTick', catching(process.nextTick));
  const get = (): Callable => catching(made.before.value);
  const set = (value: Callable): void => {
    made.before.value = originals.get(value) ?? value;
  };
  Object.defineProperty(process, 'nextTick', { get, set });
  return { ...made, guard: get };
}

/** A fake `performance` may lack the getter. */
function patchTimeOrigin(): readonly Patch[] {
  const property = 'timeOrigin';
  if (!Reflect.has(performance, property)) return [];
  const [owner, before] = ownPropertyOf(performance, property);
  if (before.get === undefined) return [];
  const guard = simulated(before.get, (clock) => clock.timeOrigin);
  Object.defineProperty(owner, property, { get: guard });
  return [{ owner, property, before, guard }];
}

function ownPropertyOf(object: object, property: string): readonly [object, PropertyDescriptor] {
  let owner: object | null = object;
  while (owner !== null) {
    const found = Object.getOwnPropertyDescriptor(owner, property);
    if (found !== undefined) return [owner, found];
    owner = Object.getPrototypeOf(owner);
  }
  throw new Error(
    `Cannot intercept ${property} for the simulation: this runtime does not provide it`,
  );
}

/** Creates a guard that throws in a run, and calls `original` elsewhere. */
function guardOf(original: Callable, call: RefusedCall): Callable {
  return guardWith(original, {
    apply: function apply(target, self, args): unknown {
      const isLog = call.label === 'fs.write' && isCallable(args.at(-1));
      if (isLog && runs.getStore() !== undefined) return writeAtOnce(args);
      refuseInRun(call, apply);
      return Reflect.apply(target, self, args);
    },
    construct: function construct(target, args, newTarget): object {
      refuseInRun(call, construct);
      return Reflect.construct(target, args, unguarded(newTarget, target));
    },
  });
}

/**
 * Creates a guard that reports the error of its callback to the run. Node throws the error of an
 * `EventTarget`'s listener, such as one for `abort`, in a callback of `process.nextTick`.
 */
function catching(original: Callable): Callable {
  return guardWith(original, {
    apply: (target, self, args) => {
      const { clock, onUncaught } = runs.getStore() ?? {};
      if (!onUncaught || !isCallable(args[0])) return Reflect.apply(target, self, args);
      const call = (): void => {
        try {
          Reflect.apply(args[0], undefined, args.slice(1));
        } catch (error) {
          onUncaught(error, clock?.name);
        }
      };
      return Reflect.apply(target, self, [call]);
    },
  });
}

/** pino logs with `fs.write`. This one calls back in the same turn, and not at a real moment. */
function writeAtOnce(args: readonly unknown[]): void {
  const callback = args.at(-1) as Callable;
  for (;;) {
    try {
      const written: unknown = Reflect.apply(fs.writeSync, fs, args.slice(0, -1));
      return process.nextTick(callback, null, written, args[1]);
    } catch (error) {
      const isFull = (error as NodeJS.ErrnoException).code === 'EAGAIN';
      if (!isFull) return process.nextTick(callback, error);
      // Wait for the reader of the pipe. pino would retry with a real timer.
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1);
    }
  }
}

/** Creates a guard that calls `read` in a run. Without a result, it calls `original`. */
function simulated(original: Callable, read: (clock: Clock, arg: unknown) => unknown): Callable {
  return guardWith(original, {
    apply: (target, self, args) => {
      const clock = runs.getStore()?.clock;
      return (clock && read(clock, args[0])) ?? Reflect.apply(target, self, args);
    },
  });
}

/** Leaves an invalid time to Node, which throws its own error. */
function timeoutOn(clock: Clock, ms: unknown): AbortSignal | undefined {
  if (typeof ms !== 'number' || ms !== ms >>> 0) return undefined;
  const controller = new AbortController();
  // A timer of Node takes at least 1 ms.
  clock.sleep(Math.max(1, ms), () => {
    controller.abort(new DOMException('The operation was aborted due to timeout', 'TimeoutError'));
  });
  return controller.signal;
}

/**
 * Creates a `Date` that reads the simulated time in a run. The original `Date` keeps its real
 * `now`, because test runners save it to print the time.
 */
function guardDate(original: DateConstructor): Callable {
  return guardWith(original, {
    get: (target, property) => {
      const value: unknown = Reflect.get(target, property);
      if (property !== 'now' || !isCallable(value)) return value;
      return simulated(value, (clock) => Math.floor(clock.wall()));
    },
    apply: () => String(new original(runs.getStore()?.clock?.wall() ?? original.now())),
    construct: (target, args, newTarget) => {
      const clock = args.length === 0 ? runs.getStore()?.clock : undefined;
      return Reflect.construct(target, clock ? [clock.wall()] : args, unguarded(newTarget, target));
    },
  });
}

function guardWith(original: Callable, handler: ProxyHandler<Callable>): Callable {
  const known = guards.get(original);
  if (known !== undefined) return known;
  const guard = new Proxy(original, handler);
  guards.set(original, guard);
  originals.set(guard, original);
  // A fake may restore a guard after its removal. That guard needs no second guard.
  guards.set(guard, guard);
  return guard;
}

/** `new` on a guard constructs the original class. A subclass stays unchanged. */
function unguarded<T>(newTarget: T, target: Callable): T | Callable {
  return newTarget === guards.get(target) ? target : newTarget;
}

/** @param below the function that the caller has called; the stack begins at its caller */
function refuseInRun(call: RefusedCall, below: Callable): void {
  const run = runs.getStore();
  if (run === undefined) return;
  const error = new RealWorldError(call, below);
  run.onViolation?.(error);
  throw error;
}

function isCallable(value: unknown): value is Callable {
  return typeof value === 'function';
}
