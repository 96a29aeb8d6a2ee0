/** Drains the microtask queue. This is the simulator's only wait for the real event loop. */

import { nodeTimers } from '../../peer/runtime/node-timers.ts';

/** Resolves in a later event loop turn, after all pending microtasks have run. */
export function microtasks(): Promise<void> {
  return new Promise((resolve) => {
    nodeTimers.setImmediate(endDrain, resolve);
  });
}

/** The guards recognize the simulator's own immediates by this callback. */
export function endDrain(resolve: () => void): void {
  resolve();
}
