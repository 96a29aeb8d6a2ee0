/** The claims that peers keep on a nearly full semaphore do not hide a free permit. */

import { expect, test } from 'vitest';
import { runSim } from '../../support/rule-checks/with-rules.ts';

const permits = 45;

test.each([
  ['a majority quorum', { nodes: 3 }],
  ['a unanimous quorum', { nodes: 3, peer: { quorum: 'unanimous' } }],
  ['one voter', { nodes: 2, discovery: { source: 'folder' } }],
  ['a member', { nodes: 4, discovery: { source: 'folder' } }],
] as const)('tryAcquire finds a permit that was just released, with %s', async (_, mesh) => {
  await runSim({ ...mesh, seeds: 8, shrink: false }, async (sim) => {
    const holder = sim.random.pick(sim.nodes);
    const acquire = (node) => node.run(({ peer }) => peer.semaphore('pool', permits).acquire());
    const taken = await Promise.all(Array.from({ length: permits }, () => acquire(holder)));
    for (const node of [...sim.nodes, ...sim.nodes]) {
      const call = acquire(node);
      await sim.sleep(50);
      await holder.run(() => taken.pop().release());
      await call;
    }
    await holder.run(async ({ peer }) => {
      expect((await peer.query({ scope: 'mesh' })).pending.length).toBeGreaterThan(permits);
      for (const permit of taken) {
        void permit.release();
        expect(await peer.semaphore('pool', permits).tryAcquire()).not.toBeNull();
      }
    });
  });
});
