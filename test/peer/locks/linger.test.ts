/** Cached locks (`linger`), which stay with their peer after they are released. */

import { describe, expect, test } from 'vitest';
import { framesFrom, meshOfThree, onePeer } from '../../support/world.ts';

describe('a cached lock', () => {
  test('is granted again without messages, with a greater token', async () => {
    const { world, a } = await meshOfThree();
    const lock = await world.run(a.acquire('x', { linger: 1_000 }));
    const frames = framesFrom(world, 'a');
    await lock.release();
    expect(lock.held).toBe(false);
    const again = await a.acquire('x');
    await world.settle();
    expect(again.held).toBe(true);
    expect(again.token).toBeGreaterThan(lock.token);
    expect(frames).toEqual([]);
  });

  test("is granted to its peer's waiters in request order, without messages", async () => {
    const { world, a } = await meshOfThree();
    const first = a.acquire('x', { linger: 1_000 });
    await world.settle();
    const frames = framesFrom(world, 'a');
    const order: number[] = [];
    const waiting = [0, 1, 2, 3, 4].map(async (index) => {
      const lock = await a.acquire('x', { linger: 1_000 });
      order.push(index);
      await lock.release();
    });
    const busy = await a.tryAcquire('x', { linger: 1_000 });
    expect(busy).toBe(null);
    await (await first).release();
    await Promise.all(waiting);
    expect(order).toEqual([0, 1, 2, 3, 4]);
    expect(frames).toEqual([]);
  });

  test('is reported as held when a waiter on the same peer times out', async () => {
    const { world, a } = await meshOfThree();
    await world.run(a.acquire('x', { linger: 1_000 }));
    const waiting = [50, 40].map((timeout) => a.acquire('x', { linger: 1_000, timeout }));
    const failed = Promise.allSettled(waiting);
    await world.advance(50);
    const why = (ms: number): string =>
      `Cannot acquire "x": not granted within ${ms} ms, held or requested by a`;
    expect(await failed).toMatchObject([
      { reason: { code: 'ERR_LOCK_TIMEOUT', message: why(50), ahead: 1 } },
      {
        reason: {
          code: 'ERR_LOCK_TIMEOUT',
          message: `${why(40)}. 1 more request is holding or waiting for the lock`,
          ahead: 2,
        },
      },
    ]);
  });

  test('passes to a different peer that requests it, even with tryAcquire()', async () => {
    const { world, a, b, c } = await meshOfThree();
    const first = await world.run(a.acquire('x', { linger: Number.POSITIVE_INFINITY }));
    await first.release();
    const lock = await world.run(b.tryAcquire('x', { linger: 60_000 }));
    expect(lock?.held).toBe(true);
    expect(lock?.token).toBeGreaterThan(first.token);
    expect(await world.run(c.tryAcquire('x'))).toBe(null);
  });

  test('is released when its peer closes', async () => {
    const { world, a, b } = await meshOfThree();
    const first = await world.run(a.acquire('x', { linger: Number.POSITIVE_INFINITY }));
    await first.release();
    await world.run(a.close());
    expect((await world.run(b.acquire('x'))).held).toBe(true);
  });

  test("is enabled by the peer's linger option, unless the claim overrides it", async () => {
    const { peer } = await onePeer({ linger: 1_000 });
    const waitFor = async (options: { linger?: number }): Promise<number> => {
      const lock = await peer.acquire('x', options);
      await lock.release();
      return lock.token;
    };
    const token = await waitFor({});
    expect(await waitFor({ linger: 0 })).toBe(token + 1);
    expect(await waitFor({})).toBeGreaterThan(token + 2);
  });
});

test('idle cached locks that share a name overload no voter', async () => {
  const { world, peers } = await meshOfThree({ linger: 60_000, limits: { waitersMax: 20 } });
  for (let row = 0; row < 30; row++) {
    const names = [`row:${row}`, { name: 'schema', mode: 'shared' }] as const;
    expect(await world.run(peers[row % 3].withLock(names, () => row))).toBe(row);
  }
});
