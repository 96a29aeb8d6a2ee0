/** Voters that restart, and forget the votes that they have cast. */

import { describe, expect } from 'vitest';
import { goalsOf } from '../../support/goals/goals.ts';
import { effectsOf } from '../../support/rule-checks/run-checks.ts';
import { simTest } from '../../support/rule-checks/sim-test.ts';
import { ask, cut, granted, lossOf } from './asked.ts';

// The README of dsync (MinIO) describes this failure: lock servers keep their votes in memory. With
// three of eight servers down, a lock is acquired with the votes of servers 1 to 5. Servers 4 and 5
// crash, and then 4 to 8 start. These five have no state, so they grant the lock again while the
// first holder is still running.
//
// In lockmesh, a restarted voter casts no vote (rule 7.1) until every other voter has reported the
// locks that it holds (7.2, 7.3), or until the forgotten votes have expired, after one lease.
describe('scenario 1: volatile votes, eight voters', () => {
  simTest('five restarted voters learn of the held lock', { nodes: 8, network: 1 }, async (sim) => {
    for (const id of ['f', 'g', 'h']) sim.node(id).crash();
    const first = await sim.node('a').peer.acquire('x');
    for (const id of ['d', 'e']) sim.node(id).crash();
    expect(effectsOf(sim)['votes forgotten']).toBe(2);
    await Promise.all(['d', 'e', 'f', 'g', 'h'].map((id) => sim.node(id).restart()));

    const second = ask(sim, 'h', 'x');
    await sim.sleep(3 * sim.mesh.lease);
    expect(first.held).toBe(true);
    expect(second).toMatchObject({ lock: null, code: null });
    expect(goalsOf(sim)).toContain('a held claim was told to a voter in recovery');

    await first.release();
    const releasedAt = sim.now;
    expect((await granted(sim, second)).token).toBeGreaterThan(first.token);
    expect(second.grantedAt - releasedAt).toBeLessThan(10);
  });

  simTest(
    'five restarted voters that cannot reach the holder wait for a lease',
    { nodes: 8, network: 1 },
    async (sim) => {
      for (const id of ['f', 'g', 'h']) sim.node(id).crash();
      const first = await sim.node('a').peer.acquire('x');
      const loss = lossOf(sim, first);
      sim.partition([['a', 'b', 'c']]);
      for (const id of ['d', 'e']) sim.node(id).crash();
      const restartedAt = sim.now;
      await Promise.all(['d', 'e', 'f', 'g', 'h'].map((id) => sim.node(id).restart()));

      const second = ask(sim, 'h', 'x');
      const lock = await granted(sim, second);
      expect(effectsOf(sim)['votes forgotten']).toBe(2);
      expect(loss).toMatchObject({ code: 'ERR_LOCK_LOST' });
      expect(loss.at).toBeLessThan(second.grantedAt);
      // Clock rates differ by 100 ppm.
      expect(second.grantedAt - restartedAt).toBeGreaterThan(sim.mesh.lease - 2);
      expect(second.grantedAt - restartedAt).toBeLessThan(sim.mesh.lease + 100);
      expect(lock.token).toBeGreaterThan(first.token);
    },
  );
});

