/** `acquireAny()` and semaphores, tested through the public API. */

import { describe, expect, test } from 'vitest';
import type { Lock } from '../../../src/peer/api/lock.ts';
import type { Permit } from '../../../src/peer/api/semaphore.ts';
import { errorOf } from '../../support/waiting.ts';
import {
  framesFrom,
  isSettled,
  meshOfThree,
  onePeer,
  openPeer,
  World,
} from '../../support/world.ts';

describe('acquireAny()', () => {
  test('grants one of the locks, and reports its name', async () => {
    const { world, a, b } = await meshOfThree();
    const [first, second] = [a.acquireAny(['x', 'y']), b.acquireAny(['x', 'y'])];
    await world.settle();
    const names = [(await first).name, (await second).name];
    expect(names.toSorted()).toEqual(['x', 'y']);
    expect((await first).names).toHaveLength(1);
  });

  test('leaves the other locks free', async () => {
    const { world, a, b } = await meshOfThree();
    const { name } = await world.run(a.acquireAny(['x', 'y', 'z']));
    const rest = ['x', 'y', 'z'].filter((other) => other !== name);
    const others = await world.run(Promise.all(rest.map((other) => b.tryAcquire(other))));
    expect(others.map((lock) => lock?.held)).toEqual([true, true]);
    expect(a.status()).toMatchObject({ held: 1, pending: 0 });
  });

  test('sends COMMIT for only one of its alternatives', async () => {
    const { world, peers } = await meshOfThree();
    const frames = framesFrom(world, 'a');
    const lock = await world.run(peers[0].acquireAny(['x', 'y', 'z']));
    await lock.release();
    await world.settle();
    const messages = frames.flatMap((frame) => frame.messages);
    const commits = messages.filter((message) => message.type === 'commit');
    expect(new Set(commits.map(({ round }) => round)).size).toBe(1);
  });

  test('caches none of the other locks, even with linger', async () => {
    const { world, peers } = await meshOfThree();
    const lock = await world.run(peers[0].acquireAny(['x', 'y', 'z'], { linger: 5_000 }));
    lock;
    const answer = await world.run(peers[1].query({ scope: 'mesh' }));
    expect(answer.held.map(({ name }) => name)).toEqual([lock.name]);
  });

  test('grants one lock to each of two waiters when both are released together', async () => {
    const { world, a, b } = await meshOfThree();
    const held = [b.acquire('x'), b.acquire('y')];
    await world.settle();
    const waiting = a.acquireAny(['x', 'y']);
    expect(await isSettled(world, waiting)).toBe(false);
    const holders = b.acquireAny(['x', 'y']);
    // Both locks are released together, and each waiter gets one.
    for (const lock of await Promise.all(held)) void lock.release();
    await world.settle();
    expect([(await waiting).name, (await holders).name].toSorted()).toEqual(['x', 'y']);
  });

  test('waits until one of them is free', async () => {
    const { world, a, b, c } = await meshOfThree();
    const held: Promise<Lock>[] = [a.acquire('x'), b.acquire('y')];
    await world.settle();
    const waiting = c.acquireAny(['x', 'y']);
    await world.settle();
    await (await held[1])?.release();
    expect((await world.run(waiting)).name).toBe('y');
    expect(c.status()).toMatchObject({ held: 1, pending: 0 });
  });

  test('names a holder when it times out', async () => {
    const { world, a, b, c } = await meshOfThree();
    const held = [a.acquire('x'), b.acquire('y')];
    await world.run(Promise.all(held));
    const error = await world.run(errorOf(c.acquireAny(['x', 'y'], { timeout: 100 })), 100);
    expect(error).toMatchObject({
      code: 'ERR_LOCK_TIMEOUT',
      message: expect.stringMatching(
        /^Cannot acquire any of "x" and "y": not granted within 100 ms, held by [ab] for/,
      ),
      names: ['x', 'y'],
    });
    expect(await world.run(c.tryAcquireAny(['x', 'y']))).toBe(null);
  });

  test('grants the first free lock in a single-peer mesh, and claims no others', async () => {
    const { peer } = await onePeer();
    const locks = [];
    for (let count = 0; count < 3; count += 1) locks.push(await peer.acquireAny(['x', 'y', 'z']));
    expect(locks.map(({ name }) => name)).toEqual(['x', 'y', 'z']);
    expect(await peer.tryAcquireAny(['x', 'y', 'z'])).toBe(null);
  });

  test('picks a lock that the enclosing callback does not hold', async () => {
    const peer = await openPeer(new World());
    await peer.locks.request('x', async () => {
      expect((await peer.acquireAny(['x', 'y'])).name).toBe('y');
    });
  });
});

