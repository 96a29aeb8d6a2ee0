/**
 * Kills each subset of four holders in single-host mode, each time in a new mesh.
 *
 * The four processes each hold one lock and wait for the other three. For each of the 15 subsets,
 * the case prints the lost locks and the time until each freed lock is granted again. After all
 * four are killed, a fifth process creates a peer and acquires the locks.
 */

import assert from 'node:assert/strict';
import {
  type Cost,
  describeCost,
  holders,
  killHolders,
} from '../../../support/machine/killed-holders.ts';
import { Machine } from '../../../support/machine/machine.ts';
import { removeAtExit } from '../../../support/remove-at-exit.ts';

export async function killEachSubset(gapMsMax: number): Promise<void> {
  const costs: Cost[] = [];
  for (let bits = 1; bits < 2 ** holders.length; bits++) {
    const killed = holders.filter((_, at) => bits & (1 << at));
    await using machine = new Machine();
    removeAtExit(machine.folder);
    const cost = await killHolders(machine, killed);
    console.log(`${describeCost(cost)}: a kill of ${killed.join(', ')}`);
    costs.push(cost);
  }
  const gapMs = Math.max(...costs.map((cost) => cost.gapMs));
  const lost = costs.flatMap((cost) => cost.lost);
  const summary = `at most ${describeCost({ gapMs, lost })}`;
  assert(lost.length === 0, `Every survivor must keep its lock: ${summary}`);
  assert(gapMs < gapMsMax, `The next grant must come within ${gapMsMax} ms: ${summary}`);
}
