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

/** Saved on import, because a test may mock the constructor, as when it sets a time zone. */
const formatterPrototype: Partial<Intl.DateTimeFormat> | undefined = Intl.DateTimeFormat.prototype;

export function patchClocks(): Patch[] {
  const date = guardDate(Date);
  const now = simulated(performance.now, (clock) => clock.monotonic());
  const timeout = simulated(AbortSignal.timeout, timeoutOn);
  return [
    patch(globalThis, 'Date', date),
    patch(Date.prototype, 'constructor', date),
    patch(performance, 'now', now),
    patch(AbortSignal, 'timeout', timeout),
    ...patchGetter(performance, 'timeOrigin', (get) => simulated(get, (clock) => clock.timeOrigin)),
    ...patchTemporalNow(),
    ...patchDateTimeFormat(),
  ];
}

/** Guards a getter, unless `object` is a fake without it. */
function patchGetter(
  object: object,
  property: string,
  guardOf: (get: Callable) => Callable,
): Patch[] {
  if (!Reflect.has(object, property)) return [];
  const [owner, before] = ownPropertyOf(object, property);
  if (before.get === undefined) return [];
  const guard = guardOf(before.get);
  Object.defineProperty(owner, property, { get: guard });
  return [{ owner, property, before, guard, accessor: { get: guard } }];
}

/** How each method of `Temporal.Now` derives its result from the time in a zone. */
const temporalReadings: Record<string, (now: Temporal.ZonedDateTime) => object> = {
  instant: (now) => now.toInstant(),
  plainDateISO: (now) => now.toPlainDate(),
  plainDateTimeISO: (now) => now.toPlainDateTime(),
  plainTimeISO: (now) => now.toPlainTime(),
  zonedDateTimeISO: (now) => now,
};

function patchTemporalNow(): Patch[] {
  // Some builds of Node have no Temporal, and a test's mock may be partial or frozen.
  const { Instant, Now }: Partial<typeof Temporal> = globalThis.Temporal ?? {};
  if (Instant?.fromEpochMilliseconds === undefined || Now === undefined) return [];
  return Object.entries(temporalReadings).flatMap(([method, read]) => {
    const original: unknown = Reflect.has(Now, method) && Reflect.get(Now, method);
    if (!isCallable(original) || !ownPropertyOf(Now, method)[1].configurable) return [];
    // A guard is reused in later tests, so it must not take the zone from this test's `Now`.
    const guard = simulated(original, (clock, given = Temporal.Now.timeZoneId?.() ?? 'UTC') => {
      const zone = method === 'instant' ? 'UTC' : (given as Temporal.TimeZoneLike);
      return read(Instant.fromEpochMilliseconds(Math.floor(clock.wall())).toZonedDateTimeISO(zone));
    });
    return patch(Now, method, guard);
  });
}

/** Without an argument, a formatter reads the clock. Its `format` getter returns a function. */
function patchDateTimeFormat(): Patch[] {
  if (formatterPrototype?.formatToParts === undefined) return [];
  const withNow = (format: Callable): Callable =>
    guardWith(format, {
      apply: (target, self, [date = currentRun()?.clock?.wall()]) =>
        Reflect.apply(target, self, [date]),
    });
  const guardGetter = (get: Callable): Callable =>
    guardWith(get, { apply: (target, self) => withNow(target.call(self) as Callable) });
  return [
    patch(formatterPrototype, 'formatToParts', withNow(formatterPrototype.formatToParts)),
    ...patchGetter(formatterPrototype, 'format', guardGetter),
  ];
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
