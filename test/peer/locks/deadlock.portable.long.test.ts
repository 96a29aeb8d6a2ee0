/** Deadlock detection: the youngest claim in a cycle fails, and the others are unaffected. */

import { describe, expect, test } from 'vitest';
import { DeadlockError, type DeadlockedClaim } from '../../../src/peer/api/errors.ts';
import type { Lock } from '../../../src/peer/api/lock.ts';
import type { PeerOptions } from '../../../src/peer/api/options.ts';
import type { MeshPeer } from '../../../src/peer/mesh-peer.ts';
import { errorOf, gate } from '../../support/waiting.ts';
import { isSettled, meshOf, meshOfThree } from '../../support/world.ts';

/** Three peers, where a holds x and b holds y. */
async function twoHolders(options: PeerOptions = {}) {
  const { world, a, b, c } = await meshOfThree(options);
  const [x, y] = [await world.run(a.acquire('x')), await world.run(b.acquire('y'))];
  return { world, a, b, c, x, y };
}

describe('acquire() with holding', () => {
  test('fails the younger of two claims that wait for each other', async () => {
    const { world, a, b, x, y } = await twoHolders();
    const older = a.acquire('y', { holding: [x] });
    await world.advance(10);
    const younger = errorOf(b.acquire('x', { holding: [y] }));
    await world.advance(900);
    expect(await isSettled(world, younger)).toBe(false);
    const error = await world.run(younger, 200);
    expect(error).toBeInstanceOf(DeadlockError);
    expect(error).toMatchObject({
      code: 'ERR_DEADLOCK',
      names: ['x'],
      cycle: [
        { peer: 'b', holds: ['y'], wants: ['x'] },
        { peer: 'a', holds: ['x'], wants: ['y'] },
      ],
      message:
        'Cannot acquire "x": deadlock detected (b holds "y" and is waiting for "x"; a holds ' +
        '"x" and is waiting for "y"). Acquire all of these locks in one call, or always acquire ' +
        'them in the same order.',
    });
    await world.advance(10_000);
    expect(await isSettled(world, older)).toBe(false);
    await y.release();
    expect((await world.run(older)).held).toBe(true);
  });

  test('fails the youngest of three claims, at any place in the cycle', async () => {
    for (const first of [0, 1, 2]) {
      const { world, peers } = await meshOfThree();
      const names = ['x', 'y', 'z'];
      const locks: Lock[] = [];
      for (const [at, peer] of peers.entries()) {
        locks.push(await world.run(peer.acquire(names[at] ?? '')));
      }
      const outcomes: Promise<unknown>[] = [];
      for (const step of [0, 1, 2]) {
        const at = (first + step) % 3;
        const lock = locks[at];
        if (lock === undefined) throw new Error('There are three');
        const wanted = names[(at + 1) % 3] ?? '';
        outcomes.push(errorOf(peers[at]?.acquire(wanted, { holding: [lock] }) ?? Promise.reject()));
        await world.advance(5);
      }
      await world.advance(1_500);
      const settled = await Promise.all(outcomes.map((each) => isSettled(world, each)));
      expect(settled).toEqual([false, false, true]);
      expect(await outcomes[2]).toMatchObject({ code: 'ERR_DEADLOCK' });
    }
  });

  test('finds cycles within one peer, and between members through voters', async () => {
    const { world, a, m, n } = await meshOf(['a', 'm', 'n']);
    for (const [one, other] of [
      [a, a],
      [m, n],
      [m, a],
      [n, n],
    ] as const) {
      const [x, y] = [await world.run(one.acquire('x')), await world.run(other.acquire('y'))];
      const older = one.acquire('y', { holding: [x] });
      const younger = await world.run(errorOf(other.acquire('x', { holding: [y] })), 1_100);
      expect(younger).toMatchObject({ code: 'ERR_DEADLOCK' });
      await y.release();
      await world.settle();
      await (await older).release();
      await x.release();
      await world.settle();
    }
  });

  test('finds a cycle through a waiter in another group of voters', async () => {
    const { world, a, b, c, d } = await meshOf(['a', 'b', 'c', 'd', 'e'], { replicas: 1 });
    const ways: string[] = [];
    for (const far of ['l', 'm', 'n', 'o', 'p', 'q', 'r']) {
      const reading = d.acquire('k', { mode: 'shared' });
      const [z, f] = [await world.run(a.acquire('z')), await world.run(b.acquire(far))];
      // c holds nothing, but waits for b's lock and thereby blocks a from reading k.
      const between = c.acquire(['k', far]);
      await world.advance(5);
      const older = a.acquire('k', { mode: 'shared', holding: [z] });
      await world.advance(5);
      const younger = await world.run(errorOf(b.acquire('z', { holding: [f] })), 1_100);
      expect(younger).toMatchObject({ code: 'ERR_DEADLOCK' });
      if (younger instanceof DeadlockError) ways.push(younger.cycle.map(inWords).join(', '));
      for (const lock of [f, await reading, z]) await lock.release();
      await world.advance(100);
      await (await between).release();
      await world.advance(100);
      await (await older).release();
      await world.advance(100);
    }
    // If all names are in one group, that group's voter sees which holder c is waiting for.
    expect(ways).toContain('b l → z, a z → k, c  → k l');
    expect(ways.some((way) => !way.includes('c'))).toBe(true);

    function inWords({ peer, holds, wants }: DeadlockedClaim): string {
      return `${peer} ${holds.join(' ')} → ${wants.join(' ')}`;
    }
  });

  test('finds a cycle in which a reader waits behind a writer', async () => {
    const { world, a, b, c } = await meshOfThree();
    const x = await world.run(a.acquire('x'));
    const y = await world.run(b.acquire('y', { mode: 'shared' }));
    // a could share y if the writer were not waiting.
    const writer = c.acquire('y');
    await world.advance(5);
    const older = errorOf(b.acquire('x', { holding: [y] }));
    await world.advance(5);
    const younger = errorOf(a.acquire('y', { mode: 'shared', holding: [x] }));
    await world.advance(1_100);
    expect(await isSettled(world, older)).toBe(false);
    expect(await younger).toMatchObject({
      code: 'ERR_DEADLOCK',
      cycle: [
        { peer: 'a', holds: ['x'], wants: ['y'] },
        { peer: 'b', holds: ['y'], wants: ['x'] },
      ],
    });
    await x.release();
    await world.settle();
    await y.release();
    expect((await world.run(writer)).held).toBe(true);
  });

  test('reports no deadlock if a lock of the cycle was released or lost', async () => {
    const { world, a, b, x, y } = await twoHolders();
    const z = await world.run(b.acquire('z', { maxHold: 50 }));
    const forZ = a.acquire('z', { holding: [x], timeout: 5_000 });
    const forX = b.acquire('x', { holding: [y, z], timeout: 5_000 });
    expect((await world.run(forZ, 500)).held).toBe(true);
    await world.advance(2_000);
    expect(await isSettled(world, forX)).toBe(false);
    const forY = a.acquire('y', { holding: [x], timeout: 20_000 });
    await world.advance(10);
    await y.release();
    await x.release();
    await world.advance(10);
    expect([(await forY).held, (await forX).held]).toEqual([true, true]);
  });

  test('reports no deadlock once a claim in the cycle has timed out', async () => {
    const { world, a, b, x, y } = await twoHolders();
    const older = errorOf(a.acquire('y', { holding: [x], timeout: 900 }));
    const younger = b.acquire('x', { holding: [y], timeout: 60_000 });
    expect(await world.run(older, 5_000)).toMatchObject({ code: 'ERR_LOCK_TIMEOUT' });
    expect(await isSettled(world, younger)).toBe(false);
    await x.release();
    expect((await world.run(younger)).held).toBe(true);
  });

  test('never checks for deadlocks if deadlockProbeAfter is Infinity', async () => {
    const options = { deadlockProbeAfter: Number.POSITIVE_INFINITY };
    const { world, a, b, x, y } = await twoHolders(options);
    const all = [a.acquire('y', { holding: [x] }), b.acquire('x', { holding: [y] })];
    await world.advance(60_000);
    expect(await isSettled(world, Promise.race(all))).toBe(false);
  });

  test('finds a cycle even if the link between its two peers is cut', async () => {
    const { world, a, b, x, y } = await twoHolders();
    world.network.cut('a', 'b');
    await world.settle();
    void a.acquire('y', { holding: [x] });
    await world.advance(5);
    const younger = await world.run(errorOf(b.acquire('x', { holding: [y] })), 3_000);
    expect(younger).toMatchObject({ code: 'ERR_DEADLOCK' });
  });
});

