/**
 * A simulation rejects invalid input, and reports the received and the expected value.
 */

import { describe, expect, test } from 'vitest';
import { coreVersion } from '../../../src/protocol/wire/version.ts';
import { type Sim, swarm } from '../../../src/sim/index.ts';
import { shrinkList } from '../../../src/sim/run/shrink.ts';
import { formatToken, parseToken } from '../../../src/sim/run/sim-token.ts';
import { runSim } from '../../support/rule-checks/with-rules.ts';
import { smallPlan } from '../../support/small-plan.ts';

const nothing = (): void => {};

/** Calls `runSim` without type checks, as JavaScript code can. */
function run(options: unknown, scenario: unknown = nothing): Promise<unknown> {
  return Reflect.apply(runSim, undefined, [options, scenario]);
}

describe('runSim() rejects', () => {
  const plan = smallPlan();

  test.each([
    [
      'an unknown option',
      { node: 3 },
      'unknown option "node". Valid options: checks, cold, discovery, faults',
    ],
    ['no nodes', { nodes: 0 }, 'the "nodes" option must be an integer from 1 to 256, received 0'],
    [
      'a fractional node count',
      { nodes: 1.5 },
      'the "nodes" option must be an integer from 1 to 256, received 1.5',
    ],
    ['a bad id', { nodes: ['A 1'] }, 'start with a letter, received "A 1"'],
    ['a duplicate id', { nodes: ['a', 'a'] }, 'duplicate node id "a"'],
    ['a reserved id', { nodes: ['outside'] }, 'the node id "outside" is reserved'],
    ['an unknown node option', { nodes: [{ id: 'a', disc: true }] }, 'unknown option "disc"'],
    ['undefined options', undefined, 'options must be an object, received undefined'],
    ['a list as options', [3], 'options must be an object, received an array of length 1'],
    [
      'an undefined node',
      { nodes: ['a', undefined] },
      'a node must be an id or an object, received undefined',
    ],
    [
      'a string for votes',
      { nodes: [{ id: 'a', votes: 'no' }] },
      'the "votes" option must be true or false',
    ],
    [
      'a string for disk',
      { nodes: [{ id: 'a', disk: 'ssd' }] },
      'the "disk" option must be true or false',
    ],
    [
      'a mesh without voters',
      { nodes: [{ id: 'a', votes: false }] },
      'there are no voters. At least one node must vote',
    ],
    ['an excessive drift', { nodes: [{ id: 'a', clock: { drift: 1e9 } }] }, "drift of a's clock"],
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
      'a string for a boolean option',
      { cold: 'yes' },
      'the "cold" option must be true or false, received "yes"',
    ],
    [
      'an invalid checks option',
      { checks: 'yes' },
      '"checks" option must be true or false, received "yes"',
    ],
    ['a string for goals', { goals: 'x' }, 'goals must be a list of strings, received "x"'],
    [
      'a peer option that the simulator manages',
      { peer: { listen: { port: 1 } } },
      'peer.listen is managed by the simulator',
    ],
    ['an unknown plan version', { faults: { ...plan, version: 99 } }, 'version must be 2'],
    [
      'a plan for more nodes',
      { faults: plan, nodes: 2 },
      'the fault plan needs 3 nodes, but the simulation has only 2',
    ],
    [
      'faults that require disks, on nodes without disks',
      { faults: swarm({ kinds: ['disk', 'strobe'] }) },
      'the selected fault kinds (disk, strobe) require a disk on every voter. ' +
        "Set disk: true on each voter, as in nodes: [{ id: 'a', disk: true }]",
    ],
    ['a string for faults', { faults: 'many' }, 'created by swarm(), or be a stored plan'],
    ["a swarm's options for faults", { faults: { for: 1_000 } }, 'created by swarm(), or be a'],
    ['a malformed replay token', { replay: 'seed 7' }, 'Copy the token from a failure report'],
    ['an old token for different options', { replay: 'sim1-00000000-1' }, 'different options'],
    [
      'a token for different options',
      { replay: `sim1-v${coreVersion}-00000000-1` },
      'nodes, peer, network, faults',
    ],
  ])('%s', async (_, options, message) => {
    await expect(run(options)).rejects.toThrow(TypeError);
    await expect(run(options)).rejects.toThrow(message);
  });

  test('invalid peer options, as createPeer does', async () => {
    const wrong = run({ peer: { lease: -5 } });
    await expect(wrong).rejects.toMatchObject({ code: 'ERR_CONFIG', field: 'lease' });
  });

  test('a scenario that is not a function', async () => {
    await expect(run({}, 7)).rejects.toThrow('the scenario must be a function, received 7');
  });
});

