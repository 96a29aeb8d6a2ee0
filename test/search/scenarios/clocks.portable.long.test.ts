/** Clocks that jump, stop or drift, and processes that do not notice time passing. */

import { describe, expect } from 'vitest';
import type { Sim } from '../../../src/sim/scenario/sim.ts';
import { goalsOf } from '../../support/goals/goals.ts';
import { effectsOf } from '../../support/rule-checks/run-checks.ts';
import { simTest } from '../../support/rule-checks/sim-test.ts';
import { ask, cut, granted, lossOf } from './asked.ts';

// Kleppmann's "How to do distributed locking" describes two Redlock failures. (1) One node's clock
// jumps ahead, so it drops a lock early, and forms a second majority with the nodes that never had
// the lock. (2) A client pauses for longer than the lock lasts, finds the responses in its buffers
// when it resumes, and trusts them.
describe('scenario 5: a forward jump of the wall clock', () => {
  // Rule 6.8: a voter uses only its monotonic clock to expire sessions.
  simTest('at the only voter that two rivals reach frees no lock', { network: 1 }, async (sim) => {
    cut(sim, 'a', 'c');
    const first = await sim.node('a').peer.acquire('x');
    sim.node('b').clock.jump(3 * sim.mesh.lease);
    expect(effectsOf(sim)['clocks jumped']).toBe(1);

    const second = ask(sim, 'c', 'x');
    await sim.sleep(2 * sim.mesh.lease);
    expect([first.held, second.lock]).toEqual([true, null]);
    await first.release();
    expect((await granted(sim, second, 10)).token).toBeGreaterThan(first.token);
  });

  // Rule 6.7: a holder cannot distinguish a jump from a suspension, so it gives up its lock early,
  // which is safe.
  simTest('at the holder makes it lose its lock early', { network: 1 }, async (sim) => {
    const first = await sim.node('a').peer.acquire('x');
    const loss = lossOf(sim, first);
    const second = ask(sim, 'c', 'x');
    await sim.sleep(100);
    sim.node('a').clock.jump(3 * sim.mesh.lease);
    expect(first.held).toBe(false);

    const lock = await granted(sim, second, sim.mesh.lease);
    expect(loss.at).toBeLessThan(second.grantedAt);
    expect(lock.token).toBeGreaterThan(first.token);
  });
});

describe('scenario 5: a pause longer than the lease, with responses in the buffer', () => {
  // Rule 6.4: the buffered votes echo a timestamp that is more than a lease old.
  simTest('a paused waiter ignores its expired votes', { network: 1, seeds: 10 }, async (sim) => {
    const first = ask(sim, 'a', 'x');
    await sim.at('vote sent', { node: 'c', with: 'a' });
    sim.node('a').pause();
    const pausedAt = sim.now;
    await sim.sleep(5);
    const second = ask(sim, 'c', 'x');
    const lock = await granted(sim, second);
    expect(second.grantedAt - pausedAt).toBeLessThan(sim.mesh.lease + 5);

    const read = sim.at('vote delivered', { node: 'a', timeout: 1 });
    sim.node('a').resume();
    // Buffered data may be lost, because the other peers have closed the connections meanwhile.
    sim.sometimes('the answers are read', await read.then(Boolean, () => false));
    await sim.sleep(1_000);
    expect([first.lock, lock.held]).toEqual([null, true]);
    await lock.release();
    expect((await granted(sim, first, 10)).token).toBeGreaterThan(lock.token);
  });

  // Rule 6.6, "lost is final": the deadline is checked before any received message.
  simTest('a paused holder has lost its lock when it resumes', { network: 1 }, async (sim) => {
    const store = { token: 0 };
    const write = (token: number): boolean => {
      if (token < store.token) return false;
      store.token = token;
      return true;
    };
    const first = await sim.node('a').peer.acquire('x');
    const loss = lossOf(sim, first);
    const second = ask(sim, 'c', 'x');
    await sim.sleep(1_000);
    expect(write(first.token)).toBe(true);
    sim.node('a').pause();
    const lock = await granted(sim, second);
    expect(write(lock.token)).toBe(true);

    sim.node('a').resume();
    // `held` is false before any timer or message is handled. The signal could not abort during the
    // pause.
    expect([first.held, loss.at]).toEqual([false, Number.POSITIVE_INFINITY]);
    expect(write(first.token)).toBe(false);
    await sim.until(() => loss.at <= sim.now, { timeout: 1 });
    expect(loss.code).toBe('ERR_LOCK_LOST');
    await sim.sleep(1_000);
    expect([first.held, lock.held]).toEqual([false, true]);
    expect(goalsOf(sim)).toContain(
      'a claim was granted while a holder that had lost it stood still',
    );
  });
});

