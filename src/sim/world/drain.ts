/** Runs all microtasks. This is the simulator's only wait for the real event loop. */

import { nodeTimers } from '../../peer/runtime/node-timers.ts';

/** Resolves in another turn of the event loop, when the microtasks of this one are done. */
export function microtasks(): Promise<void> {
  return new Promise((resolve) => {
    nodeTimers.setImmediate(resolve);
  });
}
