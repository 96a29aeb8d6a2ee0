/** Detects when libuv's thread pool is saturated, which delays DNS lookups. */

import { pbkdf2 } from 'node:crypto';
import { nodeTimers } from './node-timers.ts';

/** Time within which a free thread completes the probe. */
const answerMs = 500;

/**
 * The probe's password and salt. Its length and the 1,000 iterations meet the minimums of OpenSSL's
 * FIPS mode.
 */
const filler = 'a small task for the pool';

let isFull = false;

/** Returns whether a probe is overdue. */
export function isPoolFull(): boolean {
  return isFull;
}

/** Submits a small task to the pool. Resolves once `isPoolFull` reflects the result. */
export function probePool(): Promise<void> {
  return new Promise((resolve) => {
    if (isFull) return resolve();
    const end = (isOverdue: boolean): void => {
      nodeTimers.clearTimeout(timer);
      isFull = isOverdue;
      resolve();
    };
    const timer = nodeTimers.setTimeout(() => end(true), answerMs).unref();
    // Use a crypto task, because Node's permission model could deny a file operation before it
    // reaches the pool.
    pbkdf2(filler, filler, 1_000, 32, 'sha256', () => end(false));
  });
}
