/**
 * Random faults for scenarios. Every seed has some faults, even if few kinds are allowed.
 */

import { assert, describe, expect, test } from 'vitest';
import { drawFaultSteps, type SimFaultKind, swarm } from '../../../src/sim/faults/swarm.ts';
import type { Scenario, SimOptions } from '../../../src/sim/index.ts';
import { meshOf, resolveSim } from '../../../src/sim/options/resolve-sim.ts';
import { guestSwarm } from '../../support/guest-swarm.ts';
import { runSim } from '../../support/rule-checks/with-rules.ts';

const nodes = ['a', 'b', 'c'].map((id) => ({ id, disk: true }));

/** The kinds of the faults drawn for each of 100 seeds. */
function drawn(kinds?: readonly SimFaultKind[]): readonly (readonly string[])[] {
  const faults = swarm(kinds === undefined ? {} : { kinds });
  const sim = resolveSim({ nodes, faults });
  return Array.from({ length: 100 }, (_, seed) => {
    return drawFaultSteps(faults, seed, meshOf(sim, seed)).map(({ fault }) => fault.do);
  });
}

describe('drawFaultSteps()', () => {
  test.each(swarm().kinds)('draws %s in every seed if it is the only allowed kind', (kind) => {
    const faults = drawn([kind]);
    expect(faults.filter((each) => each.length === 0)).toEqual([]);
    expect([...new Set(faults.flat())]).toEqual([kind]);
  });

  test('by default, draws every kind, and at least one fault per seed', () => {
    const faults = drawn();
    expect(faults.filter((each) => each.length === 0)).toEqual([]);
    expect([...new Set(faults.flat())].sort()).toEqual([...swarm().kinds].sort());
  });

  test('draws no faults if no kind is allowed', () => {
    expect(drawn([]).flat()).toEqual([]);
  });
});

test.each([
  ['a spare node', { nodes: ['a', 'b', 'c', { id: 'd', spare: true }] }],
  ['delays of over half a lease', { network: 600, peer: { lease: 1_000 }, cold: true }],
])('an idle scenario passes under a swarm with %s', async (_, options) => {
  const faults = guestSwarm({ for: 500 });
  const report = await runSim({ ...options, faults, seeds: 30 }, (sim) => sim.sleep(600));
  expect(report.seeds).toBe(30);
});

describe('a swarm finds voters that are listed after other nodes', () => {
  const members = ['m', 'n'].map((id) => ({ id, votes: false }));

  /** The descriptions of the faults in one seed. */
  async function faultsOf(options: SimOptions): Promise<readonly string[]> {
    const failing = runSim({ ...options, shrink: false }, () => assert.fail('lists its faults'));
    return (await failing.catch((error) => error)).faults;
  }

  test.each(swarm().kinds)('%s hits the same nodes as with the voters first', async (kind) => {
    const faults = swarm({ kinds: [kind] });
    for (const seeds of [[1], [2], [3]]) {
      const expected = await faultsOf({ faults, seeds, nodes: [...nodes, ...members] });
      expect(expected).not.toHaveLength(0);
      expect(await faultsOf({ faults, seeds, nodes: [...members, ...nodes] })).toEqual(expected);
    }
  });
});

/** The trace of an idle scenario, or of `scenario`, as text. */
async function traceOf(options: SimOptions, scenario: Scenario = (sim) => sim.sleep(600)) {
  let text = '';
  await runSim(
    {
      ...options,
      trace: (trace) => {
        text = JSON.stringify(trace);
      },
    },
    scenario,
  );
  return text;
}

test.each([
  ['a member', { id: 'd', votes: false }, true],
  ['a spare node', { id: 'd', spare: true }, false],
])('a guest joins only a mesh with members: %s is listed first', async (_, first, joins) => {
  const faults = guestSwarm({ for: 500, kinds: [] });
  const options = { faults, nodes: [first, ...nodes] };
  const traces = await Promise.all(
    [1, 2, 3, 4].map((seed) => traceOf({ ...options, seeds: [seed] })),
  );
  expect(/"j\d+"/.test(traces.join())).toBe(joins);
});

test('a trace shows no duration for a fault that the scenario controls', async () => {
  const trace = await traceOf({}, (sim) => sim.node('a').crash());
  expect(trace.match(/a crashes[^"]*/)?.[0]).toMatch(/^a crashes \(.*\)$/);
});

describe('a swarm in a deployment', () => {
  const optionsOf = (kind: SimFaultKind): SimOptions => {
    return { discovery: {}, nodes: 1, faults: swarm({ kinds: [kind], for: 10_000 }) };
  };

  test.each(['crash', 'hold', 'partition', 'reset'] as const)(
    '%s hits added instances',
    async (kind) => {
      const failure = await runSim({ ...optionsOf(kind), shrink: false }, async (sim) => {
        await sim.deployment.scale(3);
        sim.deployment.kill('a');
        await sim.sleep(10_000);
        assert.fail('lists its faults');
      }).catch((error) => error);
      expect(failure.faults.join('\n')).toMatch(
        kind === 'crash' ? /[bc] crashes/ : /\bb\b.*\bc\b|\bc\b.*\bb\b/,
      );
    },
  );

  test('names the added instance in a shrunk failure, which its token replays', async () => {
    const options = { ...optionsOf('pause'), seeds: 5 };
    const scenario: Scenario = async (sim) => {
      const added = sim.deployment.add();
      const end = sim.now + 10_000;
      await sim.until(() => added.isPaused || sim.now > end);
      expect(added.isPaused).toBe(false);
    };
    const { at, faults, token } = await runSim(options, scenario).catch((error) => error);
    expect(faults).toEqual([expect.stringMatching(/: b /)]);
    const again = runSim({ ...options, replay: token }, scenario);
    await expect(again).rejects.toMatchObject({ at, faults });
  });

  test('keeps the clock jumps of the last instance below one lease', async () => {
    await runSim({ ...optionsOf('jump'), cold: true, nodes: 3, seeds: 3 }, async (sim) => {
      for (const id of ['b', 'c']) sim.deployment.kill(id);
      const due = sim.node('a').clock.wall + 10_000;
      await sim.sleep(10_000);
      expect(sim.node('a').clock.wall - due).toBeLessThan(sim.mesh.lease);
    });
  });
});
