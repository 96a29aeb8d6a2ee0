/**
 * Timing helpers that make a discovery lookup settle in a later event loop turn, but within a few
 * seconds.
 */

import { nodeTimers } from '../runtime/node-timers.ts';
import { wait } from '../runtime/wait.ts';

export const lookupTimeoutMs = 5_000;

/**
 * Sets an unreferenced timer. A lookup cannot be canceled, and its timeout must not keep the
 * process alive after the peer has closed.
 */
function setTimer(ms: number, callback: () => void) {
  const timer = nodeTimers.setTimeout(callback, ms).unref();
  return { cancel: () => nodeTimers.clearTimeout(timer) };
}

/** Resolves to the promise's result, or to `undefined` after `ms`. */
export function withTimeout<T>(
  answer: Promise<T>,
  ms: number = lookupTimeoutMs,
): Promise<T | undefined> {
  return wait({ runtime: { setTimer }, ms }, (...settle) => void answer.then(...settle));
}

/**
 * Waits for the next event loop turn. A busy peer starts a new lookup as soon as one finishes, so
 * without this wait the process would never read its sockets.
 */
export function nextTurn(): Promise<void> {
  return new Promise((resolve) => nodeTimers.setImmediate(resolve));
}
