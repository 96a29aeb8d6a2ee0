/** Notices that libuv's thread pool is full. Look-ups and the default logger then wait for it. */

import { randomBytes } from 'node:crypto';
import { nodeTimers } from './node-timers.ts';

/** A free thread answers within this time. */
const answerMs = 500;

let isFull = false;

/** Whether a probe is overdue. */
export function isPoolFull(): boolean {
  return isFull;
}

/** Gives the pool a small task. Resolves once `isPoolFull` has the result. */
export function probePool(): Promise<void> {
  return new Promise((resolve) => {
    if (isFull) return resolve();
    const end = (isOverdue: boolean): void => {
      nodeTimers.clearTimeout(timer);
      isFull = isOverdue;
      resolve();
    };
    const timer = nodeTimers.setTimeout(() => end(true), answerMs).unref();
    // Node's permission model could deny a file call before it reaches the pool.
    randomBytes(1, () => end(false));
  });
}
