/**
 * Creates, aborts and listens to abort signals. An application may pass one signal to all its
 * calls, or a lock's signal to all its work, which must not trigger Node's listener leak warning.
 */

import { setMaxListeners } from 'node:events';
import { runHoldingNothing } from './reentrancy.ts';

/** The single listener that is shared by all calls with the same signal. */
interface Shared {
  readonly callbacks: Set<() => void>;
  readonly onAbort: () => void;
}

const sharedBy = new WeakMap<AbortSignal, Shared>();

/** Adds an abort listener. Returns a function that removes it, or `null` if there is no signal. */
export function listen(
  signal: AbortSignal | undefined,
  onAborted: (reason: unknown) => void,
): (() => void) | null {
  if (signal === undefined) return null;
  const { callbacks, onAbort } = sharedBy.get(signal) ?? share(signal);
  const callback = (): void => onAborted(signal.reason);
  callbacks.add(callback);
  return () => {
    if (!callbacks.delete(callback) || callbacks.size > 0) return;
    signal.removeEventListener('abort', onAbort);
    sharedBy.delete(signal);
  };
}

function share(signal: AbortSignal): Shared {
  const callbacks = new Set<() => void>();
  const onAbort = (): void => {
    for (const callback of callbacks) callback();
  };
  signal.addEventListener('abort', onAbort, { once: true });
  const shared = { callbacks, onAbort };
  sharedBy.set(signal, shared);
  return shared;
}

/** Throws the reason if a caller's signal has aborted. A polyfill may lack the method for this. */
export function throwIfAborted(signal: AbortSignal | undefined): void {
  if (signal?.aborted === true) throw signal.reason;
}

/** Creates a controller whose signal accepts any number of listeners. */
export function createController(): AbortController {
  const controller = new AbortController();
  try {
    setMaxListeners(0, controller.signal);
  } catch {
    // jsdom and happy-dom have their own signals, which Node rejects here. They have no limit.
  }
  return controller;
}

/** The signals whose abort listeners are running. */
const aborting: AbortSignal[] = [];

/** Aborts the signal of work under a lock. Its listeners do not hold the caller's locks. */
export function abortWorkSignal(controller: AbortController, reason: unknown): void {
  aborting.push(controller.signal);
  try {
    runHoldingNothing(() => controller.abort(reason));
  } finally {
    aborting.pop();
  }
}

let isInExitAborts = false;

/**
 * Whether abort listeners are running because the process is exiting. This is not kept per peer,
 * because a listener may release the locks of any peer.
 */
export function isAbortingAtExit(): boolean {
  return isInExitAborts;
}

/** Calls `abort`, which runs the application's abort listeners while the process is exiting. */
export function abortAtExit(abort: () => void): void {
  isInExitAborts = true;
  try {
    abort();
  } finally {
    isInExitAborts = false;
  }
}

/**
 * Repeats the `abort` event of each signal whose listener has called `process.exit()`. That call
 * skips the later listeners, which may be the ones that stop child processes.
 */
export function finishInterruptedAborts(): void {
  for (const signal of new Set(aborting)) signal.dispatchEvent(new Event('abort'));
}