// Redis's Redlock page recommends "delayed restarts" for the same reason: a node that restarts
// without its state during a lock's lifetime allows a second majority. See rules 7.1 to 7.3.
describe('scenario 12: a voter restarts and forgets its votes', () => {
  simTest('it votes again for the holder, not for a cut-off rival', { network: 1 }, async (sim) => {
    cut(sim, 'a', 'c');
    const first = await sim.node('a').peer.acquire('x');
    sim.node('b').crash();
    expect(effectsOf(sim)['votes forgotten']).toBe(1);
    const settled = sim.at('settled delivered', { node: 'b', with: 'a' });
    await sim.node('b').restart();
    await settled;

    const second = ask(sim, 'c', 'x');
    await sim.sleep(3 * sim.mesh.lease);
    // The lock is held by a's own vote, and by the vote that b cast again after learning of it.
    expect(first.held).toBe(true);
    expect(second.lock).toBe(null);
    expect(goalsOf(sim)).toContain('a held claim was told to a voter in recovery');
    expect(goalsOf(sim)).toContain('a held claim gained a vote');

    await first.release();
    expect((await granted(sim, second, 10)).token).toBeGreaterThan(first.token);
  });

  simTest('it waits for a lease if it cannot reach the holder', { network: 1 }, async (sim) => {
    cut(sim, 'a', 'c');
    const first = await sim.node('a').peer.acquire('x');
    const loss = lossOf(sim, first);
    sim.node('b').crash();
    cut(sim, 'a', 'b');
    const restartedAt = sim.now;
    await sim.node('b').restart();

    const second = ask(sim, 'c', 'x');
    const lock = await granted(sim, second);
    expect(loss.at).toBeLessThan(second.grantedAt);
    expect(second.grantedAt - restartedAt).toBeGreaterThan(sim.mesh.lease - 2);
    expect(lock.token).toBeGreaterThan(first.token);
    expect(goalsOf(sim)).toContain('a voter left recovery after a lease');
  });

  simTest('the lock survives two concurrent restarts', { network: 1 }, async (sim) => {
    const first = await sim.node('a').peer.acquire('x');
    await sim.sleep(5);
    for (const id of ['b', 'c']) sim.node(id).crash();
    expect(effectsOf(sim)['votes forgotten']).toBe(2);
    const peers = await Promise.all(['b', 'c'].map((id) => sim.node(id).restart()));
    await Promise.all(peers.map((peer) => peer.ready()));
    expect(goalsOf(sim)).toContain('a voter left recovery when all had settled');

    expect(await sim.node('c').peer.tryAcquire('x')).toBe(null);
    await sim.sleep(3 * sim.mesh.lease);
    expect(first.held).toBe(true);
    expect(await sim.node('b').peer.tryAcquire('x')).toBe(null);
  });

  simTest('two voters cut off from the holder wait for a lease', { network: 1 }, async (sim) => {
    const first = await sim.node('a').peer.acquire('x');
    const loss = lossOf(sim, first);
    await sim.sleep(5);
    for (const id of ['b', 'c']) sim.node(id).crash();
    expect(effectsOf(sim)['votes forgotten']).toBe(2);
    sim.partition('isolate');
    const restartedAt = sim.now;
    await Promise.all(['b', 'c'].map((id) => sim.node(id).restart()));

    const second = ask(sim, 'c', 'x');
    const lock = await granted(sim, second);
    expect(loss.at).toBeLessThan(second.grantedAt);
    expect(second.grantedAt - restartedAt).toBeGreaterThan(sim.mesh.lease - 2);
    expect(lock.token).toBeGreaterThan(first.token);
  });
});

// A simpler recovery rule would let a restarted voter vote again once a quorum has sent it
// snapshots of their queues. That rule fails if a claim is held by a vote that it gained after the
// grant, together with a forgotten vote. Five million random steps that targeted this case did not
// find it (end of section 11). Rule 7.3 therefore waits for all voters, or for a lease.
simTest(
  'scenario 12: with five voters, recovery from a quorum of snapshots would be unsafe',
  { nodes: 5, network: 1 },
  async (sim) => {
    const joinD = cut(sim, 'a', 'd');
    cut(sim, 'a', 'e');
    const first = await sim.node('a').peer.acquire('x');
    const loss = lossOf(sim, first);
    await sim.sleep(5);
    cut(sim, 'a', 'c');
    const lastHeardByC = sim.now;

    // Two seconds later, b sends a vote to a, restarts, and cannot reach a. It can reach c, d and
    // e, but d and e have no entry for x.
    await sim.sleep(2_000);
    ask(sim, 'a', 'y', { timeout: 10 });
    await sim.at('vote delivered', { node: 'a', with: 'b', timeout: 5 });
    sim.node('b').crash({ network: 'reset' });
    cut(sim, 'a', 'b');
    expect(effectsOf(sim)['votes forgotten']).toBe(2);
    const restartedAt = sim.now;
    await sim.node('b').restart();
    await sim.at('settled delivered', { node: 'b', nth: 3, timeout: 500 });

    // d learns of x and votes. Peer a then counts its own vote, d's vote, and b's forgotten vote.
    const told = sim.at('vote delivered', { node: 'a', with: 'd', timeout: 1_000 });
    joinD();
    await told;
    expect(goalsOf(sim)).toContain('a held claim gained a vote');

    // e requests x and votes for itself. Once c has expired a's session, c votes for e too.
    const second = ask(sim, 'e', 'x');
    const voted = await sim.at('vote delivered', { node: 'e', with: 'c' });
    expect(voted.at - lastHeardByC).toBeGreaterThan(sim.mesh.lease - 10);
    expect(effectsOf(sim)['leases expired']).toBe(1);

    // b would complete e's quorum. It must not vote yet, because a still counts its forgotten vote.
    expect(first.held).toBe(true);
    const b = sim
      .node('e')
      .peer.status()
      .voters.find(({ id }) => id === 'b');
    expect(b?.state).toBe('recovering');
    expect(second.lock).toBe(null);

    const lock = await granted(sim, second);
    expect(loss).toMatchObject({ code: 'ERR_LOCK_LOST' });
    expect(loss.at).toBeLessThan(second.grantedAt);
    expect(loss.at).toBeGreaterThan(voted.at);
    expect(loss.at - restartedAt).toBeLessThan(sim.mesh.lease);
    expect(lock.token).toBeGreaterThan(first.token);
  },
);
