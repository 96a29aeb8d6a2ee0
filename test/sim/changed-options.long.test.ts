/**
 * Mesh options that change by a rollout, one node after the other. The simulation itself checks
 * that a lock has never two holders.
 */

import { expect, test } from 'vitest';
import type { PeerWarning } from '../../src/peer/api/events.ts';
import {
  checkTrace,
  formatTrace,
  readTrace,
  runSim,
  type SimPeerOptions,
} from '../../src/sim/index.ts';

const rollouts: readonly [string, SimPeerOptions, SimPeerOptions][] = [
  ['a shorter lease', { lease: 8_000 }, { lease: 1_000 }],
  ['a longer lease', { lease: 1_000 }, { lease: 8_000 }],
  ['a majority in place of all', { lease: 1_000, quorum: 'unanimous' }, { quorum: 'majority' }],
  ['all in place of a majority', { lease: 1_000 }, { quorum: 'unanimous' }],
  ['other clocks', { lease: 1_000 }, { maxClockDrift: 0.05 }],
];

test.each(rollouts)('a rollout of %s grants no lock twice', async (_, before, after) => {
  await runSim({ peer: before, seeds: 5 }, async (sim) => {
    const [a, b, c] = sim.nodes;
    if (a === undefined || b === undefined || c === undefined) throw new Error('Three nodes');
    const first = await a.peer.acquire('x');
    await b.restart({ peer: after });
    await c.restart({ peer: after });
    const second = b.peer.acquire('x', { timeout: 60_000 });
    await sim.sleep(20_000);
    expect(b.peer.status().state).toBe('starting');
    await a.restart({ peer: after });
    expect((await second).token).toBeGreaterThan(first.token);
    await Promise.all(sim.nodes.map(({ peer }) => peer.ready()));
  });
});

test('the first node of the rollout says what to do, and the others go on', async () => {
  await runSim({ peer: { lease: 1_000 } }, async (sim) => {
    const warnings: PeerWarning[] = [];
    const peer = await sim.node('c').restart({ peer: { lease: 2_000 } });
    peer.on('warning', (warning) => warnings.push(warning));
    await sim.sleep(30_000);
    await using lock = await sim.node('a').peer.acquire('x');
    expect(lock.held).toBe(true);
    expect(peer.status().state).toBe('starting');
    const [warning, ...others] = warnings.filter(({ type }) => type === 'mesh-options');
    expect(others).toEqual([]);
    expect(warning?.message).toMatch(/the option lease is 1000 on [ab] and 2000 on c, but must/);
    expect(warning?.message).toContain('stop all peers, then start all of them');
  });
});

test('a node that gives way names no time after which it votes', async () => {
  await runSim({ peer: { lease: 5_000 } }, async (sim) => {
    await sim.node('b').restart({ peer: { lease: 4_000 } });
    const peer = await sim.node('c').restart({ peer: { lease: 4_000 } });
    const refused = await peer.acquire('x', { timeout: 3_000 }).catch((error: Error) => error);
    expect(refused).toMatchObject({ code: 'ERR_LOCK_TIMEOUT' });
    expect(String(refused)).toContain('0 of 3 voters are available, 2 are needed. Check a (');
    expect(String(refused)).toContain('c (does not vote, because a voter has other mesh options)');
  });
});

test('a node that restarts with the old options does not wait for the new ones', async () => {
  await runSim({ peer: { lease: 1_000 } }, async (sim) => {
    await sim.node('c').restart({ peer: { lease: 2_000 } });
    await sim.sleep(5_000);
    const peer = await sim.node('b').restart();
    await peer.ready();
    await using lock = await sim.node('a').peer.acquire('x');
    expect(lock.held).toBe(true);
  });
});

test('the trace of a voter that waits for its old lease can be replayed', async () => {
  const nodes = ['a', 'b', 'c'].map((id) => ({ id, disk: true }));
  let text = '';
  const trace = (events: Parameters<typeof formatTrace>[0]): void => {
    text = formatTrace(events);
  };
  await runSim({ nodes, peer: { lease: 2_000 }, seeds: 1, trace }, async (sim) => {
    await Promise.all(sim.nodes.map((node) => node.restart({ peer: { lease: 1_000 } })));
    await sim.node('a').peer.acquire('x');
  });
  expect(text).toContain('"oldLeaseMs":2000');
  expect(checkTrace(readTrace(text))).toMatchObject({ findings: [], grants: 1, unjudged: [] });
});
