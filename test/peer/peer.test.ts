/**
 * The basic lock calls of a peer, on an in-memory network with a manual clock.
 */

import { describe, expect, test } from 'vitest';
import { LockTimeoutError, NoQuorumError, ReentrantError } from '../../src/peer/api/errors.ts';
import { errorOf } from '../support/waiting.ts';
import { isSettled, meshOfThree, onePeer, voterOptions } from '../support/world.ts';

const ids = ['a', 'b', 'c'] as const;

describe('a mesh of one', () => {
  test('grants immediately, without any other peer', async () => {
    const { peer } = await onePeer();
    const lock = await peer.acquire('x');
    expect(lock.held).toBe(true);
    expect(peer.url).toBeNull();
    expect(peer.status()).toMatchObject({ id: 'local', state: 'ready', quorum: 1, held: 1 });
  });

  test('keeps no timer while no call is waiting', async () => {
    const { world, peer } = await onePeer();
    await peer.acquire('x');
    // The core discards an obsolete wake-up time only when that time arrives.
    await world.advance(2_001);
    expect(world.timers.size).toBe(0);
  });
});

describe('acquire()', () => {
  test('waits for the holder to release', async () => {
    const { world, a, b } = await meshOfThree();
    const first = a.acquire('x');
    await world.settle();
    const second = b.acquire('x');
    expect(await isSettled(world, second)).toBe(false);
    await (await first).release();
    expect((await world.run(second)).token).toBeGreaterThan((await first).token);
  });

  test('acquires several names atomically', async () => {
    const { world, a, b } = await meshOfThree();
    const { names, name, mode } = await world.run(a.acquire(['x', { name: 'y', mode: 'shared' }]));
    expect({ names, name, mode }).toEqual({ names: ['x', 'y'], name: 'x', mode: 'exclusive' });
    const reader = b.acquire('y', { mode: 'shared' });
    const writer = b.acquire(['z', 'x']);
    expect(await isSettled(world, reader)).toBe(true);
    expect(await isSettled(world, writer)).toBe(false);
  });

  test('rejects after its timeout, and names the holder', async () => {
    const { world, a, b } = await meshOfThree();
    const acquiredAt = (await world.run(a.acquire('x'))).acquiredAt;
    const error = await world.run(errorOf(b.acquire('x', { timeout: 500 })), 510);
    expect(error).toBeInstanceOf(LockTimeoutError);
    expect(error).toMatchObject({ code: 'ERR_LOCK_TIMEOUT', names: ['x'], timeout: 500, ahead: 1 });
    const { holders } = error instanceof LockTimeoutError ? error : { holders: [] };
    expect(holders.map(({ peer }) => peer)).toEqual(['a']);
    expect(Math.abs((holders[0]?.since ?? 0) - acquiredAt)).toBeLessThanOrEqual(5);
    expect(String(error)).toMatch(/Cannot acquire "x": not granted within 500 ms, held by a for /);
    expect(b.status().pending).toBe(0);
  });

  test('does not wait with a timeout of 0', async () => {
    const { world, a, b } = await meshOfThree();
    await world.run(a.acquire('x'));
    const error = await world.run(errorOf(b.acquire('x', { timeout: 0 })));
    expect(error).toMatchObject({ code: 'ERR_LOCK_TIMEOUT', timeout: 0 });
  });

  test('rejects with the reason of a signal that is already aborted', async () => {
    const { peer } = await onePeer();
    const signal = AbortSignal.abort('enough');
    await expect(peer.acquire('x', { signal })).rejects.toBe('enough');
    expect(peer.status().pending).toBe(0);
  });

  test('rejects when its signal aborts, and unblocks the waiters behind it', async () => {
    const { world, a, b, c } = await meshOfThree();
    const held = a.acquire('x');
    await world.settle();
    const controller = new AbortController();
    const given = errorOf(b.acquire('x', { signal: controller.signal }));
    await world.settle();
    const behind = c.acquire('x');
    await world.settle();
    controller.abort('enough');
    expect(await given).toBe('enough');
    await (await held).release();
    expect(await isSettled(world, behind)).toBe(true);
  });

  test('ignores its signal once the lock is granted', async () => {
    const { peer } = await onePeer();
    const controller = new AbortController();
    const lock = await peer.acquire('x', { signal: controller.signal });
    controller.abort();
    expect(lock.held).toBe(true);
    expect(lock.signal.aborted).toBe(false);
  });

  test('rejects when fewer than a quorum of voters respond, and explains why', async () => {
    const { world, a } = await meshOfThree();
    world.network.cut('a', 'b', 'c');
    await world.advance(100);
    const error = await world.run(errorOf(a.acquire('x')), 2_500);
    expect(error).toBeInstanceOf(NoQuorumError);
    expect(error).toMatchObject({
      quorum: 2,
      voters: [
        { voter: 'a', answer: 'yes' },
        { voter: 'b', answer: 'unreachable', reason: expect.stringContaining('ECONNREFUSED') },
        { voter: 'c', answer: 'unreachable', since: expect.any(Number) },
      ],
    });
    expect(String(error)).toMatch(
      /1 of 3 voters is available, but 2 are required\. Check b \(unreachable for 2\.\d s/,
    );
  });

  test('waits for the first quorum until its timeout', async () => {
    const { world, peer: a } = await onePeer(voterOptions('a', ids));
    const waiting = errorOf(a.acquire('x', { timeout: 8_000 }));
    await world.advance(7_000);
    expect(await isSettled(world, waiting)).toBe(false);
    expect(await world.run(waiting, 1_100)).toMatchObject({ code: 'ERR_LOCK_TIMEOUT' });
    expect(String(await waiting)).toContain('Check b (unreachable for 8 s');
  });

  test('rejects if the holding option includes the requested name', async () => {
    const { peer } = await onePeer();
    const holding = [await peer.acquire('x')];
    await expect(peer.acquire('x', { holding })).rejects.toBeInstanceOf(ReentrantError);
    expect(peer.status()).toMatchObject({ held: 1, pending: 0 });
  });
});

describe('tryAcquire()', () => {
  test('returns null when a different peer holds the lock', async () => {
    const { world, a, b } = await meshOfThree();
    expect(await world.run(a.tryAcquire('x'))).not.toBeNull();
    expect(await world.run(b.tryAcquire('x'))).toBeNull();
  });

  test('grants exactly one of several concurrent calls', async () => {
    const { world, peers } = await meshOfThree();
    const tries = peers.map((peer) => peer.tryAcquire('x'));
    // The voters decide within one or two round trips, which take no virtual time.
    const locks = await world.run(Promise.all(tries));
    expect(locks.filter((lock) => lock !== null)).toHaveLength(1);
  });

  test('rejects quickly without a quorum, even if the peer was never ready', async () => {
    const { world, peer: a } = await onePeer(voterOptions('a', ids));
    expect(await world.run(errorOf(a.tryAcquire('x')), 2_100)).toBeInstanceOf(NoQuorumError);
  });
});

test('the timeout of a reader does not say that a waiting writer holds the lock', async () => {
  const { world, a, b, c } = await meshOfThree();
  await world.run(a.acquire('x', { mode: 'shared' }));
  void errorOf(b.acquire('x'));
  await world.settle();
  const error = await world.run(errorOf(c.acquire('x', { mode: 'shared', timeout: 100 })), 200);
  expect(String(error)).toContain('held or requested by b');
});
