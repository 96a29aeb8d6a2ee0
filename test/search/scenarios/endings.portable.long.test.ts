/** Coordinators that crash, and holders that release or shut down while their connections fail. */

import { describe, expect } from 'vitest';
import { goalsOf } from '../../support/goals/goals.ts';
import { releaseAtClose } from '../../support/release-at-close.ts';
import { effectsOf } from '../../support/rule-checks/run-checks.ts';
import { simTest } from '../../support/rule-checks/sim-test.ts';
import { ask, failed, granted, lossOf } from './asked.ts';

// The blocking problem of two-phase commit (Gray 1978; Skeen 1981): the coordinator crashes after
// the voters have voted yes, but before they learn the decision. They can neither commit nor abort.
//
// In lockmesh, a vote lasts for a lease. The crashed incarnation's session expires along with its
// entries (rules 4.6, 4.9), and entries that may have been held raise the floor (4.6). With a
// unanimous quorum, the mesh does wait for the crashed voter, and reports that it has no quorum.
describe('scenario 14: the coordinator crashes between prepare and commit', () => {
  simTest('with PREPARE in flight, the next grant takes a lease', { network: 1 }, async (sim) => {
    ask(sim, 'a', 'x');
    await sim.at('prepare sent', { node: 'a', with: 'c' });
    sim.node('a').crash({ network: 'reset' });
    const diedAt = sim.now;
    await sim.sleep(5);
    const second = ask(sim, 'b', 'x');
    await sim.node('a').restart();
    await granted(sim, second);
    expect(goalsOf(sim)).toContain('a voter kept entries of an older incarnation');
    expect(effectsOf(sim)['leases expired']).toBe(2);
    expect(second.grantedAt - diedAt).toBeGreaterThan(sim.mesh.lease - 2);
    expect(second.grantedAt - diedAt).toBeLessThan(sim.mesh.lease + 10);
  });

  simTest('with COMMIT lost, the next token is still greater', { network: 1 }, async (sim) => {
    const first = ask(sim, 'a', 'x');
    await sim.at('commit sent', { node: 'a', with: 'c' });
    const lostBefore = effectsOf(sim)['messages lost'] ?? 0;
    sim.node('a').crash({ network: 'reset, tail lost' });
    const diedAt = sim.now;
    const token = first.lock?.token ?? Number.POSITIVE_INFINITY;
    const heard = sim.at('commit delivered', { timeout: 5 });
    expect(await heard.then(Boolean, () => false)).toBe(false);
    expect(effectsOf(sim)['messages lost']).toBe(lostBefore + 2);

    const second = ask(sim, 'b', 'x');
    const lock = await granted(sim, second);
    expect(second.grantedAt - diedAt).toBeLessThan(sim.mesh.lease + 10);
    // Only the crashed application knew that the lock was held, but the voters allow for that case.
    expect(lock.token).toBeGreaterThan(token);
  });

  const nodes = ['a', 'b', 'c'].map((id) => ({ id, clock: { drift: 0, offset: 0 } }));
  simTest('an older waiting call gets a greater token', { nodes, network: 1 }, async (sim) => {
    const links = ['a', 'c'].map((id) => sim.link('b', id));
    for (const link of links) link.hold();
    const second = ask(sim, 'b', 'x');
    await sim.sleep(5);
    const first = ask(sim, 'a', 'x');
    await sim.at('commit sent', { node: 'a', with: 'c' });
    const token = first.lock?.token ?? Number.POSITIVE_INFINITY;
    sim.node('a').crash({ network: 'reset, tail lost' });
    for (const link of links) link.release();

    // The second call's ticket is smaller than the token that a was granted.
    const lock = await granted(sim, second);
    expect(goalsOf(sim)).toContain('a token was raised');
    expect(lock.token).toBeGreaterThan(token);
  });

  const unanimous = { network: 1, peer: { quorum: 'unanimous' } } as const;
  simTest('a unanimous mesh grants nothing until it restarts', unanimous, async (sim) => {
    ask(sim, 'a', 'x');
    await sim.at('prepare sent', { node: 'a', with: 'c' });
    sim.node('a').crash({ network: 'reset' });
    await sim.sleep(5);
    const second = ask(sim, 'b', 'x');
    expect(await failed(sim, second)).toBe('ERR_NO_QUORUM');
    await sim.sleep(sim.mesh.lease);
    expect(effectsOf(sim)['leases expired']).toBe(2);

    await sim.node('a').restart();
    await expect(sim).toConvergeWithin(sim.mesh.lease);
    await granted(sim, ask(sim, 'b', 'x'), 10);
  });
});

