/**
 * Calls within a callback that holds a lock are granted, fail or warn instead of hanging silently.
 */

import { describe, expect, test } from 'vitest';
import type { Lock } from '../../../src/peer/api/lock.ts';
import type { Peer } from '../../../src/peer/api/peer.ts';
import { errorOf, gate, warningsOf } from '../../support/waiting.ts';
import { isSettled, meshOf, meshOfThree } from '../../support/world.ts';

const shared = { mode: 'shared' } as const;

/** A reader whose callback calls `inner` once a writer on b waits, and returns at `end.open()`. */
async function readWithin<T>(inner: (peer: Peer, outer: Lock) => T, id: 'a' | 'm' = 'a') {
  const mesh = await meshOf(['a', 'b', 'c', 'm']);
  const [begin, end] = [gate(), gate()];
  let result: T | undefined;
  const outer = errorOf(
    mesh[id].locks.request('x', shared, async (lock) => {
      await begin.opened;
      result = inner(mesh[id], lock as Lock);
      await end.opened;
    }),
  );
  await mesh.world.settle();
  const writer = mesh.b.acquire('x');
  writer.catch(() => {});
  // Within the same millisecond, a member's ticket could precede the writer's.
  await mesh.world.advance(1);
  begin.open();
  await mesh.world.settle();
  return { ...mesh, end, outer, writer, result: result as T };
}

describe('a shared lock within the same shared lock', () => {
  test.each([
    ['acquire', 'a', (peer: Peer) => peer.acquire('x', shared)],
    ['acquire', 'm', (peer: Peer) => peer.acquire('x', shared)],
    ['tryAcquire', 'a', (peer: Peer) => peer.tryAcquire('x', shared)],
    ['tryAcquire', 'm', (peer: Peer) => peer.tryAcquire('x', shared)],
    ['holding', 'a', (peer: Peer, it: Lock) => peer.acquire('x', { ...shared, holding: [it] })],
  ] as const)('overtakes a writer (%s on %s), which waits for both locks', async (_, id, read) => {
    const { world, end, writer, result } = await readWithin(read, id);
    const inner = await world.run(result);
    end.open();
    expect(await isSettled(world, writer)).toBe(false);
    expect(inner).toMatchObject({ held: true, mode: 'shared', contended: { aborted: true } });
    await inner?.release();
    expect((await world.run(writer)).token).toBeGreaterThan(inner?.token ?? Infinity);
  });

  test('leaves the outer lock held when it is released or reaches its own maxHold', async () => {
    const { world, a, writer, result } = await readWithin((peer) => {
      return Promise.all([
        peer.acquire('x', shared),
        peer.acquire('x', { ...shared, maxHold: 50 }),
      ]);
    });
    const [released, short] = await world.run(result);
    expect(a.status().held).toBe(3);
    await released.release();
    await world.advance(50);
    expect(short.signal.reason).toMatchObject({ reason: 'max-hold' });
    expect(a.status().held).toBe(1);
    expect(await isSettled(world, writer)).toBe(false);
  });

  test('is not held after its maxHold, even if no timer has run', async () => {
    const read = (peer: Peer) => peer.acquire('x', { ...shared, maxHold: 50 });
    const { world, result } = await readWithin(read);
    const inner = await world.run(result);
    world.stall(50);
    expect(inner).toMatchObject({ held: false, deadline: 0 });
    expect(() => inner.throwIfLost()).toThrow('maxHold');
  });

  test('is lost with the outer lock', async () => {
    const { world, a, outer, result } = await readWithin((peer) => peer.acquire('x', shared));
    const inner = await world.run(result);
    world.network.cut('a', 'b', 'c', 'm');
    expect(await world.run(outer, 10_000)).toMatchObject({ reason: 'lease' });
    expect(inner).toMatchObject({ held: false, signal: { reason: { reason: 'lease' } } });
    expect(a.status().held).toBe(0);
  });

  test('waits its turn with holding: []', async () => {
    const read = (peer: Peer) => errorOf(peer.acquire('x', { ...shared, holding: [] }));
    const { world, result } = await readWithin(read);
    expect(await isSettled(world, result)).toBe(false);
  });

  test('does not starve a writer if each reader starts the next before it ends', async () => {
    const { world, a, b } = await meshOfThree();
    const ends: (() => void)[] = [];
    const read = (): void => {
      void a.locks.request('x', shared, async () => {
        await new Promise<void>((resolve) => ends.push(resolve));
        read();
        await new Promise<void>((resolve) => ends.push(resolve));
      });
    };
    read();
    await world.settle();
    const writer = b.acquire('x');
    for (let step = 0; step < 12; step++) {
      await world.settle();
      ends.shift()?.();
    }
    expect(await isSettled(world, writer)).toBe(true);
  });
});