describe('swarm() rejects', () => {
  test.each([
    [{ kinds: ['crush'] }, 'unknown fault kind "crush". Valid kinds: crash, disk, '],
    [{ for: -1 }, 'the "for" option must be a number of milliseconds'],
    [{ since: 1 }, 'unknown option "since". Valid options: for, kinds, requests, resets'],
  ])('%j', (options, message) => {
    expect(() => Reflect.apply(swarm, undefined, [options])).toThrow(message);
  });
});

describe('the scenario API rejects', () => {
  const calls: readonly (readonly [string, (sim: Sim) => unknown, string])[] = [
    [
      'an unknown node',
      (sim) => sim.node('z'),
      'unknown node "z". Use a node id (a, b, c) or an index from 0 to 2',
    ],
    ['a negative sleep', (sim) => sim.sleep(-1), 'Cannot sleep: the duration must be a number of'],
    ['a negative pause', (sim) => sim.node('a').pause(-1), 'Cannot pause a: the duration must be'],
    ['a huge clock jump', (sim) => sim.node('a').clock.jump(1e15), 'Cannot set the clock of a'],
    [
      'a drift that stops the clock',
      (sim) => sim.node('a').clock.drift(-1e6),
      'the drift must be an integer',
    ],
    [
      'a program that is not a function',
      (sim) => Reflect.apply(sim.node('a').run, sim.node('a'), [7]),
      'a fun',
    ],
    [
      'a speedup factor',
      (sim) => sim.link('a', 'b').slow(0.5),
      'the factor must be a number from 1',
    ],
    [
      'a fractional count',
      (sim) => sim.link('a', 'b').drop().times(0.5),
      'the count must be an integer',
    ],
    [
      'a probability above 1',
      (sim) => sim.random.chance(2),
      'the probability must be a number from 0 to 1',
    ],
    [
      'a node in place of a group',
      (sim) => Reflect.apply(sim.partition, sim, [['a', 'b']]),
      'Cannot partition: a group must be a list of nodes, received "a"',
    ],
    [
      'null as partition options',
      (sim) => Reflect.apply(sim.partition, sim, ['halves', null]),
      'Cannot partition: options must be an object, received null',
    ],
    [
      'a partition order that is not a list',
      (sim) => Reflect.apply(sim.partition, sim, ['halves', { order: 'abc' }]),
      'Cannot partition: the "order" option must be a list of nodes, received "abc"',
    ],
    [
      'a duplicate node in a partition order',
      (sim) => sim.partition('halves', { order: ['a', 'b', 0] }),
      'Cannot partition: node 0 is already listed in the "order" option',
    ],
    [
      'a goal without a name',
      (sim) => Reflect.apply(sim.sometimes, sim, [5]),
      'Cannot declare a goal: its name must be a string, received 5',
    ],
    ['an empty list to pick from', (sim) => sim.random.pick([]), 'the list must not be empty'],
    ['a reversed range', (sim) => sim.random.between(2, 1), 'the upper bound must be'],
  ];

  test.each(calls)('%s', async (_, call, message) => {
    await runSim({}, (sim) => {
      expect(() => call(sim)).toThrow(TypeError);
      expect(() => call(sim)).toThrow(message);
    });
  });

  test('an unknown network option for crash()', async () => {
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

describe('replay tokens', () => {
  test.each([
    { fingerprint: '0f3c9a21', seed: 0, kept: null },
    { fingerprint: '0f3c9a21', seed: Number.MAX_SAFE_INTEGER, kept: [] },
    { fingerprint: '0f3c9a21', seed: 7, kept: [0, 1, 31, 32, 199] },
  ])('encode and decode the run %j', (name) => {
    expect(parseToken(formatToken(name))).toEqual({ ...name, version: coreVersion });
    expect(formatToken(name).length).toBeLessThan(200);
  });
});

describe('shrinkList()', () => {
  test.each([
    [[], 1],
    [[7], 20],
    [[3, 4], 40],
    [[0, 15], 40],
  ])('shrinks a list to %j', async (needed, triesMax) => {
    let tries = 0;
    const items = Array.from({ length: 16 }, (_, index) => index);
    const found = await shrinkList(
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

test('the trace callback receives the trace of a replay that passes', async () => {
  const { token } = await runSim({ seeds: 3 }, ({ seed }) => {
    expect(seed).not.toBe(2);
  }).catch((failure) => failure);
  const traces: unknown[] = [];
  await runSim({ seeds: 3, replay: token, trace: (trace) => traces.push(trace) }, nothing);
  expect(traces).toHaveLength(1);
});
