/**
 * Captures Node's real timers at load time. A test may later mock the timers for its own code, and
 * a peer that used the mocks could neither send nor receive.
 */

import timers from 'node:timers';
import { scheduler } from 'node:timers/promises';

export const nodeTimers: typeof timers = { ...timers };

/** Returns whether a timer function comes from Jest, Vitest, Sinon or node:test. */
export function isMock(timer: { readonly name: string }): boolean {
  return 'clock' in timer || timer.name.startsWith('bound #');
}

/**
 * Calls back after the current turn of the event loop. A test that enables its mocks before it
 * loads this module has also replaced the captured timers, but no mock replaces `scheduler.yield`.
 */
export const afterTurn: (callback: () => void) => void = isMock(nodeTimers.setImmediate)
  ? (callback) => void scheduler.yield().then(callback)
  : nodeTimers.setImmediate;