describe('locks.request()', () => {
  test('fails with a DeadlockError within callbacks that wait for each other', async () => {
    const { world, a, b } = await meshOfThree();
    const nested = (peer: MeshPeer, outer: string, inner: string): Promise<unknown> => {
      return errorOf(
        peer.locks.request(outer, async () => {
          await new Promise((resolve) => setImmediate(resolve));
          return await peer.locks.request(inner, () => 'both');
        }),
      );
    };
    const outcomes = [nested(a, 'x', 'y'), nested(b, 'y', 'x')];
    const [one, other] = await world.run(Promise.all(outcomes), 12_500);
    expect([one, other]).toContain('both');
    expect([one, other]).toContainEqual(expect.any(DeadlockError));
  });

  test("keeps waiting for its own callback's lock, or in a cycle with holding: []", async () => {
    const { world, a, b } = await meshOfThree();
    const y = await world.run(b.acquire('y'));
    let again: Promise<unknown> = Promise.resolve();
    let other: Promise<unknown> = Promise.resolve();
    const { opened, open: finish } = gate();
    const callback = a.locks.request('x', async () => {
      again = errorOf(a.locks.request('x', () => 'again'));
      other = errorOf(a.locks.request('y', { holding: [] }, () => 'other'));
      await opened;
    });
    await world.settle();
    const forX = errorOf(b.acquire('x', { holding: [y] }));
    await world.advance(3_000);
    expect(await isSettled(world, Promise.race([again, other, forX]))).toBe(false);
    finish();
    await callback;
    expect(await world.run(again)).toBe('again');
    expect(await world.run(forX)).toMatchObject({ name: 'x' });
    await y.release();
    expect(await world.run(other)).toBe('other');
  });
});

