/** Runs real I/O for a simulation, while virtual time stands still. */

import { nodeTimers } from '../../peer/runtime/node-timers.ts';
import { runIn } from '../world/run-context.ts';
import type { RunState } from './run-state.ts';

/** Maximum real time for one call of `sim.real`. */
const realMsMax = 30_000;

/** Runs `action` outside the simulation. Virtual time stands still until it has finished. */
export function callReal<Result>(
  runState: RunState,
  action: () => Result | Promise<Result>,
  what = 'sim.real()',
): Promise<Result> {
  return new Promise((resolve, reject) => {
    runState.world.kernel.waitFor((done) => {
      if (runState.failure !== null) return done();
      const giveUp = (): void => {
        const message =
          `${what} did not finish within ${realMsMax} ms. Virtual time stands still during ` +
          'the call, so it must not wait for a simulated node, or for a row that one has locked';
        runState.fail('real world', new Error(message));
        done();
      };
      void runIn(undefined, async () => {
        const timer = nodeTimers.setTimeout(giveUp, realMsMax);
        await callAsync(action).then(resolve, reject);
        nodeTimers.clearTimeout(timer);
        done();
      });
    });
  });
}

/** Turns a synchronous error into a rejection. */
export async function callAsync<Result>(action: () => Result | Promise<Result>): Promise<Result> {
  return await action();
}
