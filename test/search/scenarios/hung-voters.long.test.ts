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

test('a firewall that rejects paused voters causes no second holder', async () => {
  await runSim(options, async (sim) => {
    const { survivor, victims } = await chooseVictims(sim);
    for (const victim of victims) victim.pause(15_000);
    await sim.sleep(12_000);
    partition(sim, victims, 'reject');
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
