/** The `Lock` object: how it is released or lost, and what it reports afterward. */

import { describe, expect, test, vi } from 'vitest';
import { LockLostError } from '../../../src/peer/api/errors.ts';
import type { Lock } from '../../../src/peer/api/lock.ts';
import type { Peer } from '../../../src/peer/api/peer.ts';
import { parseFrame } from '../../../src/peer/codec/frame-codec.ts';
import { framesFrom, isSettled, meshOfThree, onePeer } from '../../support/world.ts';

/** One of three voters holds x, and then stops receiving messages from the other two. */
async function cutOffHolder() {
  const { world, a, b } = await meshOfThree();
  const lock = await world.run(a.acquire('x'));
  const waiting = b.acquire('x');
  await world.settle();
  world.network.silence('a', 'b', 'c');
  return { world, lock, waiting };
}

test('several peers can lock more names than one call accepts, in sorted batches', async () => {
  const { world, peers } = await meshOfThree();
  const names = Array.from({ length: 500 }, (_, at) => `article:${at}`).sort();
  const order = async (peer: Peer): Promise<number> => {
    const holding: Lock[] = [];
    for (let at = 0; at < names.length; at += 256) {
      holding.push(await peer.acquire(names.slice(at, at + 256), { holding }));
    }
    const count = holding.reduce((sum, lock) => sum + (lock.held ? lock.names.length : 0), 0);
    await Promise.all(holding.map((lock) => lock.release()));
    return count;
  };
  const orders = await world.run(Promise.all([...peers, ...peers].map(order)), 5_000);
  expect(orders).toEqual([500, 500, 500, 500, 500, 500]);
});

describe('release()', () => {
  test('releases the lock only once, however often it is called', async () => {
    const { peer } = await onePeer();
    const lock = await peer.acquire('x');
    await lock.release();
    const next = await peer.acquire('x');
    await lock.release();
    expect(lock.held).toBe(false);
    expect(next.held).toBe(true);
  });

  test('resolves once the release is sent, and releases share one frame per peer', async () => {
    const { world, a } = await meshOfThree();
    const locks = await world.run(Promise.all(['x', 'y', 'z'].map((name) => a.acquire(name))));
    const frames = framesFrom(world, 'a');
    const framesAtRelease = Promise.all(
      locks.map((lock) => lock.release().then(() => frames.length)),
    );
    expect(locks.map(({ held }) => held)).toEqual([false, false, false]);
    expect(await world.run(framesAtRelease)).toEqual([2, 2, 2]);
  });

  test('resolves once all releases of a turn have been sent, in several frames', async () => {
    const { world, a } = await meshOfThree();
    const asked = Promise.all(Array.from({ length: 9_000 }, (_, at) => a.acquire(`${at}`)));
    const locks = await world.run(asked);
    let releases = 0;
    world.network.onSend = ({ from, to, bytes }) => {
      const parsed = parseFrame(bytes);
      if (from !== 'a' || to !== 'b' || !parsed.ok) return;
      releases += parsed.frame.messages.filter(({ type }) => type === 'release').length;
    };
    const [first] = locks.map((lock) => lock.release().then(() => releases));
    expect(await world.run(first)).toBe(locks.length);
  });

  test('resolves when no other peer is linked', async () => {
    const { world, lock } = await cutOffHolder();
    await world.advance(6_000);
    expect(lock.held).toBe(true);
    expect(await isSettled(world, lock.release())).toBe(true);
  });

  test('resolves when a heartbeat carries the release before the end of the turn', async () => {
    const { world, lock } = await cutOffHolder();
    world.stall(2_000);
    const released = lock.release();
    for (const { callback } of [...world.timers]) callback();
    expect(await isSettled(world, released)).toBe(true);
  });

  test('resolves when all links break in the same turn', async () => {
    const { world, a } = await meshOfThree();
    const lock = await world.run(a.acquire('x'));
    await world.step();
    const released = lock.release();
    world.network.cut('a', 'b', 'c');
    await world.network.deliver();
    expect(await isSettled(world, released)).toBe(true);
  });

  test('resolves when the peer closes in the same turn', async () => {
    const { world, a } = await meshOfThree();
    const released = (await world.run(a.acquire('x'))).release();
    void a.close();
    expect(await isSettled(world, released)).toBe(true);
  });

  test('does not abort the signal', async () => {
    const { peer } = await onePeer();
    const lock = await peer.acquire('x');
    const { signal } = lock;
    await lock.release();
    expect(signal.aborted).toBe(false);
  });

  test('makes throwIfLost() throw, so that work which was not awaited stops', async () => {
    const { peer } = await onePeer();
    const lock = await peer.acquire('x');
    await lock.release();
    const throwIfLost = await peer.withLock('x', (held) => held.throwIfLost);
    const error = { name: 'AbortError', message: expect.stringMatching(/"x".*missing "await"/) };
    expect(lock.throwIfLost).toThrow(expect.objectContaining(error));
    expect(throwIfLost).toThrow(expect.objectContaining(error));
    await expect(lock.downgrade()).resolves.toBeUndefined();
  });

  test('is called by await using', async () => {
    const { peer } = await onePeer();
    {
      await using lock = await peer.acquire('x');
      expect(lock.held).toBe(true);
    }
    expect(peer.status().held).toBe(0);
  });
});

