/**
 * Keeps a simulated process's listeners inside its run. Node calls a listener in the async context
 * of the code that emits the event, so a test that aborts its own signal would otherwise run the
 * service on real timers and sockets.
 */

import { EventEmitter } from 'node:events';
import {
  type Callable,
  guardWith,
  isCallable,
  originals,
  type Patch,
  patch,
} from '../node-apis/patch.ts';
import { currentRun, isLate, type Run } from '../world/run-context.ts';
import { resumeIn } from './late-code.ts';

/**
 * Emitters that a process has created. Their listeners are left alone, because a package may create
 * an object such as an HTTP agent on first use, and a later test may use that object for real.
 */
const ownEmitters = new WeakSet<object>();

/** `rawListeners()` returns these wrappers, so a process may add one again. */
const boundListeners = new WeakSet<Callable>();

/** The function that stands in for a listener, with the last run that added that listener. */
type StandIn = Callable & { run: Run };

/** For each event target, the stand-in for each listener. */
const standIns = new WeakMap<object, WeakMap<object, StandIn>>();

export function patchListeners(): Patch[] {
  const init = guardWith(Reflect.get(EventEmitter, 'init'), {
    apply: (target, emitter, args) => {
      if (processRun()) ownEmitters.add(emitter);
      return Reflect.apply(target, emitter, args);
    },
  });
  // `once` and `prependOnceListener` call these methods.
  const methods = ['on', 'addListener', 'prependListener'] as const;
  const { prototype } = EventEmitter;
  const { addEventListener, removeEventListener } = AbortSignal.prototype;
  return [
    patch(EventEmitter, 'init', init),
    ...methods.map((method) => patch(prototype, method, guardOn(prototype[method]))),
    patch(AbortSignal.prototype, 'addEventListener', guardAdd(addEventListener)),
    patch(AbortSignal.prototype, 'removeEventListener', guardRemove(removeEventListener)),
  ];
}

/** Returns the run of a process or a request. The scenario's listeners belong to the test. */
function processRun(): Run | undefined {
  const run = currentRun();
  return run?.clock && !run.clock.isScenario ? run : undefined;
}

function callIn(run: Run, call: () => unknown): unknown {
  // A scenario may use the test's connections after its run, but a process's listener may not.
  const isOutside = currentRun() === undefined || (isLate() && run.simulation?.hasEnded);
  return isOutside ? resumeIn(run, call) : call();
}

/** Does not use `guardWith`, because `process.on` is the same function with a different guard. */
function guardOn(original: Callable): Callable {
  return new Proxy(original, {
    apply: (target, emitter, args) => {
      const [event, listener] = args;
      const run = ownEmitters.has(emitter) ? undefined : processRun();
      const isBound = run !== undefined && isCallable(listener) && !boundListeners.has(listener);
      return Reflect.apply(target, emitter, isBound ? [event, bindListener(run, listener)] : args);
    },
  });
}

/** Node finds a wrapped listener through the wrapper's `listener` property, as with `once`. */
function bindListener(run: Run, listener: Callable): Callable {
  const added: Callable = Reflect.get(listener, 'listener') ?? listener;
  function bound(this: unknown, ...args: unknown[]): unknown {
    // The wrapper that `once` has created removes itself when it is called.
    bound.listener = listener;
    try {
      return callIn(run, () => Reflect.apply(listener, this, args));
    } finally {
      bound.listener = added;
    }
  }
  bound.listener = added;
  boundListeners.add(bound);
  return bound;
}

function guardAdd(original: Callable): Callable {
  return guardWith(original, {
    apply: (add, target, args) => {
      const run = processRun();
      const [type, listener, ...options] = args;
      if (run === undefined || Object(listener) !== listener || Object(target) !== target)
        return Reflect.apply(add, target, args);
      keepRemoveGuard(target);
      return Reflect.apply(add, target, [type, standInFor(run, target, listener), ...options]);
    },
  });
}

/** Returns the same function for a repeated call, so that the target ignores the duplicate. */
function standInFor(run: Run, target: object, listener: object): Callable {
  const known = standIns.get(target) ?? new WeakMap<object, StandIn>();
  const call = (event: unknown): unknown =>
    isCallable(listener)
      ? Reflect.apply(listener, target, [event])
      : Object(listener).handleEvent?.(event);
  const standIn: StandIn = Object.assign(
    known.get(listener) ?? ((event: unknown) => callIn(standIn.run, () => call(event))),
    { run },
  );
  standIns.set(target, known.set(listener, standIn));
  return standIn;
}

/** Only the guard can find a stand-in, and the test may remove the listener after the run. */
function keepRemoveGuard(target: object): void {
  const value: Callable = Reflect.get(target, 'removeEventListener');
  const descriptor = { value, writable: true, configurable: true };
  if (originals.has(value)) Reflect.defineProperty(target, 'removeEventListener', descriptor);
}

function guardRemove(original: Callable): Callable {
  return guardWith(original, {
    apply: (remove, target, args) => {
      const [type, listener, ...options] = args;
      const standIn = standIns.get(target)?.get(listener);
      if (standIn) Reflect.apply(remove, target, [type, standIn, ...options]);
      return Reflect.apply(remove, target, args);
    },
  });
}