describe('a cycle with other kinds of lock', () => {
  test('includes a downgraded lock that blocks an exclusive claim', async () => {
    const { world, a, b, c, x, y } = await twoHolders();
    await x.downgrade();
    expect((await world.run(c.acquire('x', { mode: 'shared' }))).held).toBe(true);
    const older = errorOf(a.acquire('y', { holding: [x] }));
    await world.advance(5);
    const younger = await world.run(errorOf(b.acquire('x', { holding: [y] })), 1_100);
    expect(younger).toMatchObject({
      code: 'ERR_DEADLOCK',
      cycle: [
        { peer: 'b', holds: ['y'], wants: ['x'] },
        { peer: 'a', holds: ['x'], wants: ['y'] },
      ],
    });
    expect(await isSettled(world, older)).toBe(false);
  });

  test('ends when a downgrade lets a shared claim be granted', async () => {
    const { world, a, b, x, y } = await twoHolders();
    const older = a.acquire('y', { holding: [x] });
    await world.advance(5);
    const younger = b.acquire('x', { mode: 'shared', holding: [y] });
    await world.advance(500);
    await x.downgrade();
    expect((await world.run(younger, 5_000)).held).toBe(true);
    await y.release();
    expect((await world.run(older)).held).toBe(true);
  });

  test('is not a deadlock if one claim steals: the previous holder loses its lock', async () => {
    const { world, a, b, x, y } = await twoHolders({ allowSteal: true });
    const older = a.acquire('y', { holding: [x] });
    await world.advance(5);
    const thief = b.acquire('x', { holding: [y], steal: true });
    await world.advance(5_000);
    expect([(await thief).held, x.held]).toEqual([true, false]);
    expect(await isSettled(world, older)).toBe(false);
    await y.release();
    expect((await world.run(older)).held).toBe(true);
  });
});

test("finds the only cycle among a caller's many claims, checking a few at a time", async () => {
  const { world, a, b, c } = await meshOfThree();
  const [x, z] = [await world.run(a.acquire('x')), await world.run(b.acquire('z'))];
  for (let at = 0; at < 40; at++) {
    await world.run(c.acquire(`y${at}`));
    a.acquire(`y${at}`, { holding: [x] }).catch(() => {});
  }
  a.acquire('z', { holding: [x] }).catch(() => {});
  await world.advance(10);
  const younger = errorOf(b.acquire('x', { holding: [z] }));
  expect(await world.run(younger, 4_000)).toMatchObject({
    cycle: [
      { peer: 'b', holds: ['z'], wants: ['x'] },
      { peer: 'a', holds: ['x'], wants: ['z'] },
    ],
  });
});

test('finds a cycle between members that reach only one voter in common', async () => {
  const { world, m, n } = await meshOf(['a', 'b', 'c', 'm', 'n']);
  world.network.cut('m', 'c');
  world.network.cut('n', 'a');
  await world.settle();
  const [x, y] = [await world.run(m.acquire('x')), await world.run(n.acquire('y'))];
  void m.acquire('y', { holding: [x] });
  await world.advance(5);
  const younger = errorOf(n.acquire('x', { holding: [y] }));
  expect(await world.run(younger, 3_000)).toMatchObject({ code: 'ERR_DEADLOCK' });
});

test.each([
  ['first', 0, 1_100],
  ['last', 999, 8_100],
])('a deadlock is detected if the %s of 1,000 nested waiters is in it', async (_, place, ms) => {
  const { world, a, b, x, y } = await twoHolders();
  const job = await world.run(a.acquire('job'));
  void errorOf(b.acquire('x', { holding: [y] }));
  await world.advance(10);
  const calls = Array.from({ length: 1_000 }, (_, id) => {
    return errorOf(a.acquire(['y', `row:${id}`], { holding: [id === place ? x : job] }));
  });
  expect(await world.run(calls[place], ms)).toBeInstanceOf(DeadlockError);
});
