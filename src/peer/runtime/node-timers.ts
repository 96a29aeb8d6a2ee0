/**
 * Captures Node's real timers at load time. A test may later mock the timers for its own code, and
 * a peer that used the mocks could neither send nor receive.
 */

import timers from 'node:timers';

export const nodeTimers: typeof timers = { ...timers };
