/** Situations that the mesh must recover from, and that random seeds reach too rarely. */

import { expect, test } from 'vitest';
import { runSim } from '../../support/rule-checks/with-rules.ts';
import { smallPlan } from '../../support/small-plan.ts';

test.each([
  { lease: 500, cutMs: 600, ppm: 200_000, lossMs: 1_200 },
  { lease: 1_000, cutMs: 3_500, ppm: 50_000, lossMs: 5_000 },
])('peers link soon after a handshake message is lost: %o', async (times) => {
  const { lease, cutMs, ppm, lossMs } = times;
  const act = { do: 'hostile', from: 0, to: 1, mishap: 'lost', ppm, forMs: lossMs } as const;
  const faults = smallPlan([{ when: { atMs: 0 }, act }]);
  const { effects } = await runSim(
    { peer: { lease, quorum: 3 }, faults, seeds: 30 },
    async (sim) => {
      sim.partition([['a']], { breaks: true, for: cutMs });
      await sim.sleep(lossMs);
      await sim.converge(3.6 * lease);
    },
  );
  expect(effects['messages lost']).toBeGreaterThan(10);
});

test('a member that has never reached a quorum does not block other claims', async () => {
  const nodes = ['a', 'b', 'c', { id: 'm', votes: false }];
  await runSim({ nodes, cold: true, peer: { lease: 1_000 } }, async (sim) => {
    sim.partition('isolate', { order: ['m', 'b', 'c'] });
    void sim.node('m').run(({ peer }) => peer.acquire('x'));
    await sim.sleep(2_000);
    sim.node('c').crash();
    expect(await sim.node('b').peer.acquire('x', { timeout: 1_000 })).toMatchObject({ held: true });
  });
});

test('a voter writes its state file for a claim from another peer', async () => {
  const nodes = ['a', 'b', 'c'].map((id) => ({ id, disk: true }));
  await runSim({ nodes, peer: { replicas: 1 } }, async (sim) => {
    for (const { peer } of sim.nodes) {
      await sim.sleep(60_000);
      await using lock = await peer.acquire('x', { timeout: 100 });
      expect(lock.held).toBe(true);
    }
  });
});

test('a query completes after its peer pauses, and names the unresponsive voter', async () => {
  await runSim(
    { nodes: ['a', 'b', { id: 'm', votes: false }], peer: { lease: 1_000 } },
    async (sim) => {
      sim.partition('halves', { order: ['m', 'b'] });
      const query = sim.node('m').peer.query({ scope: 'mesh' });
      await sim.sleep(1);
      sim.node('m').pause(300);
      expect((await query).unanswered).toEqual(['b']);
    },
  );
});

test('a job keeps its lock over steps that each block for most of a lease', async () => {
  await runSim({ peer: { lease: 3_000 }, seeds: 5 }, async (sim) => {
    const lock = await sim.node('a').peer.acquire('x');
    for (let step = 0; step < 8; step += 1) {
      sim.node('a').pause(2_200);
      await sim.sleep(2_210);
    }
    expect(lock.held).toBe(true);
  });
});
