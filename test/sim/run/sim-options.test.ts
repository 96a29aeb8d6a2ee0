/**
 * Bad input: what a simulation refuses, naming what it got and what it wants.
 */

import { describe, expect, test } from 'vitest';
import { coreVersion } from '../../../src/protocol/wire/version.ts';
import { runSim, type Sim, swarm } from '../../../src/sim/index.ts';
import { fewest } from '../../../src/sim/run/fewest.ts';
import { formatToken, parseToken } from '../../../src/sim/run/sim-token.ts';
import { smallPlan } from '../../support/small-plan.ts';

const nothing = (): void => {};

/** As JavaScript may call it. */
function run(options: unknown, scenario: unknown = nothing): Promise<unknown> {
  return Reflect.apply(runSim, undefined, [options, scenario]);
}

describe('runSim() refuses', () => {
  const plan = smallPlan();

  test.each([
    [
      'an unknown option',
      { node: 3 },
      'unknown option "node". Valid options: checks, cold, discovery, faults',
    ],
    ['no nodes', { nodes: 0 }, 'the "nodes" option must be an integer from 1 to 256, received 0'],
    [
      'half a node',
      { nodes: 1.5 },
      'the "nodes" option must be an integer from 1 to 256, received 1.5',
    ],
    ['a bad id', { nodes: ['A 1'] }, 'start with a letter, received "A 1"'],
    ['an id twice', { nodes: ['a', 'a'] }, 'duplicate node id "a"'],
    ['an id that is taken', { nodes: ['outside'] }, 'the node id "outside" is reserved'],
    ['an unknown node option', { nodes: [{ id: 'a', disc: true }] }, 'unknown option "disc"'],
    ['options that are none', undefined, 'options must be an object, received undefined'],
    ['a list as options', [3], 'options must be an object, received an array of length 1'],
    [
      'a node that is none',
      { nodes: ['a', undefined] },
      'a node must be an id or an object, received undefined',
    ],
    [
      'a word as a vote',
      { nodes: [{ id: 'a', votes: 'no' }] },
      'the "votes" option must be true or false',
    ],
    [
      'a word as a disk',
      { nodes: [{ id: 'a', disk: 'ssd' }] },
      'the "disk" option must be true or false',
    ],
    [
      'nodes that do not vote',
      { nodes: [{ id: 'a', votes: false }] },
      'there are no voters. At least one node must vote',
    ],
    ['an impossible rate', { nodes: [{ id: 'a', clock: { drift: 1e9 } }] }, "drift of a's clock"],
    [
      'a negative time',
      { timeout: -1 },
      'the "timeout" option must be a number of milliseconds from 0 to',
    ],
    [
      'an unknown network',
      { network: 'moon' },
      'network must be a preset (loopback, local, region, world',
    ],
    ['a bad distribution', { network: { kind: 'constant', us: -1 } }, 'received an object'],
    [
      'no seeds',
      { seeds: [] },
      'seeds must be a number or a non-empty list, received an array of length 0',
    ],
    ['a negative seed', { seeds: [-1] }, 'a seed must be an integer from 0 to'],
    [
      'a word as a flag',
      { cold: 'yes' },
      'the "cold" option must be true or false, received "yes"',
    ],
    [
      'an odd check',
      { checks: 'yes' },
      'checks must be true, false or \'promises\', received "yes"',
    ],
    ['goals that are no list', { goals: 'x' }, 'goals must be a list of strings, received "x"'],
    [
      'an option of its own',
      { peer: { listen: { port: 1 } } },
      'peer.listen is managed by the simulator',
    ],
    ['a plan of another version', { faults: { ...plan, version: 99 } }, 'version must be 2'],
    [
      'a plan for more nodes',
      { faults: plan, nodes: 2 },
      'the fault plan needs 3 nodes, but the simulation has only 2',
    ],
    [
      'faults that only disks can have, without any',
      { faults: swarm({ kinds: ['disk', 'strobe'] }) },
      'the selected fault kinds (disk, strobe) require a disk on every voter. ' +
        "Set disk: true on each voter, as in nodes: [{ id: 'a', disk: true }]",
    ],
    ['faults that are none', { faults: 'many' }, 'plan must be an object, received "many"'],
    ['a token that is none', { replay: 'seed 7' }, 'Copy the token from a failure report'],
    ['a token of 0.1.0 (4c293409)', { replay: 'sim1-v3-00000000-1' }, 'a different version'],
    [
      'a token of another version',
      { replay: 'sim1-00000000-1' },
      'a different version of lockmesh',
    ],
    [
      'a token of other options',
      { replay: `sim1-v${coreVersion}-00000000-1` },
      'nodes, peer, network, faults',
    ],
  ])('%s', async (_, options, message) => {
    await expect(run(options)).rejects.toThrow(TypeError);
    await expect(run(options)).rejects.toThrow(message);
  });

  test('impossible options of a peer, as createPeer does', async () => {
    const wrong = run({ peer: { lease: -5 } });
    await expect(wrong).rejects.toMatchObject({ code: 'ERR_CONFIG', field: 'lease' });
  });

  test('a scenario that is no function', async () => {
    await expect(run({}, 7)).rejects.toThrow('the scenario must be a function, received 7');
  });
});

