/** `runSim` with the `discovery` option, and the methods of `sim.deployment`. */

import { describe, expect, test } from 'vitest';
import { peerParts } from '../../../src/peer/peer-parts.ts';
import { type Sim, type SimOptions, swarm } from '../../../src/sim/index.ts';
import { allowTwoMeshes, checkAtRest } from '../../support/rule-checks/run-checks.ts';
import { runSim } from '../../support/rule-checks/with-rules.ts';

/** With these options, a mesh bootstraps within three seconds. */
const quick = { discovery: { cache: 0, lag: 0 }, peer: { discoveryDelay: 0, lease: 2_000 } };

function listOf(sim: Sim, id: string): readonly string[] | undefined {
  return sim.node(id).peer.status().discovery?.list;
}

function resultsOf(sim: Sim, id: string): readonly string[] | undefined {
  return sim
    .node(id)
    .peer.status()
    .discovery?.addresses.map(({ result }) => result);
}

describe('a deployment', () => {
  test('reports its lease even without instances', async () => {
    await runSim({ ...quick, nodes: 0 }, ({ mesh }) => expect(mesh.lease).toBe(2_000));
  });

  test('runs one program on all instances, during scaling and a rolling update', async () => {
    const holders = new Set<string>();
    await runSim({ ...quick, nodes: 1, twice: true }, async ({ deployment, nodes }) => {
      deployment.run(({ id, peer }) => peer.locks.request('x', () => holders.add(id)));
      await deployment.scale(2);
      await deployment.roll();
      await deployment.scale(1);
      expect(nodes.map(({ zone }) => zone)).toEqual(['zone-1', 'zone-2', 'zone-3', 'zone-1']);
      expect(nodes.filter(({ isUp }) => isUp)).toEqual(deployment.instances);
      expect(deployment.voters).toEqual(deployment.instances);
      expect(deployment.instances).toHaveLength(1);
    });
    expect([...holders]).toEqual(expect.arrayContaining(['a', 'c', 'd']));
  });

  test('gives each process a new peer id, and never starts a removed instance', async () => {
    await runSim({ ...quick, nodes: 2 }, async (sim) => {
      const { id } = sim.node('a').peer;
      expect((await sim.node('a').restart()).id).not.toBe(id);
      sim.deployment.kill('b');
      await sim.converge(10_000);
      expect(sim.node('b').isUp).toBe(false);
      await expect(sim.node('b').restart()).rejects.toThrow('the instance was removed');
    });
  });

  test('has addresses that refuse after a crash and are unresponsive after a kill', async () => {
    await runSim({ discovery: { lag: 0 }, cold: true }, async (sim) => {
      await sim.sleep(1);
      sim.node('b').crash();
      sim.deployment.kill('c', { lag: 60_000 });
      await sim.sleep(45_000);
      expect(resultsOf(sim, 'a')).toEqual(['answers', 'refuses', 'silent']);
    });
  });

  test('fails a run with split brain, unless the scenario allows it', async () => {
    const evict = (allowedMs: number) => {
      return runSim({ ...quick, nodes: 1 }, async (sim) => {
        allowTwoMeshes(sim, allowedMs);
        sim.deployment.isolate('zone-1');
        sim.deployment.unlist('a');
        sim.deployment.add({ boot: 0 });
        await sim.until(() => sim.deployment.voters.length === 2);
      });
    };
    await expect(evict(0)).rejects.toMatchObject({ source: 'one-mesh' });
    await evict(60_000);
  });
});

describe('discovery', () => {
  test('lists an instance after its lag and the cache, and may reuse its address', async () => {
    const discovery = { cache: 5_000, cachePerZone: true, lag: 0, reuse: 1 };
    await runSim({ ...quick, discovery, nodes: 1 }, async (sim) => {
      const sinceMs = sim.now;
      sim.deployment.add({ lag: 10_000 });
      await sim.until(() => listOf(sim, 'a')?.length === 2, { timeout: 17_000 });
      expect(sim.now - sinceMs).toBeGreaterThan(10_000);
      const before = listOf(sim, 'a');
      await sim.deployment.remove('b');
      await sim.until(() => listOf(sim, 'a')?.length === 1);
      sim.deployment.add();
      await sim.until(() => listOf(sim, 'a')?.length === 2);
      expect(listOf(sim, 'a')).toEqual(before);
    });
  });

  test('can truncate, freeze and fail its responses', async () => {
    const discovery = { cache: 0, lag: 0, records: 2 };
    await runSim({ ...quick, discovery, nodes: 1 }, async (sim) => {
      sim.deployment.freezeAnswers({ for: 3_000 });
      await sim.deployment.scale(3);
      await sim.sleep(2_900);
      expect(listOf(sim, 'a')).toHaveLength(1);
      await sim.sleep(2_000);
      expect(listOf(sim, 'a')).toHaveLength(2);
      sim.deployment.failAnswers({ zone: 'zone-1' });
      await sim.until(() => sim.node('a').peer.status().discovery?.waiting?.code === 'no-list');
    });
  });
});

