/**
 * Faults by chance for scenarios: there are some in every seed, however few kinds are allowed.
 */

import { describe, expect, test } from 'vitest';
import { drawFaultSteps, type SimFaultKind, swarm } from '../../src/sim/faults/swarm.ts';
import { runSim } from '../../src/sim/index.ts';
import { meshOf, resolveSim } from '../../src/sim/run/resolve-sim.ts';

const nodes = ['a', 'b', 'c'].map((id) => ({ id, disk: true }));

/** The faults of each of some seeds. */
function drawn(kinds?: readonly SimFaultKind[]): readonly (readonly string[])[] {
  const faults = swarm(kinds === undefined ? {} : { kinds });
  const sim = resolveSim({ nodes, faults });
  return Array.from({ length: 100 }, (_, seed) => {
    return drawFaultSteps(faults, seed, meshOf(sim, seed)).map(({ act }) => act.do);
  });
}

describe('drawFaultSteps()', () => {
  test.each(swarm().kinds)('draws %s in every seed where nothing else is allowed', (kind) => {
    const faults = drawn([kind]);
    expect(faults.filter((each) => each.length === 0)).toEqual([]);
    expect([...new Set(faults.flat())]).toEqual([kind]);
  });

  test('draws all kinds where all are allowed, and some of them in every seed', () => {
    const faults = drawn();
    expect(faults.filter((each) => each.length === 0)).toEqual([]);
    expect([...new Set(faults.flat())].sort()).toEqual([...swarm().kinds].sort());
  });

  test('draws none where none is allowed', () => {
    expect(drawn([]).flat()).toEqual([]);
  });
});

test.each([
  ['a spare node', { nodes: ['a', 'b', 'c', { id: 'd', spare: true }] }],
  ['delays of over half a lease', { network: 600, peer: { lease: 1_000 }, cold: true }],
])('a swarm fails no idle scenario with %s', async (_, options) => {
  const faults = swarm({ for: 500, guests: true });
  const report = await runSim({ ...options, faults, seeds: 30 }, (sim) => sim.sleep(600));
  expect(report.seeds).toBe(30);
});