describe('a semaphore', () => {
  test('admits as many holders as it has permits, across peers, each in its own slot', async () => {
    const { world, peers } = await meshOfThree();
    const all = [0, 1, 2, 3, 4].map((at) => peers[at % 3]?.semaphore('exports', 3).acquire());
    await world.settle();
    const states = await Promise.all(
      all.map(async (permit) => permit !== undefined && (await isSettled(world, permit))),
    );
    expect(states.filter(Boolean)).toHaveLength(3);
    const [one, two, third] = await Promise.all(all.filter((_, at) => states[at]));
    expect([one?.slot, two?.slot, third?.slot].toSorted()).toEqual([0, 1, 2]);
    await one?.release();
    await world.settle();
    const waiting = all.filter((_, at) => !states[at]);
    const now = await Promise.all(waiting.map((permit) => permit && isSettled(world, permit)));
    expect(now.filter(Boolean)).toHaveLength(1);
  });

  test("returns null from tryAcquire() when full, and a slot's token increases", async () => {
    const { world, a, b } = await meshOfThree();
    const mine = a.semaphore('gpu', 2);
    const held = [mine.acquire(), mine.acquire()];
    await world.settle();
    expect(await world.run(b.semaphore('gpu', 2).tryAcquire())).toBe(null);
    const [first] = await Promise.all(held);
    await first?.release();
    const next = await world.run(b.semaphore('gpu', 2).tryAcquire());
    expect(next).toMatchObject({ slot: first?.slot, name: `gpu#${first?.slot}` });
    expect(next?.token).toBeGreaterThan(first?.token ?? Number.POSITIVE_INFINITY);
  });

  test('requests a permit in one frame per voter', async () => {
    const { world, peers } = await meshOfThree();
    const frames = framesFrom(world, 'a');
    expect((await world.run(peers[0].semaphore('exports', 8).acquire())).held).toBe(true);
    // Each voter gets the PREPAREs in one frame, then one COMMIT and any ABORTs in another.
    expect(frames).toHaveLength(4);
  });
});

describe('a semaphore in the callback form', () => {
  test('holds a permit while the callback runs, and releases it on return or throw', async () => {
    const { world, a, b } = await meshOfThree();
    const pool = a.semaphore('gpu', 1);
    let finish = (): void => {};
    const work = async (permit: Permit) => {
      expect(permit).toMatchObject({ held: true, name: 'gpu#0', slot: 0 });
      await new Promise<void>((resolve) => (finish = resolve));
      return permit.token;
    };
    const ran = pool.request(work, { timeout: 5_000 });
    const failed = b.semaphore('gpu', 1).request(() => {
      throw new Error('no driver');
    });
    const why = errorOf(failed);
    expect(await isSettled(world, failed)).toBe(false);
    finish();
    expect(await world.run(ran)).toBeGreaterThan(0);
    expect(await why).toMatchObject({ message: 'no driver' });
    expect([a.status().held, b.status().held]).toEqual([0, 0]);
  });

  test('rejects immediately if the permit is lost, even while the callback runs', async () => {
    const { world, peers } = await meshOfThree();
    let signal: AbortSignal | undefined;
    const work = (permit: Permit) => {
      signal = permit.signal;
      return new Promise(() => {});
    };
    const ran = peers[0].semaphore('gpu', 1).request(work, { maxHold: 1_000 });
    const why = await world.run(errorOf(ran), 1_001);
    expect(why).toMatchObject({ code: 'ERR_LOCK_LOST', reason: 'max-hold' });
    expect(signal?.reason).toBe(why);
  });
});
