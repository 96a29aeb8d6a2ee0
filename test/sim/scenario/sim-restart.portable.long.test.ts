/** A scenario adds and removes nodes, and restarts them with different voters. */

import { expect, test } from 'vitest';
import type { SimChangedOptions } from '../../../src/sim/index.ts';
import { runSim } from '../../support/rule-checks/with-rules.ts';

const peer = { lease: 1_000 };
const nodes = ['a', 'b', 'c', { id: 'd', spare: true }];

test('a spare node is not a voter, and stays down when the mesh is healed', async () => {
  await runSim({ nodes, peer }, async (sim) => {
    await sim.converge(1_000);
    expect(sim.mesh.voters).toEqual(['a', 'b', 'c']);
    expect(sim.nodes.map(({ isUp }) => isUp)).toEqual([true, true, true, false]);
  });
});

test('restart() starts a spare node and its programs, until remove()', async () => {
  await runSim({ nodes: [...nodes, { id: 'm', votes: false }], peer }, async (sim) => {
    const node = sim.node('d');
    const granted = node.run(async (process) => (await process.peer.acquire('x')).held);
    await node.restart();
    expect(await granted).toBe(true);
    await node.remove();
    await sim.converge(1_000);
    expect(node.isUp).toBe(false);
    await (await node.restart()).ready();
  });
});

test('a removed node stays down, even if it had crashed before', async () => {
  await runSim({ peer }, async (sim) => {
    sim.node('c').crash();
    await sim.node('c').remove();
    sim.heal();
    await sim.sleep(100);
    expect(sim.node('c').isUp).toBe(false);
  });
});

test('nodes can restart with different voters and ports', async () => {
  await runSim({ nodes, peer }, async (sim) => {
    await Promise.all(sim.nodes.map((node) => node.remove()));
    const voters = ['a', 'b:7500', 'd'];
    await Promise.all(['a', 'b', 'd'].map((id) => sim.node(id).restart({ peer: { voters } })));
    await sim.converge(3_000);
    const urls = sim
      .node('a')
      .peer.status()
      .voters.map(({ url }) => url);
    expect(urls).toEqual([null, 'ws://b:7500', 'ws://d:7400']);
  });
});

test.each<[SimChangedOptions, string]>([
  [{ voters: [] }, 'voters must be a non-empty list of ids'],
  [{ voters: ['a', 'x'] }, 'Use a node id (a, b, c), optionally followed by a port'],
  [{ voters: ['a:70000'] }, 'Use a node id (a, b, c), optionally followed by a port'],
  [{ voters: ['a', 'a:7500'] }, 'voters lists node "a" more than once'],
  [{ voters: ['b', 'c'], members: false }, 'id must be one of the voters'],
])('restart() rejects %j, and leaves the node up', async (changed, message) => {
  await runSim({ peer }, async (sim) => {
    await expect(sim.node('a').restart({ peer: changed })).rejects.toThrow(message);
    expect(sim.node('a').isUp).toBe(true);
  });
});

test('a spare cannot start as a voter, and discovery rejects fixed-voter features', async () => {
  const voting = runSim({ nodes: ['a', { id: 'b', spare: true, votes: true }] }, () => {});
  await expect(voting).rejects.toThrow('is a spare, so it cannot start as a voter');
  await expect(runSim({ nodes, discovery: {} }, () => {})).rejects.toThrow('deployment.add()');
  await runSim({ nodes: 1, discovery: {} }, async (sim) => {
    await expect(sim.node('a').remove()).rejects.toThrow('use sim.deployment.remove()');
    const changed = sim.node('a').restart({ peer: { voters: ['a'] } });
    await expect(changed).rejects.toThrow('peer.voters is managed by the simulator');
  });
});

test.each(['suspend', 'crash'] as const)(
  'after %s and a crash, a node is healthy',
  async (fault) => {
    const report = await runSim({}, async (sim) => {
      const node = sim.node('a');
      node[fault]();
      node.crash();
      await node.restart();
      await node.run(({ sleep }) => sleep(30_000));
      await node.peer.acquire('x');
    });
    expect(report).toMatchObject({ grants: 1, grantsUnderFault: 0 });
  },
);
