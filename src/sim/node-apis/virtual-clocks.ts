/** Makes the global clocks read the simulated time in a run, and the real time otherwise. */

import { type Clock, currentRun } from '../world/run-context.ts';
import {
  type Callable,
  guardWith,
  isCallable,
  ownPropertyOf,
  type Patch,
  patch,
  unguarded,
} from './patch.ts';

export function patchClocks(): Patch[] {
  const date = guardDate(Date);
  const now = simulated(performance.now, (clock) => clock.monotonic());
  const timeout = simulated(AbortSignal.timeout, timeoutOn);
  return [
    patch(globalThis, 'Date', date),
    patch(Date.prototype, 'constructor', date),
    patch(performance, 'now', now),
    patch(AbortSignal, 'timeout', timeout),
    ...patchTimeOrigin(),
  ];
}

/** Guards `performance.timeOrigin`, unless `performance` is a fake without that getter. */
function patchTimeOrigin(): readonly Patch[] {
  const property = 'timeOrigin';
  if (!Reflect.has(performance, property)) return [];
  const [owner, before] = ownPropertyOf(performance, property);
  if (before.get === undefined) return [];
  const guard = simulated(before.get, (clock) => clock.timeOrigin);
  Object.defineProperty(owner, property, { get: guard });
  return [{ owner, property, before, guard, accessor: { get: guard } }];
}

/**
 * Creates a guard that returns the result of `read` on the current simulated clock. It calls
 * `original` instead if there is no such clock, or if `read` returns `undefined`.
 */
function simulated(original: Callable, read: (clock: Clock, arg: unknown) => unknown): Callable {
  return guardWith(original, {
    apply: (target, self, args) => {
      const clock = currentRun()?.clock;
      return (clock && read(clock, args[0])) ?? Reflect.apply(target, self, args);
    },
  });
}

/** Simulates `AbortSignal.timeout`. Returns `undefined` for an invalid delay, so Node throws. */
function timeoutOn(clock: Clock, ms: unknown): AbortSignal | undefined {
  if (typeof ms !== 'number' || ms !== ms >>> 0) return undefined;
  const controller = new AbortController();
  // Node's timers take at least 1 ms.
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
    apply: () => String(new original(currentRun()?.clock?.wall() ?? original.now())),
    construct: (target, args, newTarget) => {
      const clock = args.length === 0 ? currentRun()?.clock : undefined;
      return Reflect.construct(target, clock ? [clock.wall()] : args, unguarded(newTarget, target));
    },
  });
}
