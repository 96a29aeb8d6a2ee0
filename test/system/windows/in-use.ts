/** In production, only a vanished holder's locks in use wait (rule 13.25). No lease expires. */

import assert from 'node:assert/strict';
import type { Holder, Machine } from '../../support/machine/machine.ts';
import { until } from '../../support/until.ts';
import { assertWaitedForLease, namesInUse, production } from '../processes/in-use.ts';
import type { MachineCases } from './ends.ts';

export const inUse: MachineCases = {
  async "in production, a killed member's lock in use waits 10 s"(machine) {
    machine.env = production;
    const voter = await machine.start();
    await vanish(machine, await machine.start(), 'kill', voter);
  },

  async 'in production, so does the lock of the only voter'(machine) {
    machine.env = production;
    const voter = await machine.start();
    await vanish(machine, voter, 'kill', await machine.start());
  },

  async 'in production, so does a lock whose holder exits'(machine) {
    machine.env = production;
    const voter = await machine.start();
    await vanish(machine, await machine.start(), 'exit', voter);
  },

  async 'in production, so does a lock whose holder was the only peer'(machine) {
    machine.env = production;
    await vanish(machine, await machine.start(), 'kill');
  },
};

/** @param survivor omit it to start a new process after the holder's exit */
async function vanish(
  machine: Machine,
  holder: Holder,
  how: 'kill' | 'exit',
  survivor?: Holder,
): Promise<void> {
  await holder.ask('cache', 'idle');
  const token = await holder.ask('hold', 'busy');
  await until('only the held lock is listed', () => namesInUse(machine.folder).join() === 'busy');
  const since = performance.now();
  await holder.end(how);
  const waiter = survivor ?? (await machine.start());
  await waiter.ask('hold', 'idle');
  const idleMs = performance.now() - since;
  assert.equal(await waiter.ask('isFree', 'busy'), false);
  assert((await waiter.ask('hold', 'busy')) > token);
  const busyMs = performance.now() - since;
  console.log(
    `      ${busyMs.toFixed()} ms for that lock, ${idleMs.toFixed()} ms for a cached one`,
  );
  assertWaitedForLease(busyMs);
}