describe('invalid input', () => {
  test.each<[unknown, string]>([
    [{ discovery: true }, 'options must be an object, received true'],
    [{ discovery: { ttl: 5 } }, 'unknown option "ttl". Valid options: cache, cachePerZone, lag'],
    [{ discovery: { cache: -1 } }, 'the "cache" option must be a number of milliseconds'],
    [{ discovery: { records: 0 } }, 'the "records" option must be an integer from 1 to 256'],
    [{ discovery: { reuse: true } }, 'the "reuse" option must be a number from 0 to 1'],
    [
      { discovery: { source: 'consul' } },
      'the "source" option must be one of dns, cluster-ip, folder',
    ],
    [
      { discovery: { source: 'folder', cache: 5 } },
      'the "cache" option cannot be used with source: \'folder\'',
    ],
    [
      { discovery: { source: 'kubernetes', cache: 5 } },
      'only supports the "lag", "reuse" and "zones" options',
    ],
    [
      { discovery: {}, nodes: [{ id: 'a', votes: false }] },
      'sets the "votes" or "disk" option. These options cannot be used with discovery',
    ],
    [{ discovery: {}, nodes: 0, peer: { quorum: 2 } }, 'omitted when "discover" is set'],
    [{ discovery: {}, nodes: 0, faults: swarm() }, 'the "nodes" option must be at least 1'],
    [
      { peer: { discover: 'peers:7400' } },
      'peer.discover is not supported in a simulation. Use the "discovery" option instead',
    ],
  ])('in the options %j is rejected', async (options, message) => {
    await expect(runSim(options as SimOptions, () => {})).rejects.toThrow(message);
  });

  test.each<[string, (sim: Sim) => unknown]>([
    ['an integer from 0 to 256, received 1.5', (sim) => sim.deployment.scale(1.5)],
    [
      'the "boot" option must be a number of milliseconds',
      (sim) => sim.deployment.add({ boot: -1 }),
    ],
    ['lease must be', (sim) => sim.deployment.roll({ peer: { lease: -1 } })],
    ['unknown node "z". Use a node id (a', (sim) => sim.deployment.remove('z')],
    [
      '"a" is not a known zone. Valid zones: zone-1, zone-2, zone-3',
      (sim) => sim.deployment.isolate('a'),
    ],
    [
      'the "for" option must be a number of milliseconds',
      (sim) => sim.deployment.failAnswers({ for: -1 }),
    ],
  ])('in a call is rejected: %s', async (message, call) => {
    const run = runSim({ cold: true, discovery: {}, nodes: 1 }, async (sim) => {
      await call(sim);
    });
    await expect(run).rejects.toThrow(message);
  });

  test('includes a call to sim.deployment without the discovery option', async () => {
    const run = runSim({ nodes: 1 }, (sim) => sim.deployment.scale(2));
    await expect(run).rejects.toThrow('the "discovery" option is not set');
  });
});

describe('checkAtRest() two leases after a rolling update', () => {
  const options = { discovery: {}, nodes: 4, peer: { lease: 2_000 }, seeds: 2 };
  async function roll(sim: Sim): Promise<void> {
    await sim.sleep(60_000);
    await sim.deployment.roll();
    await sim.sleep(2 * sim.mesh.lease);
  }

  test('allows the dials to the departed instances', async () => {
    await runSim(options, async (sim) => {
      await roll(sim);
      checkAtRest(sim);
    });
  });

  test('detects a single leaked timer', async () => {
    const run = runSim(options, async (sim) => {
      await roll(sim);
      peerParts.get(sim.node('e').peer)?.runtime.setTimer(1_000, () => {});
      checkAtRest(sim);
    });
    await expect(run).rejects.toThrow(/e still has \d+ active timers/);
  });
});
