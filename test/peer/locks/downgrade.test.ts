/** `downgrade()`, which turns a held exclusive lock into a shared lock. */

import { describe, expect, test } from 'vitest';
import { LockLostError } from '../../../src/peer/api/errors.ts';
import { isSettled, meshOfThree, onePeer } from '../../support/world.ts';

const reader = { name: 'x', mode: 'shared' } as const;

describe('downgrade()', () => {
  test('admits readers on all peers with greater tokens, and the lock stays held', async () => {
    const { world, peers } = await meshOfThree();
    const lock = await world.run(peers[0].acquire('x'));
    const waiting = peers.map((peer) => peer.acquire(reader));
    await world.settle();
    await lock.downgrade();
    const readers = await world.run(Promise.all(waiting));
    expect([lock.mode, lock.held, lock.signal.aborted]).toEqual(['shared', true, false]);
    for (const { held, token } of readers) {
      expect(held).toBe(true);
      expect(token).toBeGreaterThan(lock.token);
    }
  });

  test('admits readers on its own peer immediately', async () => {
    const { world, a } = await meshOfThree();
    const lock = await world.run(a.acquire('x'));
    let isIn = false;
    void a.acquire(reader).then(() => {
      isIn = true;
    });
    await world.settle();
    await lock.downgrade();
    await Promise.resolve();
    expect(isIn).toBe(true);
  });

  test('keeps a writer waiting until the lock is released, ahead of later readers', async () => {
    const { world, a, b, c } = await meshOfThree();
    const lock = await world.run(a.acquire('x'));
    const writing = c.acquire('x');
    await world.settle();
    await lock.downgrade();
    expect(await isSettled(world, writing)).toBe(false);
    // This reader queues behind the writer.
    const late = b.acquire(reader);
    expect(await isSettled(world, late)).toBe(false);
    await lock.release();
    const written = await world.run(writing);
    expect(written.token).toBeGreaterThan(lock.token);
    await written.release();
    expect((await world.run(late)).token).toBeGreaterThan(written.token);
  });

  test("applies to all of the lock's names", async () => {
    const { world, a, b } = await meshOfThree();
    const lock = await world.run(a.acquire(['x', 'y', { name: 'z', mode: 'shared' }]));
    expect(lock.mode).toBe('exclusive');
    await lock.downgrade();
    await world.settle();
    const all = ['x', 'y', 'z'].map((name) => ({ name, mode: 'shared' }) as const);
    expect((await world.run(b.acquire(all))).token).toBeGreaterThan(lock.token);
    const { held } = await a.locks.query();
    expect(held.map(({ mode }) => mode)).toEqual(['shared', 'shared', 'shared']);
  });

  test("of a lock with linger keeps its peer's next exclusive claim waiting", async () => {
    const { world, a, b } = await meshOfThree();
    const lock = await world.run(a.acquire('x', { linger: 60_000 }));
    const next = a.acquire('x', { linger: 60_000 });
    await lock.downgrade();
    expect(await isSettled(world, next)).toBe(false);
    expect(await world.run(b.tryAcquire(reader))).toBe(null);
    await lock.release();
    expect((await world.run(next)).token).toBeGreaterThan(lock.token);
  });

  test('is sent again after a broken link reconnects', async () => {
    const { world, a, b } = await meshOfThree({ lease: 1_000 });
    const lock = await world.run(a.acquire('x'));
    const waiting = b.acquire(reader);
    await world.settle();
    world.network.cut('a', 'b', 'c');
    await lock.downgrade();
    expect(await isSettled(world, waiting)).toBe(false);
    world.network.mend('a', 'b', 'c');
    await world.advance(700);
    expect(await isSettled(world, waiting)).toBe(true);
    expect(lock.held).toBe(true);
  });

  test('makes contended abort only for an exclusive claim', async () => {
    const { world, a, b, c } = await meshOfThree();
    const lock = await world.run(a.acquire('x'));
    await lock.downgrade();
    const { contended } = lock;
    await world.settle();
    await world.run(b.acquire(reader));
    expect(contended.aborted).toBe(false);
    void c.acquire('x');
    await world.settle();
    expect(contended.aborted).toBe(true);
  });

  test('does nothing to a lock that is shared, or was released', async () => {
    const { peer } = await onePeer();
    const shared = await peer.acquire(reader);
    await shared.downgrade();
    await shared.downgrade();
    expect([shared.mode, shared.held]).toEqual(['shared', true]);
    const lock = await peer.acquire('y');
    await lock.release();
    await lock.downgrade();
    expect(lock.mode).toBe('exclusive');
    expect((await peer.acquire('y')).held).toBe(true);
  });

  test('rejects with the reason for the loss if the lock was lost', async () => {
    const { world, peer } = await onePeer();
    const lock = await peer.acquire('x', { maxHold: 100 });
    world.stall(200);
    await expect(lock.downgrade()).rejects.toThrow(LockLostError);
    expect(lock.mode).toBe('exclusive');
    const other = await peer.acquire('y');
    await peer.close();
    await expect(other.downgrade()).rejects.toMatchObject({ code: 'ERR_PEER_CLOSED' });
  });
});
