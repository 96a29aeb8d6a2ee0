/** The answer of a source comes in a later turn, and within a few seconds. */

import { nodeTimers } from '../runtime/node-timers.ts';
import { wait } from '../runtime/wait.ts';

export const answerMsMax = 5_000;

/** An answer cannot be cancelled, so its timer must not keep the process of a closed peer alive. */
function setTimer(ms: number, callback: () => void) {
  const timer = nodeTimers.setTimeout(callback, ms).unref();
  return { cancel: () => nodeTimers.clearTimeout(timer) };
}

/** @returns `undefined` if the answer is late */
export function inTime<T>(answer: Promise<T>, ms: number = answerMsMax): Promise<T | undefined> {
  return wait({ runtime: { setTimer }, ms }, (...settle) => void answer.then(...settle));
}

/**
 * A busy peer asks again as soon as it has an answer. If the answers came within one turn of the
 * event loop, the process would never read its sockets.
 */
export function nextTurn(): Promise<void> {
  return new Promise((resolve) => nodeTimers.setImmediate(resolve));
}
