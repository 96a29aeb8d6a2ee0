/** A refusal at the address of a hung voter shows an exit only after a reset (rule 13.8). */

import { expect, test } from 'vitest';
import { runSim } from '../../support/rule-checks/with-rules.ts';
import { partition } from '../campaign/firewall.ts';

const options = { nodes: 5, discovery: {}, seeds: [1, 2], timeout: 900_000, shrink: false };

/** Waits for a settled mesh, and returns a quorum of its voters and one other node. */
async function chooseVictims(sim) {
  await sim.sleep(20_000);
  const victims = sim.deployment.voters.slice(0, 2);
  return { victims, survivor: sim.nodes.find((node) => !victims.includes(node)) };
}

test.each([
  ['a reject begins while two voters are paused', 'reject', 0],
  ['a reject with TCP resets begins while two voters are paused', 'reset', 0],
  ['a reject follows a pause of two voters and then of the others', 'reject', 7_000],
])('there is one holder if %s', async (_, rejection, othersPauseMs) => {
  await runSim(options, async (sim) => {
    const { survivor, victims } = await chooseVictims(sim);
    for (const victim of victims) victim.pause(14_000);
    await sim.sleep(13_900);
    if (othersPauseMs > 0) {
      for (const node of sim.nodes) if (!victims.includes(node)) node.pause(othersPauseMs);
      await sim.sleep(othersPauseMs - 500);
    }
    partition(sim, victims, rejection);
    await sim.sleep(4_000);
    const lock = await victims[0].peer.acquire('x');
    const second = await survivor.peer.acquire('x', { timeout: 90_000 }).catch(() => null);
    expect([lock.held, second]).toEqual([true, null]);
  });
});

test.each([11_000, 15_000, 600_000])(
  'locks return after a hang of %i ms and a kill',
  async (ms) => {
    await runSim(options, async (sim) => {
      const { survivor, victims } = await chooseVictims(sim);
      for (const victim of victims) victim.pause();
      await sim.sleep(ms);
      for (const victim of victims) victim.crash({ network: 'reset' });
      expect(await survivor.peer.withLock('x', () => 'ran', { timeout: 45_000 })).toBe('ran');
    });
  },
);