describe('a call that may wait for its own caller', () => {
  test('warns within a second per call site, and names the inner and outer calls', async () => {
    const { world, a } = await meshOfThree();
    const warnings = warningsOf(a);
    const save = () => a.acquire('x');
    const edit = () => errorOf(a.locks.request('x', shared, save));
    const other = () => errorOf(a.locks.request('y', shared, () => a.acquire('y')));
    void edit();
    void other();
    await world.advance(900);
    expect(warnings.map(({ type }) => type)).toEqual(['reentrant', 'reentrant']);
    expect(warnings[0]?.message).toMatch(/The call was made at save \(.*requested at edit \(/);
  });

  test('does not warn if the callback ends without waiting for it', async () => {
    const { world, a } = await meshOfThree();
    const warnings = warningsOf(a);
    await world.run(a.locks.request('x', () => void a.acquire('x')));
    await world.advance(2_000);
    expect(warnings).toEqual([]);
  });

  test('warns if all permits belong to callers that wait for one', async () => {
    const { world, peers } = await meshOfThree();
    const warnings = peers.map(warningsOf);
    const allHold = gate();
    for (const pool of peers.map((peer) => peer.semaphore('pool', 3))) {
      void pool.request(() => allHold.opened.then(() => pool.request(() => {})));
    }
    await world.settle();
    allHold.open();
    await world.advance(900);
    for (const [warning] of warnings)
      expect(warning?.message).toMatch(/permit from "pool".*"pool#/);
  });

  test('fails if its caller holds all permits', async () => {
    const { world, a } = await meshOfThree();
    const pool = a.semaphore('pool', 2);
    const nested = errorOf(pool.request(() => pool.request(() => pool.request(() => {}))));
    expect(await world.run(nested, 11_000)).toMatchObject({ code: 'ERR_REENTRANT' });
    const holding = await world.run(Promise.all([pool.acquire(), pool.acquire()]));
    await expect(pool.acquire({ holding })).rejects.toMatchObject({ code: 'ERR_REENTRANT' });
  });
});

describe('callers that take a permit and a lock in opposite orders', () => {
  /** Peer a holds the lock and wants a permit. Peer b holds all permits, and wants the lock. */
  async function cross(permits: number) {
    const { world, a, b } = await meshOfThree();
    const warnings = warningsOf(a);
    const bothHold = gate();
    const want = (peer: Peer) => peer.semaphore('pool', permits).request;
    const calls = [
      a.locks.request('x', () => bothHold.opened.then(() => want(a)(() => {}))),
      ...Array.from({ length: permits }, () => {
        return want(b)(() => bothHold.opened.then(() => b.locks.request('x', () => {})));
      }),
    ].map((call) => call.catch((error) => error.code));
    await world.settle();
    bothHold.open();
    return { world, warnings, codes: Promise.all(calls) };
  }

  test('fail with ERR_DEADLOCK if the semaphore has one permit', async () => {
    const { world, codes } = await cross(1);
    expect((await world.run(codes, 11_000)).sort()).toEqual(['ERR_DEADLOCK', undefined]);
  });

  test('get a warning if the semaphore has several permits', async () => {
    const { world, warnings } = await cross(3);
    await world.advance(900);
    expect(warnings).toMatchObject([{ message: expect.stringContaining('caller holds "x"') }]);
  });

  test("get no warning while the semaphore's queue is moving", async () => {
    const { world, a, b } = await meshOfThree();
    const warnings = warningsOf(a);
    const pool = a.semaphore('pool', 2);
    const ahead = Array.from({ length: 20 }, () => pool.acquire());
    void a.locks.request('x', () => pool.request(() => {}));
    void b.acquire('x');
    for (const permit of ahead) {
      await world.advance(200);
      await (await permit).release();
    }
    expect(warnings).toEqual([]);
  });

  test("get no warning if no call waits for the lock, or if it is a leader's lock", async () => {
    const { world, a, b } = await meshOfThree();
    const warnings = warningsOf(a);
    const wait = (): Promise<unknown> => a.semaphore('pool', 2).acquire();
    await world.run(Promise.all([wait(), wait()]));
    void a.locks.request('x', wait);
    for (const peer of [a, b]) void peer.elect('leader').run(wait);
    await world.advance(30_000);
    expect(warnings).toEqual([]);
  });

  test.each([
    ['a schedule', (peer, work) => peer.schedule('job', 60_000, work)],
    ['runOnce', (peer, work) => errorOf(peer.runOnce('job', work))],
    ['a singleton', (peer, work) => errorOf(peer.singleton('job', work, { per: 60_000 })())],
    ['a worker', (peer, work) => peer.singleton('job', work, { per: 'always' })],
  ])('get no warning in %s, for which all instances wait', async (_, start) => {
    const { world, a, peers } = await meshOfThree();
    const warnings = peers.map(warningsOf);
    await world.run(Promise.all([1, 2].map(() => a.semaphore('pool', 2).acquire())));
    let waiting = 0;
    for (const peer of peers) {
      start(peer, () => {
        waiting += 1;
        return peer.semaphore('pool', 2).request(() => {});
      });
    }
    await world.advance(65_000);
    expect(waiting).toBe(1);
    expect(warnings.flat().filter(({ type }) => type === 'reentrant')).toEqual([]);
  });
});

test.each([
  [{}, true],
  [{ timeout: 30_000 }, false],
])('with %o, the warning advises a timeout: %s', async (options, isAdvised) => {
  const { world, a, b } = await meshOfThree();
  const warnings = warningsOf(a);
  const pool = a.semaphore('api', 2);
  await world.run(Promise.all([pool.acquire(), pool.acquire()]));
  void errorOf(a.withLock('customer', () => pool.request(() => {}, options)));
  await world.advance(1);
  void errorOf(b.acquire('customer'));
  await world.advance(2_000);
  expect(warnings).toMatchObject([{ type: 'reentrant' }]);
  expect(warnings[0]?.message.includes('set a timeout')).toBe(isAdvised);
});
