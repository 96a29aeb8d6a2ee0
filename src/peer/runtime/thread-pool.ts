/** Notices that libuv's thread pool is full. Look-ups then wait for it. */

import { pbkdf2 } from 'node:crypto';
import { nodeTimers } from './node-timers.ts';

/** A free thread answers within this time. */
const answerMs = 500;

/** With this text and 1,000 rounds, the task meets the minimum of OpenSSL's FIPS mode. */
const filler = 'a small task for the pool';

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
    pbkdf2(filler, filler, 1_000, 32, 'sha256', () => end(false));
  });
}