// redis-semaphore 24: closing a laptop's lid suspends a whole set of virtual machines. Their
// monotonic clocks and timers stop, and on resuming, each assumes that no time has passed.
//
// In lockmesh, a holder adds to its monotonic clock the time that the wall clock has gained on it
// (rule 6.7).
describe('scenario 13: suspended virtual machines', () => {
  const suspendedMs = 90_000;

  simTest('the lock is lost if all peers are suspended', { network: 1 }, async (sim) => {
    const first = await sim.node('a').peer.acquire('x');
    const loss = lossOf(sim, first);
    const second = ask(sim, 'b', 'x');
    await sim.sleep(500);
    for (const node of sim.nodes) node.suspend(suspendedMs);
    await sim.sleep(suspendedMs);
    expect(effectsOf(sim)['processes suspended']).toBe(3);
    expect(first.held).toBe(false);

    const lock = await granted(sim, second, sim.mesh.lease);
    expect(loss.at).toBeLessThanOrEqual(second.grantedAt);
    expect(lock.token).toBeGreaterThan(first.token);
  });

  simTest('a holder suspended with one voter loses its lock', { network: 1 }, async (sim) => {
    const first = await sim.node('a').peer.acquire('x');
    await sim.sleep(500);
    for (const id of ['a', 'b']) sim.node(id).suspend(suspendedMs);
    await sim.sleep(suspendedMs);
    expect(first.held).toBe(false);

    // Voter b has seen no time pass (rule 6.8), but a itself reports that its round has ended.
    const second = ask(sim, 'c', 'x');
    const lock = await granted(sim, second, 2 * sim.mesh.lease);
    expect(lock.token).toBeGreaterThan(first.token);
    await expect(sim).toConvergeWithin(sim.mesh.lease);
  });
});

// Redlock, like every lease, relies on clocks that run at about the same rate. lockmesh assumes
// that rates differ by at most `maxClockDrift` (section 1). A stopped clock is the slowest case. It
// is harmless at a voter, which merely keeps entries that it could drop, and a holder detects it
// with its wall clock. A clock that runs too fast violates the assumption.
describe('scenario 16: clock drift around and beyond maxClockDrift', () => {
  /** The worst case: the last message between a and b is a response from b. */
  const cutAfterAnEcho = async (sim: Sim): Promise<void> => {
    await sim.node('a').peer.acquire('y');
    cut(sim, 'a', 'b');
  };

  simTest("a voter's stopped clock only delays the next grant", { network: 1 }, async (sim) => {
    cut(sim, 'a', 'c');
    const first = await sim.node('a').peer.acquire('x');
    const loss = lossOf(sim, first);
    sim.node('b').clock.freeze();
    cut(sim, 'a', 'b');
    const seen = sim.node('b').clock.monotonic;
    await sim.sleep(2 * sim.mesh.lease);
    expect(sim.node('b').clock.monotonic).toBe(seen);
    expect(loss.at).toBeLessThan(sim.now);
    // While its clock is stopped, b never expires a's session.
    expect(effectsOf(sim)['leases expired'] ?? 0).toBe(0);
    const early = ask(sim, 'c', 'x', { timeout: 1_000 });
    await sim.sleep(3_000);
    expect(early.lock).toBe(null);

    sim.node('b').clock.thaw();
    const second = ask(sim, 'c', 'x');
    const lock = await granted(sim, second);
    expect(second.grantedAt - second.askedAt).toBeLessThan(sim.mesh.lease + 2_000);
    expect(lock.token).toBeGreaterThan(first.token);
  });

  simTest('an isolated holder with a stopped clock loses its lock', { network: 1 }, async (sim) => {
    const first = await sim.node('a').peer.acquire('x');
    const second = ask(sim, 'c', 'x');
    await sim.sleep(100);
    sim.node('a').clock.freeze();
    sim.partition('isolate');
    const lock = await granted(sim, second);
    expect(first.held).toBe(false);
    expect(lock.token).toBeGreaterThan(first.token);
  });

  simTest('a 5% fast voter allows two holders, in token order', { network: 1 }, async (sim) => {
    sim.node('b').clock.drift(50_000);
    cut(sim, 'a', 'c');
    const first = await sim.node('a').peer.acquire('x');
    const loss = lossOf(sim, first);
    await sim.sleep(3_000);
    const second = ask(sim, 'c', 'x');
    await cutAfterAnEcho(sim);
    const lock = await granted(sim, second);
    // Two holders, which no clock within the bound can cause.
    expect([first.held, lock.held]).toEqual([true, true]);
    expect(lock.token).toBeGreaterThan(first.token);
    await sim.until(() => !first.held, { timeout: 0.05 * sim.mesh.lease });
    expect(loss.at).toBeGreaterThan(second.grantedAt);
  });

  simTest('a 0.9% fast voter still allows only one holder', { network: 1 }, async (sim) => {
    sim.node('b').clock.drift(9_000);
    cut(sim, 'a', 'c');
    const first = await sim.node('a').peer.acquire('x');
    const loss = lossOf(sim, first);
    await sim.sleep(3_000);
    const second = ask(sim, 'c', 'x');
    await cutAfterAnEcho(sim);
    const lock = await granted(sim, second);
    expect([first.held, lock.held]).toEqual([false, true]);
    expect(loss.at).toBeLessThan(second.grantedAt);
    expect(lock.token).toBeGreaterThan(first.token);
  });
});
