/**
 * Node's own timers, as they are when this module is loaded. A test may mock them later for the
 * code under test: a peer that used the mocks would neither send nor receive.
 */

import timers from 'node:timers';

export const nodeTimers: typeof timers = { ...timers };
