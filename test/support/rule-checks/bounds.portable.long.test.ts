/** The checks accept a peer that has reached a limit. */

import { expect, test } from 'vitest';
import { OverloadedError } from '../../../src/peer/index.ts';
import { sizesOf } from '../sim-internals.ts';
import { runSim } from './with-rules.ts';

test('a claim beyond claimsMax does not disturb the checks of the next claim', async () => {
  const { grants } = await runSim({ peer: { limits: { claimsMax: 1 } } }, async (sim) => {
    const { peer } = sim.node('a');
    const lock = await peer.acquire('x');
    await expect(peer.acquire('y')).rejects.toThrow(OverloadedError);
    await lock.release();
    await peer.acquire('y');
  });
  expect(grants).toBe(2);
});

test('a voter at entriesMax may keep the locks that the other voters have granted', async () => {
  const peer = { lease: 1_000, replicas: 3, limits: { entriesMax: 2 } };
  await runSim({ nodes: 5, peer }, async (sim) => {
    for (const name of 'stuvwxyz') await Promise.allSettled([sim.node('a').peer.tryAcquire(name)]);
    await sim.sleep(10_000);
    expect(Math.max(...sim.nodes.map((node) => sizesOf(node).entries))).toBeGreaterThan(2);
  });
});
