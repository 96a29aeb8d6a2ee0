/** Stealing a lock, as seen by the new holder, the previous holder and the waiters. */

import { describe, expect, test } from 'vitest';
import { LockLostError, LockStolenError } from '../../../src/peer/api/errors.ts';
import { isSettled, meshOf, meshOfThree, onePeer } from '../../support/world.ts';

const options = { allowSteal: true, lease: 1_000 };

describe('acquire() with steal', () => {
  test('notifies the holder of the loss, then grants the lock with a greater token', async () => {
    const { world, a, b } = await meshOfThree(options);
    const held = await world.run(a.acquire('x'));
    const order: unknown[] = [];
    held.signal.addEventListener('abort', () => order.push('aborted', held.held));
    a.on('lost', (lock, error) => order.push(lock === held, error.reason));
    const stealing = b.acquire('x', { steal: true }).then((lock) => {
      order.push('granted');
      return lock;
    });
    await world.settle();
    expect(order).toEqual(['aborted', false, true, 'stolen', 'granted']);
    const stolen = await stealing;
    expect(stolen.token).toBeGreaterThan(held.token);
    expect(held.signal.reason).toBeInstanceOf(LockStolenError);
    expect(held.signal.reason).toBeInstanceOf(LockLostError);
    expect(held.signal.reason).toMatchObject({
      code: 'ERR_LOCK_STOLEN',
      name: 'AbortError',
      reason: 'stolen',
      names: ['x'],
      token: held.token,
      message: 'Lost "x": the lock was stolen by another caller. Stop the protected work',
    });
    expect(() => held.throwIfLost()).toThrow(LockStolenError);
  });

  test('takes a free lock like any other claim', async () => {
    const { world, a } = await meshOfThree(options);
    expect(await world.run(a.acquire('x', { steal: true }))).toMatchObject({ held: true });
  });

  test('overtakes the waiters, which are then granted in their original order', async () => {
    const { world, a, b, c } = await meshOfThree(options);
    await world.run(a.acquire('x'));
    const order: string[] = [];
    const waiting = [a, b, c].map(async (peer) => {
      const lock = await peer.acquire('x');
      order.push(peer.id);
      await lock.release();
    });
    await world.settle();
    const stolen = await world.run(b.acquire('x', { steal: true }));
    expect(order).toEqual([]);
    await stolen.release();
    await world.run(Promise.all(waiting));
    expect(order).toEqual(['a', 'b', 'c']);
  });

  test('takes a lock from its own peer, whether it is held or cached', async () => {
    const { world, a } = await meshOfThree(options);
    const held = await world.run(a.acquire('x', { linger: 60_000 }));
    const stolen = await world.run(a.acquire('x', { steal: true }));
    expect([held.held, stolen.held]).toEqual([false, true]);
    await stolen.release();
    const kept = await world.run(a.acquire('x', { linger: 60_000 }));
    await kept.release();
    const again = await world.run(a.acquire('x', { steal: true }));
    expect(again.token).toBeGreaterThan(kept.token);
    expect(kept.signal.aborted).toBe(false);
  });

  test('aborts contended if it has overtaken a waiter', async () => {
    const { world, a } = await meshOfThree(options);
    await world.run(a.acquire('x'));
    void a.acquire('x');
    await world.settle();
    const stolen = await world.run(a.acquire('x', { steal: true }));
    const { contended } = stolen;
    await world.settle();
    expect(contended.aborted).toBe(true);
  });

  test('takes a lock that a different peer has cached', async () => {
    const { world, a, b } = await meshOfThree(options);
    const kept = await world.run(a.acquire('x', { linger: 60_000 }));
    await kept.release();
    const stolen = await world.run(b.acquire('x', { steal: true }));
    expect(stolen.held).toBe(true);
  });

  test('takes the lock from all shared holders, which also lose its other names', async () => {
    const { world, a, b, c } = await meshOfThree(options);
    const shared = { name: 'x', mode: 'shared' } as const;
    const readers = [await world.run(a.acquire(shared)), await world.run(b.acquire([shared, 'y']))];
    const other = await world.run(b.acquire('z'));
    const stolen = await world.run(c.acquire('x', { steal: true }));
    expect([...readers, other, stolen].map(({ held }) => held)).toEqual([false, false, true, true]);
    expect((await world.run(a.acquire('y'))).held).toBe(true);
  });

  test('leaves the lock with the last of several concurrent steals', async () => {
    const { world, a, b, c } = await meshOfThree(options);
    const all = [a, b, c, a].map((peer) => peer.acquire('x', { steal: true }));
    const locks = await world.run(Promise.all(all));
    const tokens = locks.map((lock) => lock.token);
    expect(locks.filter((lock) => lock.held)).toHaveLength(1);
    const last = tokens.indexOf(Math.max(...tokens));
    expect(locks[last]?.held).toBe(true);
    expect(new Set(tokens).size).toBe(4);
  });

  test('waits until the lease of an unreachable holder has expired', async () => {
    const { world, a, b } = await meshOfThree(options);
    const held = await world.run(a.acquire('x'));
    world.network.cut('a', 'b', 'c');
    const stealing = b.acquire('x', { steal: true });
    await world.advance(500);
    expect(held.held).toBe(true);
    expect(await isSettled(world, stealing)).toBe(false);
    await world.advance(1_500);
    expect(await isSettled(world, stealing)).toBe(true);
    expect(held.signal.reason).toMatchObject({ reason: 'lease', code: 'ERR_LOCK_LOST' });
  });

  test('fails at its timeout if the holder is unreachable', async () => {
    const { world, a, b } = await meshOfThree(options);
    await world.run(a.acquire('x'));
    world.network.cut('a', 'b', 'c');
    const stealing = b.acquire('x', { steal: true, timeout: 100 });
    await world.run(expect(stealing).rejects.toMatchObject({ code: 'ERR_LOCK_TIMEOUT' }), 200);
  });

  test('lets members steal locks and lose them to a steal', async () => {
    const { world, a, m, n } = await meshOf(['a', 'b', 'c', 'm', 'n'], { allowSteal: true });
    const first = await world.run(m.acquire('x'));
    const second = await world.run(n.acquire('x', { steal: true }));
    expect([first.held, second.held]).toEqual([false, true]);
    const third = await world.run(a.acquire('x', { steal: true }));
    expect([second.held, third.held]).toEqual([false, true]);
  });

  test('accepts steal: false in a mesh without allowSteal', async () => {
    const { peer } = await onePeer();
    expect((await peer.acquire('x', { steal: false })).held).toBe(true);
  });
});
