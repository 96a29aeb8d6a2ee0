/** After `converge()`, the mesh grants locks, even if its peers had stale state before. */

import { expect, test } from 'vitest';
import { type Sim, swarm } from '../../../src/sim/index.ts';
import { runSim } from '../../support/rule-checks/with-rules.ts';
import { healOnly } from '../../support/sim-internals.ts';

const peer = { lease: 1_000 };

async function expectGrants(sim: Sim): Promise<void> {
  await sim.converge(200_000);
  for (const node of sim.nodes.filter(({ isUp }) => isUp)) {
    expect((await node.peer.acquire(node.id, { timeout: 100 })).held).toBe(true);
  }
}

test('a healthy mesh converges immediately', async () => {
  await runSim({}, async (sim) => {
    await sim.sleep(1_000);
    await expect(sim.converge(0)).resolves.toBeUndefined();
  });
});

test('waits for a new mesh if voters have crashed without closing their connections', async () => {
  await runSim({ discovery: {} }, async (sim) => {
    await sim.until(() => sim.deployment.voters.length === 3);
    await sim.sleep(5_000);
    for (const id of ['a', 'b']) sim.deployment.kill(id, { network: 'silent' });
    await expectGrants(sim);
  });
});

test('waits until half-open connections are replaced', async () => {
  const faults = swarm({ kinds: ['half-open'], for: 100 });
  await runSim({ faults, nodes: 2, peer, seeds: 8 }, async (sim) => {
    await sim.sleep(100);
    await expectGrants(sim);
  });
});

test('waits for the messages that a slow link has delayed', async () => {
  await runSim({ nodes: 2, network: 5 }, async (sim) => {
    await sim.sleep(1_000);
    sim.link('a', 'b').slow(200);
    void sim.node('a').peer.acquire('x');
    await sim.sleep(10);
    await expectGrants(sim);
  });
});

test('a deployment without instances does not converge', async () => {
  const run = runSim({ discovery: {}, nodes: 0 }, (sim) => sim.converge(1_000));
  await expect(run).rejects.toThrow('Timed out');
});

test.each(['stop', 'restart'] as const)('waits for the next process after %s()', async (how) => {
  await runSim({ peer }, async (sim) => {
    await sim.sleep(100);
    const before = sim.node('a').peer;
    const call = sim.node('a')[how]();
    await expectGrants(sim);
    expect(sim.node('a').peer === before).toBe(false);
    await call;
  });
});

test('healOnly() restarts only the given nodes after their pending stops', async () => {
  await runSim({ peer }, async (sim) => {
    const stops = sim.nodes.map((node) => node.stop());
    healOnly(sim, ['a', 'b']);
    await Promise.all(stops);
    await sim.sleep(100);
    expect(sim.nodes.map(({ isUp }) => isUp)).toEqual([true, true, false]);
  });
});