describe('swarm() refuses', () => {
  test.each([
    [{ kinds: ['crush'] }, 'unknown fault kind "crush". Valid kinds: crash, disk, '],
    [{ for: -1 }, 'the "for" option must be a number of milliseconds'],
    [{ since: 1 }, 'unknown option "since". Valid options: for, guests, kinds'],
  ])('%j', (options, message) => {
    expect(() => Reflect.apply(swarm, undefined, [options])).toThrow(message);
  });
});

describe('a scenario is refused', () => {
  const calls: readonly (readonly [string, (sim: Sim) => unknown, string])[] = [
    [
      'an unknown node',
      (sim) => sim.node('z'),
      'unknown node "z". Use a node id (a, b, c) or an index from 0 to 2',
    ],
    ['a negative sleep', (sim) => sim.sleep(-1), 'Cannot sleep: the duration must be a number of'],
    ['a negative pause', (sim) => sim.node('a').pause(-1), 'Cannot pause a: the duration must be'],
    ['an endless jump', (sim) => sim.node('a').clock.jump(1e15), 'Cannot set the clock of a'],
    ['a clock at a stop', (sim) => sim.node('a').clock.drift(-1e6), 'the drift must be an integer'],
    [
      'a program that is none',
      (sim) => Reflect.apply(sim.node('a').run, sim.node('a'), [7]),
      'a fun',
    ],
    ['a faster link', (sim) => sim.link('a', 'b').slow(0.5), 'the factor must be a number from 1'],
    ['half a drop', (sim) => sim.link('a', 'b').drop().times(0.5), 'the count must be an integer'],
    [
      'a wrong chance',
      (sim) => sim.random.chance(2),
      'the probability must be a number from 0 to 1',
    ],
    [
      'a group that is a node',
      (sim) => Reflect.apply(sim.partition, sim, [['a', 'b']]),
      'Cannot partition: a group must be a list of nodes, received "a"',
    ],
    [
      'no options of a partition',
      (sim) => Reflect.apply(sim.partition, sim, ['halves', null]),
      'Cannot partition: options must be an object, received null',
    ],
    [
      'an order that is none',
      (sim) => Reflect.apply(sim.partition, sim, ['halves', { order: 'abc' }]),
      'Cannot partition: the "order" option must be a list of nodes, received "abc"',
    ],
    [
      'a node twice in an order',
      (sim) => sim.partition('halves', { order: ['a', 'b', 0] }),
      'Cannot partition: node 0 is already listed in the "order" option',
    ],
    [
      'a goal without a name',
      (sim) => Reflect.apply(sim.sometimes, sim, [5]),
      'Cannot declare a goal: its name must be a string, received 5',
    ],
    ['nothing to pick', (sim) => sim.random.pick([]), 'the list must not be empty'],
    ['a wrong range', (sim) => sim.random.between(2, 1), 'the upper bound must be'],
  ];

  test.each(calls)('%s', async (_, call, message) => {
    await runSim({}, (sim) => {
      expect(() => call(sim)).toThrow(TypeError);
      expect(() => call(sim)).toThrow(message);
    });
  });

  test('an unknown death', async () => {
    await runSim({}, (sim) => {
      const node = sim.node('a');
      expect(() => Reflect.apply(node.crash, node, [{ network: 'loud' }])).toThrow(
        'Cannot crash a: invalid value "loud"; the "network" option must be one of reset, ' +
          '"reset, tail lost", silent',
      );
      expect(node.isUp).toBe(true);
    });
  });
});

describe('tokens', () => {
  test.each([
    { fingerprint: '0f3c9a21', seed: 0, kept: null },
    { fingerprint: '0f3c9a21', seed: Number.MAX_SAFE_INTEGER, kept: [] },
    { fingerprint: '0f3c9a21', seed: 7, kept: [0, 1, 31, 32, 199] },
  ])('name the run %j', (name) => {
    expect(parseToken(formatToken(name))).toEqual(name);
    expect(formatToken(name).length).toBeLessThan(200);
  });
});

describe('fewest()', () => {
  test.each([
    [[], 1],
    [[7], 20],
    [[3, 4], 40],
    [[0, 15], 40],
  ])('finds %j', async (needed, triesMax) => {
    let tries = 0;
    const items = Array.from({ length: 16 }, (_, index) => index);
    const found = await fewest(
      items,
      async (some) => {
        tries += 1;
        return needed.every((item) => some.includes(item));
      },
      triesMax,
    );
    expect(found).toEqual(needed);
    expect(tries).toBeLessThanOrEqual(triesMax);
  });
});

test('trace gets the run of a replay that passes now', async () => {
  const { token } = await runSim({ seeds: 3 }, ({ seed }) => {
    expect(seed).not.toBe(2);
  }).catch((failure) => failure);
  const traces: unknown[] = [];
  await runSim({ seeds: 3, replay: token, trace: (trace) => traces.push(trace) }, nothing);
  expect(traces).toHaveLength(1);
});
