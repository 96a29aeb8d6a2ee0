/** Claims that outlive their session or their call, or that block a retry by the same peer. */

import { describe, expect } from 'vitest';
import { goalsOf } from '../../support/goals/goals.ts';
import { effectsOf } from '../../support/rule-checks/run-checks.ts';
import { simTest } from '../../support/rule-checks/sim-test.ts';
import { ask, failed, granted } from './asked.ts';

// etcd 11456 and 16221: a client's lease expires while it waits in a mutex queue. When the key
// ahead of its own is deleted, it assumes that its turn has come. The lock is then granted both to
// an expired session and to another client.
//
// In lockmesh, a waiting claim depends on the same sessions as a held one (rule 6.9). Its votes
// stop counting before any voter drops it (6.3, 6.4), regardless of which rounds end ahead of it.
simTest(
  'scenario 6: a waiter whose session expired is not granted by a release',
  { network: 1, seeds: 10 },
  async (sim) => {
    const held = await sim.node('b').peer.acquire('x');
    const waiter = ask(sim, 'a', 'x');
    await sim.sleep(20);
    const next = ask(sim, 'c', 'x');
    await sim.sleep(20);
    // Peer a has its votes, and waits only for this RELEASE, which is first in its buffer.
    const sent = sim.at('release sent', { node: 'b', with: 'a' });
    await held.release();
    await sent;
    sim.node('a').pause();
    const pausedAt = sim.now;
    const lock = await granted(sim, next);
    expect(next.grantedAt - pausedAt).toBeGreaterThan(0.7 * sim.mesh.lease);
    expect(effectsOf(sim)['leases expired']).toBeGreaterThanOrEqual(2);

    const read = sim.at('release delivered', { node: 'a', timeout: 1 });
    sim.node('a').resume();
    sim.sometimes('the release is read', await read.then(Boolean, () => false));
    await sim.sleep(2_000);
    expect([waiter.lock, waiter.code, lock.held]).toEqual([null, null, true]);

    await lock.release();
    expect((await granted(sim, waiter, 10)).token).toBeGreaterThan(lock.token);
  },
);

// node-redlock 369: an attempt gets too few votes, and gives up without returning them in time.
// Those votes block the same caller's next attempt, and this repeats forever.
//
// In lockmesh, ABORT ends the votes of a failed attempt (rule 5.5). It uses the same link, so it
// arrives before the next PREPARE. If the link breaks, LIVE ends them by omitting the round (3.4).
describe('scenario 9: the next attempt of the same peer', () => {
  simTest('is not blocked by the votes for the previous attempt', { network: 1 }, async (sim) => {
    const partition = sim.partition('isolate');
    expect(await failed(sim, ask(sim, 'a', 'x', { timeout: 500 }))).toBe('ERR_LOCK_TIMEOUT');
    const again = ask(sim, 'a', 'x', { timeout: 500 });
    expect(await failed(sim, again)).toBe('ERR_LOCK_TIMEOUT');
    // b and c have not responded. The PREPARE and ABORT messages from a are still in flight.
    expect(effectsOf(sim)['messages held']).toBeGreaterThanOrEqual(4);
    const voted = sim.at('vote delivered', { node: 'a', timeout: 10 });
    partition.heal();
    const lock = await granted(sim, ask(sim, 'a', 'x'), 10);
    await voted;

    await lock.release();
    await sim.sleep(10);
    await granted(sim, ask(sim, 'b', 'x'), 5);
    expect(sim.node('a').peer.status()).toMatchObject({ held: 0, pending: 0 });
  });

  simTest('is not blocked by votes whose ABORT was lost', { network: 1 }, async (sim) => {
    const lost = ['b', 'c'].map((id) => sim.link('a', id).drop('abort').once());
    for (const id of ['b', 'c']) sim.link(id, 'a').hold();
    expect(await failed(sim, ask(sim, 'a', 'x', { timeout: 500 }))).toBe('ERR_LOCK_TIMEOUT');
    for (const id of ['b', 'c']) sim.link(id, 'a').release();
    await sim.sleep(5);
    expect(lost.map(({ count }) => count)).toEqual([1, 1]);

    const again = ask(sim, 'a', 'x');
    await granted(sim, again);
    // The first frame of the new attempt reveals the gap, so the links reconnect.
    expect(again.grantedAt - again.askedAt).toBeLessThan(200);
    expect(goalsOf(sim)).toContain('a link was closed for a gap in its frames');
    expect(goalsOf(sim)).toContain('an entry was ended by not being named');
  });
});

// Several clients race their own timeout against the response. The call fails, and a moment later
// the lock is granted to a caller that has left, so it is never released.
//
// In lockmesh, the core decides which came first. An abandoned round is aborted, and later messages
// about it are ignored (rules 5.4, 5.5).
describe('scenario 9: a release that races a timeout leaves no lock without a caller', () => {
  const exact = { drift: 0, offset: 0 };
  const nodes = ['a', 'b', 'c'].map((id) => ({ id, clock: exact }));

  for (const early of [2, 0.5]) {
    simTest(`sent ${early} ms before the timeout`, { nodes, network: 1 }, async (sim) => {
      const held = await sim.node('b').peer.acquire('x');
      const waiter = ask(sim, 'a', 'x', { timeout: 500 });
      await sim.sleep(500 - early);
      const sent = sim.at('release sent', { node: 'b', with: 'a', timeout: 0.1 });
      await held.release();
      await sent;
      await sim.sleep(5);

      // The release takes 1 ms to arrive.
      const isInTime = early > 1;
      expect(waiter.code).toBe(isInTime ? null : 'ERR_LOCK_TIMEOUT');
      const { held: count, pending } = sim.node('a').peer.status();
      expect({ count, pending }).toEqual({ count: isInTime ? 1 : 0, pending: 0 });
      const tried = await sim.node('c').peer.tryAcquire('x');
      expect(tried === null).toBe(isInTime);
    });
  }
});
