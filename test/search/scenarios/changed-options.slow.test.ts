/**
 * Changes mesh options in a rolling update, one node at a time. The simulation itself checks that a
 * lock never has two holders.
 */

import { describe, expect, test } from 'vitest';
import {
  formatTrace,
  readTrace,
  type Sim,
  type SimChangedOptions,
  type SimPeerOptions,
} from '../../../src/sim/index.ts';
import { checkTrace, runSim } from '../../support/rule-checks/with-rules.ts';

const rollouts: readonly [string, SimPeerOptions, SimChangedOptions][] = [
  ['a shorter lease', { lease: 8_000 }, { lease: 1_000 }],
  ['a longer lease', { lease: 1_000 }, { lease: 8_000 }],
  ['a majority quorum', { lease: 1_000, quorum: 'unanimous' }, { quorum: 'majority' }],
  ['a unanimous quorum', { lease: 1_000 }, { quorum: 'unanimous' }],
  ['a different maxClockDrift', { lease: 1_000 }, { maxClockDrift: 0.05 }],
  ['a mesh with members', { lease: 1_000 }, { members: true }],
  ['a new voter address', { lease: 1_000 }, { members: true, voters: ['a', 'b:7500', 'c'] }],
];

async function roll(sim: Sim, ids: string, peer: SimChangedOptions): Promise<void> {
  for (const id of ids) await (await sim.node(id).restart({ peer })).ready();
}

function votersOf(sim: Sim, id: string): string {
  const { voters } = sim.node(id).peer.status();
  return voters.map((voter) => voter.id).join('');
}

describe.each([false, true])('with state files: %s', (disk) => {
  const nodes = [...'abcde'].map((id, at) => ({ id, disk, spare: at > 2 }));

  test.each(rollouts)('a lock survives a rolling update to %s', async (_, before, after) => {
    await runSim({ nodes, peer: before, seeds: 5 }, async (sim) => {
      const first = await sim.node('a').peer.acquire('x');
      await roll(sim, 'bc', after);
      const second = sim.node('b').peer.acquire('x');
      await sim.sleep(20_000);
      expect(first.held).toBe(true);
      expect(sim.node('a').peer.status().epoch).toBeGreaterThan(0);
      await first.release();
      await roll(sim, 'a', after);
      expect((await second).token).toBeGreaterThan(first.token);
      await sim.converge(1_000);
    });
  });

  test('an added voter holds its lock while the other voters restart', async () => {
    await runSim({ nodes, peer: { lease: 1_000 }, seeds: 5 }, async (sim) => {
      const peer = { voters: [...'abcde'] };
      await roll(sim, 'de', peer);
      const lock = await sim.node('d').peer.acquire('x');
      expect(votersOf(sim, 'd')).toBe('abc');
      await roll(sim, 'abc', peer);
      await sim.sleep(3_000);
      expect([...'abcde'].map((id) => votersOf(sim, id))).toEqual(Array(5).fill('abcde'));
      expect(lock.held).toBe(true);
    });
  });

  test('one node with different options changes nothing, and can acquire locks', async () => {
    await runSim({ nodes, peer: { lease: 1_000 } }, async (sim) => {
      await roll(sim, 'c', { quorum: 'unanimous' });
      await sim.sleep(30_000);
      const { peer } = sim.node('c');
      await using lock = await peer.acquire('x');
      expect(lock.held).toBe(true);
      expect(peer.status()).toMatchObject({ epoch: 0, quorum: 2 });
    });
  });

  test('the trace of a rolling update can be replayed', async () => {
    let text = '';
    const trace = (events: Parameters<typeof formatTrace>[0]): void => {
      text = formatTrace(events);
    };
    await runSim({ nodes, peer: { lease: 2_000 }, trace }, async (sim) => {
      await roll(sim, 'dab', { lease: 1_000, voters: ['a', 'b', 'd'] });
      await sim.until(() => votersOf(sim, 'a') === 'abd');
      await sim.node('a').peer.acquire('x');
    });
    expect(checkTrace(readTrace(text))).toMatchObject({ findings: [], grants: 1, unjudged: [] });
  });
});
