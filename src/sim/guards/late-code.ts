/**
 * Guards simulated code that wakes up after the guards were removed, for example because it awaited
 * a promise from outside its run. The guards return for just those callbacks, so their next timer
 * or request waits forever on the stopped clock. Other code keeps its own globals, including fakes.
 */

import { AsyncResource, createHook, executionAsyncResource } from 'node:async_hooks';
import { syncBuiltinESMExports } from 'node:module';
import { isInPlace, type Patch, unpatch } from '../node-apis/patch.ts';
import {
  currentApplication,
  currentRun,
  isLate,
  type Run,
  runIn,
  type Simulation,
} from '../world/run-context.ts';
import { detectEscapes } from './escapes.ts';

/** The patches of the last installation. Empty while the guards are installed. */
let removed: readonly Patch[] = [];
let undo: (() => void) | undefined;
/** The async id of the late callback that is running. */
let runningId: number | undefined;
const noAsyncId = -1;

/** The creators of `AsyncResource`s, whose `before` hook still runs in the caller's context. */
const simulationOf = new WeakMap<object, Simulation>();

const hook = createHook({
  // Node reports only the callbacks of promises that were created under an `init` hook.
  init(_id, type, ...[, resource]: [number, object]) {
    if (type === 'PROMISE' || !(resource instanceof AsyncResource)) return;
    const simulation = currentRun()?.simulation;
    if (simulation === undefined) return;
    simulationOf.set(resource, simulation);
    // `Test` is the name of node:test's async resources.
    if (type === 'Test') leaveToRunner(resource, simulation);
  },
  before(id) {
    if (removed.length === 0 || runningId !== undefined) return;
    // Patching is slow, so consecutive late callbacks share one set of patches.
    if (!isLate() && !simulationOf.get(executionAsyncResource())?.hasEnded) return leave();
    runningId = id;
    undo ??= reapply(removed);
  },
  after(id) {
    if (id !== runningId) return;
    runningId = undefined;
    // A bound function returns to its caller, without a `before` hook that would remove the guards.
    if (simulationOf.has(executionAsyncResource())) leave();
  },
});

/**
 * node:test calls a hook such as `t.after` in the context that registered it. After the run, the
 * scenario's hook belongs to the test, and must not wait for the stopped clock. A node's hook stays
 * guarded, because a service's shutdown code may call `process.exit()`.
 */
function leaveToRunner(test: AsyncResource, simulation: Simulation): void {
  if (currentApplication() !== undefined) return;
  const inScope = test.runInAsyncScope.bind(test);
  test.runInAsyncScope = (call, self, ...args) => {
    if (!simulation.hasEnded) return inScope(call, self, ...args);
    return runIn(undefined, () => Reflect.apply(call, self, args));
  };
}

/** Code that can still wake up refers to its simulation, through its async context. */
let reachableCount = 0;
const simulations = new FinalizationRegistry(() => {
  reachableCount -= 1;
  if (reachableCount > 0) return;
  hook.disable();
  leave();
});

/** Watches for a run's late code, until the run has been garbage collected. */
export function watchLateCode(simulation: Simulation): void {
  simulations.register(simulation, undefined);
  reachableCount += 1;
  hook.enable();
}

/** Runs simulated code that is called from outside its run, whether or not that run has ended. */
export function resumeIn<T>(run: Run, body: () => T): T {
  if (removed.length === 0 || runningId !== undefined) return runIn(run, body);
  runningId = noAsyncId;
  undo ??= reapply(removed);
  try {
    return runIn(run, body);
  } finally {
    leave();
  }
}

export function setLatePatches(patches: readonly Patch[]): void {
  leave();
  removed = patches;
}

function leave(): void {
  undo?.();
  undo = undefined;
  runningId = undefined;
}

/** @returns a function that restores the current values, which may be a later test's fakes */
function reapply(patches: readonly Patch[]): () => void {
  const current = new Map(
    patches.map((made) => [made, Object.getOwnPropertyDescriptor(made.owner, made.property)]),
  );
  for (const { owner, property, guard, accessor } of patches) {
    const descriptor = accessor ?? { value: guard, writable: true, configurable: true };
    Reflect.defineProperty(owner, property, descriptor);
  }
  syncBuiltinESMExports();
  const stopDetecting = detectEscapes();
  return () => {
    stopDetecting();
    const inPlace = patches.filter(isInPlace);
    // Update named imports before a fake returns, because they would keep it after its removal.
    unpatch(inPlace);
    syncBuiltinESMExports();
    for (const made of inPlace) {
      const descriptor = current.get(made);
      if (descriptor) Reflect.defineProperty(made.owner, made.property, descriptor);
      else Reflect.deleteProperty(made.owner, made.property);
    }
  };
}