describe('a lock whose lease runs out', () => {
  test('aborts its signal before the next claim is granted', async () => {
    const { world, lock, waiting } = await cutOffHolder();
    const order: string[] = [];
    lock.signal.addEventListener('abort', () => order.push('lost'));
    waiting.then(() => order.push('granted'));
    await world.advance(25_000);
    expect(order).toEqual(['lost', 'granted']);
    expect(lock.signal.reason).toBeInstanceOf(LockLostError);
    expect(lock.signal.reason).toMatchObject({ reason: 'lease', token: lock.token, names: ['x'] });
    expect((await waiting).token).toBeGreaterThan(lock.token);
  });

  test('is held until its deadline, because each check reads the clock', async () => {
    const { world, lock } = await cutOffHolder();
    const wall = (): number => world.wallAtZero + world.now;
    await world.advance(2_000);
    const { deadline } = lock;
    expect(deadline - wall()).toBeGreaterThan(5_000);
    // No timer fires from here on.
    world.stall(deadline - wall() - 1);
    expect(lock.held).toBe(true);
    world.stall(2);
    expect(lock.held).toBe(false);
    expect(lock.deadline).toBe(0);
    expect(lock.signal.aborted).toBe(false);
  });

  test('throws from throwIfLost() and aborts its signal, even before any timer fires', async () => {
    const { world, lock } = await cutOffHolder();
    const { signal } = lock;
    expect(() => lock.throwIfLost()).not.toThrow();
    world.stall(60_000);
    expect(() => lock.throwIfLost()).toThrow(LockLostError);
    expect(signal.aborted).toBe(true);
    expect(() => lock.throwIfLost()).toThrow(signal.reason);
  });

  test('stays lost when the network recovers', async () => {
    const { world, lock } = await cutOffHolder();
    world.stall(60_000);
    world.network.mend('a', 'b', 'c');
    await world.advance(5_000);
    expect(lock.held).toBe(false);
    await lock.release();
    expect(() => lock.throwIfLost()).toThrow(LockLostError);
  });

  test('has an aborted signal even if the signal is first read after the loss', async () => {
    const { world, lock } = await cutOffHolder();
    await world.advance(25_000);
    expect(lock.signal.reason).toBeInstanceOf(LockLostError);
  });

  test('is lost if the wall clock jumps forward (a suspend), but not backward', async () => {
    const { world, lock } = await cutOffHolder();
    world.wallAtZero -= 3_600_000;
    expect(lock.held).toBe(true);
    world.wallAtZero += 2 * 3_600_000;
    expect(lock.held).toBe(false);
  });
});

describe('a lock with a maxHold', () => {
  test('is lost after maxHold, even in a single-peer mesh', async () => {
    const { world, peer } = await onePeer();
    const lock = await peer.acquire('x', { maxHold: 1_000 });
    expect(lock.deadline).toBeLessThanOrEqual(lock.acquiredAt + 1_000);
    const next = peer.acquire('x');
    await world.advance(900);
    expect(await isSettled(world, next)).toBe(false);
    await world.advance(200);
    expect(lock.signal.reason).toMatchObject({ reason: 'max-hold' });
    expect((await next).token).toBeGreaterThan(lock.token);
  });

  test('is free when the peer reports that a callback has lost it', async () => {
    const { world, peer } = await onePeer();
    const next = new Promise((resolve) => peer.on('lost', () => resolve(peer.tryAcquire('x'))));
    void peer.withLock('x', () => new Promise(() => {}), { maxHold: 100 }).catch(() => {});
    await world.advance(200);
    expect(await next).toMatchObject({ held: true });
  });
});

test('an abort listener may close the peer', async () => {
  const { world, peer } = await onePeer();
  const lock = await peer.acquire('x', { maxHold: 100 });
  const onClose = vi.fn();
  peer.on('close', onClose);
  lock.signal.addEventListener('abort', () => void peer.close());
  await world.advance(200);
  expect(onClose).toHaveBeenCalledTimes(1);
});
