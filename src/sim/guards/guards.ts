/**
 * Keeps the real world out of a run. Inside `runGuarded`, a call that would make two runs of a seed
 * differ throws, and names its caller.
 *
 * The guards replace the real functions, and forward all calls from outside a run. They miss
 * `Intl`, and references that were taken earlier, such as `const { now } = Date`.
 */

import { AsyncLocalStorage } from 'node:async_hooks';
import { syncBuiltinESMExports } from 'node:module';
import { dateNames, guardedNames } from './guarded-names.ts';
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

interface Run {
  readonly onViolation: ViolationListener | undefined;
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
 * @throws {Error} if the guards are not installed
 */
export function runGuarded<T>(body: () => T, onViolation?: ViolationListener): T {
  if (installations.size === 0) throw new Error('Cannot run guarded: no guards are installed');
  return runs.run({ onViolation: onViolation ?? runs.getStore()?.onViolation }, body);
}

function patchAll(): readonly Patch[] {
  const made = guardedNames().flatMap(({ owner, property, ...call }) => {
    const original: unknown = Reflect.get(owner, property);
    return isCallable(original) ? [patch(owner, property, guardOf(original, call))] : [];
  });
  const date = guardDate(Date);
  made.push(patch(globalThis, 'Date', date), patch(Date.prototype, 'constructor', date));
  // Named imports of Node's modules are copies. This call updates them.
  syncBuiltinESMExports();
  return made;
}

function unpatchAll(): void {
  for (const { owner, property, before, guard } of patches.toReversed()) {
    // Keep a function that has replaced the guard since, such as the fake of a test.
    const isOurs = Object.getOwnPropertyDescriptor(owner, property)?.value === guard;
    if (isOurs) Object.defineProperty(owner, property, before);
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

function ownPropertyOf(object: object, property: string): readonly [object, PropertyDescriptor] {
  let owner: object | null = object;
  while (owner !== null) {
    const found = Object.getOwnPropertyDescriptor(owner, property);
    if (found !== undefined) return [owner, found];
    owner = Object.getPrototypeOf(owner);
  }
  throw new Error(`Cannot guard ${property}: there is no such property`);
}

/** Creates a guard that throws in a run, and calls `original` elsewhere. */
function guardOf(original: Callable, call: RefusedCall): Callable {
  return guardWith(original, {
    apply: function apply(target, self, args): unknown {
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
 * Creates a `Date` that refuses to read the current time in a run. The original `Date` keeps its
 * real `now`, because test runners save it to print the time.
 */
function guardDate(original: DateConstructor): Callable {
  return guardWith(original, {
    get: (target, property) => {
      const value: unknown = Reflect.get(target, property);
      if (property !== 'now' || !isCallable(value)) return value;
      return guards.get(value) ?? guardOf(value, dateNames.now);
    },
    apply: function apply(target, self, args): unknown {
      refuseInRun(dateNames.call, apply);
      return Reflect.apply(target, self, args);
    },
    construct: function construct(target, args, newTarget): object {
      if (args.length === 0) refuseInRun(dateNames.new, construct);
      return Reflect.construct(target, args, unguarded(newTarget, target));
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
