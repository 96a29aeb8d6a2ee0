/** Tests the campaign, and the `Sim` methods that it calls at the end of each run. */

import { expect, test } from 'vitest';
import { type Scenario, swarm } from '../../../src/sim/index.ts';
import { checkAtRest } from '../../support/rule-checks/run-checks.ts';
import { runSim } from '../../support/rule-checks/with-rules.ts';
import { healOnly } from '../../support/sim-internals.ts';
import { failureOf } from './failure-of.ts';
import { gather, ofDiscovery, ofFixedVoters, parseRun, runsOf } from './stories.ts';

test('the first round runs every story', () => {
  const names = [...runsOf(ofFixedVoters, ''), ...runsOf(ofDiscovery, '')];
  const titles = new Set(names.map((name) => parseRun(name).title));
  expect([...titles]).toEqual([...ofFixedVoters.keys(), ...ofDiscovery.keys()]);
});

test('adding a story does not affect other runs', () => {
  const before = runsOf(gather([[1, { old: {} }]]), '', 4);
  const after = runsOf(gather([[1, { added: { share: 1 / 2 }, old: {} }]]), '', 6);
  expect(after.filter((name) => name.startsWith('old'))).toEqual(before);
});

test.each([
  [
    'a full link may send an empty frame before its responses',
    'busy processes take many locks that are mostly free/430',
  ],
  [
    'a query may omit a claim that the voter refuses in the same turn',
    'processes make bursts of calls in one turn/1602',
  ],
  [
    'a late branch of a probe does not make a real deadlock count as a false positive',
    'callers wait for each other across groups of voters/3163',
  ],
  [
    'a deadlock is real even if a second voter reports it after one of its claims has timed out',
    'other processes appear beside the mesh/509092',
  ],
  [
    'a rollout finishes if a partition keeps the removed voters away until members is off',
    'rollout: from three voters to one/56194',
  ],
  [
    'a vote that has waited on a full link may have an older floor',
    'jobs run while all voters are replaced/4947',
  ],
])('%s', async (_, name) => {
  expect(await failureOf(name)).toBe(null);
});

test('healOnly() clears the faults of some nodes, and the rest last until heal()', async () => {
  await runSim({}, async (sim) => {
    for (const node of sim.nodes) node.pause(1_000);
    healOnly(sim, ['a', 'b']);
    await sim.sleep(5_000);
    expect(sim.nodes.map(({ isPaused }) => isPaused)).toEqual([false, false, true]);
    expect(() => sim.node('a').pause(100)).toThrow('Call heal() first');
    sim.heal();
    expect(sim.node('c').isPaused).toBe(false);
  });
});

test('checkAtRest() fails a run that has not released its lock', async () => {
  const forgetful: Scenario = async (sim) => {
    await sim.node('a').peer.acquire('x');
    checkAtRest(sim);
  };
  await expect(runSim({}, forgetful)).rejects.toMatchObject({ source: 'rest' });
});

test('a node that starts while its disk is failing is restarted later', async () => {
  const nodes = ['a', 'b', 'c'].map((id) => ({ id, disk: true }));
  const faults = swarm({ kinds: ['crash', 'disk'], for: 10_000 });
  const { effects } = await runSim({ nodes, faults, seeds: 20 }, async (sim) => {
    await sim.sleep(10_000);
    await sim.converge(30_000);
  });
  expect(effects['processes restarted']).toBeGreaterThan(0);
});

test('a rare slow message is not reported as a deadlock that was resolved too late', async () => {
  const network = { kind: 'bimodal', usualUs: 1_000, rareUs: 500_000 } as const;
  await runSim({ network, peer: { deadlockProbeAfter: 50 } }, async (sim) => {
    const nest = async (id: string, first: string, second: string): Promise<void> => {
      await using lock = await sim.node(id).peer.acquire(first);
      await sim.sleep(10);
      await using _second = await sim.node(id).peer.acquire(second, { holding: [lock] });
    };
    let longestMs = 0;
    for (let count = 0; count < 400; count += 1) {
      const startedMs = sim.now;
      await Promise.allSettled([nest('a', 'x', 'y'), nest('b', 'y', 'x')]);
      longestMs = Math.max(longestMs, sim.now - startedMs);
    }
    expect(longestMs).toBeGreaterThan(500);
  });
});
