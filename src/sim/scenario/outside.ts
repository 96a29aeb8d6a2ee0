/** Simulates calls to an external service, such as a database, over links that can fail. */

import { outside } from '../run/resolve-sim.ts';
import type { RunState } from '../run/run-state.ts';
import type { Process } from '../world/process.ts';

/**
 * Runs `act` outside any simulated machine after one network delay, and returns its result after a
 * second delay. The process receives the result only if it is still alive, and not while its
 * machine is paused.
 */
export function callOutside<Result>(
  runState: RunState,
  process: Process,
  act: () => Result | Promise<Result>,
): Promise<Result> {
  const { kernel, network } = runState.world;
  const requestLink = network.link(process.name, outside);
  const responseLink = network.link(outside, process.name);
  const wait = runState.waits.begin(process, 'is waiting for request() to return');
  return new Promise((resolve, reject) => {
    if (!process.isAlive) return;
    const respond = (settle: () => void): void => {
      const run = (): void => {
        kernel.noteMicrotasks();
        runState.waits.end(wait);
        settle();
      };
      responseLink.whenOpen(null, () => {
        const delayUs = responseLink.delayUs(responseLink.next());
        kernel.after(delayUs, { kind: 'deliver', actor: process, detail: 'answer', run });
      });
    };
    const run = (): void => {
      kernel.noteMicrotasks();
      callAsync(act).then(
        (result) => respond(() => resolve(result)),
        (error: unknown) => respond(() => reject(error)),
      );
    };
    const send = (): void => {
      const delayUs = requestLink.delayUs(requestLink.next());
      kernel.after(delayUs, { kind: 'deliver', actor: null, detail: 'request', run });
    };
    process.machine.whenAwake(() => requestLink.whenOpen(null, send));
  });
}

async function callAsync<Result>(act: () => Result | Promise<Result>): Promise<Result> {
  return await act();
}