// Curator 1193: the connection is down while a lock is released. The delete is lost or retried
// forever, and the lock stays with a client that no longer wants it.
//
// In lockmesh, a release takes effect immediately for the holder. The voters learn of it on
// reconnecting, because LIVE omits the round (rule 3.4). Otherwise, the session expires (6.3).
describe('scenario 15: RELEASE during connection loss', () => {
  simTest('the waiter gets the lock soon after a reconnect', { network: 1 }, async (sim) => {
    const first = await sim.node('a').peer.acquire('x');
    const second = ask(sim, 'b', 'x');
    await sim.sleep(50);
    const partition = sim.partition('isolate', { breaks: true });
    await first.release();
    expect(first.held).toBe(false);
    await sim.sleep(1_000);
    expect(second.lock).toBe(null);

    partition.heal();
    const healedAt = sim.now;
    const lock = await granted(sim, second);
    // The maximum redial delay, plus a few round trips.
    expect(second.grantedAt - healedAt).toBeLessThan(1_100);
    expect(lock.token).toBeGreaterThan(first.token);
    expect(goalsOf(sim)).toContain('an entry was ended by not being named');
  });

  simTest('without a reconnect, the lock is freed within a lease', { network: 1 }, async (sim) => {
    const first = await sim.node('a').peer.acquire('x');
    const second = ask(sim, 'b', 'x');
    await sim.sleep(50);
    const cutAt = sim.now;
    sim.partition('isolate', { breaks: true });
    await first.release();
    const lock = await granted(sim, second);
    expect(second.grantedAt - cutAt).toBeLessThan(sim.mesh.lease + 10);
    expect(lock.token).toBeGreaterThan(first.token);
  });
});

// A deploy sends SIGTERM to a holder. If that acts as a crash, the next holder waits a whole lease.
// If the shutdown waits for unresponsive servers, it hangs until the process is killed.
//
// In lockmesh, `close` aborts the holders, sends their releases in one message (section 7), and
// waits at most one second for its connections to close.
describe('scenario 15: SIGTERM', () => {
  simTest('a holder that closes hands off its lock immediately', { network: 1 }, async (sim) => {
    const first = releaseAtClose(await sim.node('a').peer.acquire('x'));
    const loss = lossOf(sim, first);
    const second = ask(sim, 'b', 'x');
    await sim.sleep(50);
    const calledAt = sim.now;
    await sim.node('a').stop();
    expect(sim.now - calledAt).toBeLessThan(100);
    expect(loss).toEqual({ at: calledAt, code: 'ERR_PEER_CLOSED' });
    const lock = await granted(sim, second);
    expect(second.grantedAt - calledAt).toBeLessThan(5);
    expect(lock.token).toBeGreaterThan(first.token);
  });

  simTest('a holder that drains may finish its work', { network: 1 }, async (sim) => {
    const first = await sim.node('a').peer.acquire('x');
    const second = ask(sim, 'b', 'x');
    const third = ask(sim, 'a', 'y');
    await granted(sim, third);
    await sim.sleep(50);
    const calledAt = sim.now;
    const stopped = sim.node('a').stop({ drain: 5_000 });
    await sim.sleep(1);
    const late = ask(sim, 'a', 'z');
    await sim.sleep(299);
    expect([first.held, second.lock]).toEqual([true, null]);
    expect(late.code).toBe('ERR_PEER_CLOSED');

    await third.lock?.release();
    await first.release();
    await stopped;
    expect(sim.now - calledAt).toBeLessThan(400);
    await granted(sim, second, 10);
  });

  simTest('an isolated peer stops without hanging', { network: 1 }, async (sim) => {
    const first = releaseAtClose(await sim.node('a').peer.acquire('x'));
    const loss = lossOf(sim, first);
    const waiting = ask(sim, 'b', 'x');
    await sim.sleep(50);
    sim.partition('isolate');
    const calledAt = sim.now;
    const other = ask(sim, 'a', 'y');
    await sim.node('a').stop({ drain: 500 });
    expect(other.code).toBe('ERR_PEER_CLOSED');
    expect(loss.code).toBe('ERR_PEER_CLOSED');
    expect(loss.at - calledAt).toBeLessThan(501);
    expect(sim.now - calledAt).toBeLessThan(500 + 1_000 + 100);
    expect(effectsOf(sim)['messages held']).toBeGreaterThan(0);

    const lock = await granted(sim, waiting);
    expect(waiting.grantedAt - calledAt).toBeLessThan(sim.mesh.lease + 10);
    expect(lock.token).toBeGreaterThan(first.token);
  });
});
