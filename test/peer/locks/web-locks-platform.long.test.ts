/**
 * The web platform tests' requirements for `navigator.locks`, checked on a single peer and in a
 * three-peer mesh. docs/internals/web-locks.md lists those tests.
 */

import { beforeEach, describe, expect, test, vi } from 'vitest';
import { LockStolenError } from '../../../src/peer/api/errors.ts';
import type { Lock } from '../../../src/peer/api/lock.ts';
import type { Locks } from '../../../src/peer/api/web-locks.ts';
import { errorOf, gate } from '../../support/waiting.ts';
import { isSettled, meshOfThree, onePeer, type World } from '../../support/world.ts';

const shared = { mode: 'shared' } as const;
const aborted = { name: 'AbortError' };

let world: World;
let locks: Locks;
/** A different client's lock manager. With a single peer, it is the same as `locks`. */
let other: Locks;

/** Requests a lock, with a callback that runs until `end()` and then returns 'ended'. */
async function request(client: Locks, options: object = {}, name = 'x') {
  const { opened, open } = gate();
  const callback = vi.fn((_lock: Lock | null) => opened.then(() => 'ended'));
  const outcome = errorOf(client.request(name, options, callback));
  await world.settle();
  return {
    outcome,
    /** The callback's argument, or `undefined` while the request is waiting. */
    get lock() {
      return callback.mock.lastCall?.[0];
    },
    end: () => {
      open();
      return world.run(outcome);
    },
  };
}

function isAvailable(options: object = {}): Promise<boolean> {
  return world.run(other.request('x', { ifAvailable: true, ...options }, (lock) => lock !== null));
}

/** Whether each of these requests holds its lock. */
function holding(...requests: readonly { lock: Lock | null | undefined }[]): boolean[] {
  return requests.map(({ lock }) => lock?.held === true);
}

describe.each(['alone', 'of three'])('peer.locks on one peer %s', (kind) => {
  beforeEach(async () => {
    if (kind === 'alone') {
      const mesh = await onePeer({ allowSteal: true });
      [world, locks, other] = [mesh.world, mesh.peer.locks, mesh.peer.locks];
    } else {
      const mesh = await meshOfThree({ allowSteal: true });
      [world, locks, other] = [mesh.world, mesh.a.locks, mesh.b.locks];
    }
  });

  describe('request()', () => {
    test.each([
      ['no arguments', []],
      ['no callback', ['x']],
      ['options without a callback', ['x', {}]],
      ['undefined for a callback', ['x', undefined]],
      ['null for a callback', ['x', {}, null]],
      ['a number for a callback', ['x', {}, 123]],
      ['a string for a callback', ['x', {}, 'abc']],
      ['an object for a callback', ['x', {}, {}]],
      ['a promise for a callback', ['x', Promise.resolve()]],
      ['an unknown mode', ['x', { mode: 'foo' }, () => {}]],
      ['null for a mode', ['x', { mode: null }, () => {}]],
    ])('rejects %s with a TypeError', async (_what, args) => {
      const requested: Promise<unknown> = Reflect.apply(locks.request, locks, args);
      await expect(requested).rejects.toBeInstanceOf(TypeError);
    });

    test.each<[string, object, string]>([
      ['-', {}, '-'],
      ['-foo', {}, '-'],
      ['x', { ifAvailable: true, signal: new AbortController().signal }, 'signal'],
      ['x', { ifAvailable: 1, signal: AbortSignal.abort() }, 'signal'],
      ['x', { ifAvailable: true, timeout: 5 }, '"timeout" must be 0 or omitted, received 5'],
      [
        'x',
        { steal: true, ifAvailable: true },
        '"steal" option cannot be combined with ifAvailable',
      ],
      ['x', { steal: 1, ifAvailable: 1 }, '"steal" option cannot be combined with ifAvailable'],
      ['x', { steal: true, timeout: 0 }, '"steal" option cannot be combined with ifAvailable'],
      ['x', { steal: true, mode: 'shared' }, '"steal" option cannot be used with a shared lock'],
      ['x', { steal: 'yes', mode: 'shared' }, '"steal" option cannot be used with a shared lock'],
      ['x', { steal: true, signal: new AbortController().signal }, 'signal'],
      ['x', { steal: true, signal: AbortSignal.abort() }, 'signal'],
    ])('does not support %j with %j', async (name, options, why) => {
      const error = await errorOf(locks.request(name, options, () => {}));
      expect(error).toMatchObject({ name: 'NotSupportedError' });
      expect(String(error)).toContain(why);
    });

    test("resolves to the callback's result, whether it is a value or a promise", async () => {
      const all = Promise.all([
        locks.request('x', () => 123),
        locks.request('x', async () => 456),
        locks.request('x', { mode: 'shared' }, () => {}),
      ]);
      expect(await world.run(all)).toEqual([123, 456, undefined]);
    });

    test.each([
      [undefined, 'exclusive'],
      [null, 'exclusive'],
      [{}, 'exclusive'],
      [{ mode: 'exclusive' }, 'exclusive'],
      [shared, 'shared'],
      [{ steel: true, unknown: 5 }, 'exclusive'],
      [{ ifAvailable: true, timeout: 0 }, 'exclusive'],
      [{ steal: true }, 'exclusive'],
    ])('with the options %j grants a free lock as %s', async (options, mode) => {
      const describeLock = (lock: Lock | null) => [lock?.name, lock?.mode, lock?.held];
      const requested = locks.request('x', options as object, describeLock);
      expect(await world.run(requested)).toEqual(['x', mode, true]);
    });

    const names = [
      'abc',
      'ABC',
      'ab c d',
      'ä',
      '✓',
      '\u{1f4a9}',
      'a\0b',
      '\u0001',
      '\u00ff',
      'a-b',
    ];
    test.each(names)('grants a lock with the name %j', async (name) => {
      expect(await world.run(locks.request(name, (lock) => lock.name))).toBe(name);
    });

    test('treats names as case-sensitive', async () => {
      expect(holding(await request(locks), await request(other, {}, 'X'))).toEqual([true, true]);
    });

    test('is granted within the callback of a different lock', async () => {
      const nested = locks.request('x', () => locks.request('y', (lock) => lock.name));
      expect(await world.run(nested)).toBe('y');
    });

    test.each([[true], ['yes'], [1], [{}], [[]]])('reads a flag of %j as true', async (value) => {
      const first = await request(locks);
      expect(await isAvailable({ ifAvailable: value })).toBe(false);
      expect(holding(first, await request(other, { steal: value }))).toEqual([false, true]);
    });

    test.each([false, undefined, null, 0, '', Number.NaN])('reads %j as false', async (value) => {
      const first = await request(locks);
      const second = await request(other, { ifAvailable: value, steal: value });
      expect(second.lock).toBeUndefined();
      await first.end();
      expect(second.lock?.held).toBe(true);
    });
  });

  describe('a lock', () => {
    test("is held until the callback's promise resolves", async () => {
      const first = await request(locks);
      expect(await isAvailable()).toBe(false);
      await first.end();
      expect(await isAvailable()).toBe(true);
    });

    test("is held until the callback's promise rejects, and the request also rejects", async () => {
      const { opened, open } = gate();
      const first = locks.request('x', () => opened.then(() => Promise.reject('why')));
      await world.settle();
      const second = await request(other);
      expect(second.lock).toBeUndefined();
      open();
      await expect(world.run(first)).rejects.toBe('why');
      expect(second.lock?.held).toBe(true);
    });

    test.each([
      [{}, true],
      [{ ifAvailable: true }, true],
      [{ ifAvailable: true }, false],
    ])('is left as it was if the callback throws: %j, free %s', async (options, isFree) => {
      if (!isFree) await request(locks);
      const error = new RangeError('at once');
      const requested = locks.request('x', options, () => {
        throw error;
      });
      await expect(world.run(requested)).rejects.toBe(error);
      expect(await isAvailable()).toBe(isFree);
    });
  });

  describe('ifAvailable', () => {
    test('calls back with null if the lock is held, and acquires nothing', async () => {
      const first = await request(locks);
      const second = await request(other, { ifAvailable: true });
      expect(second.lock).toBeNull();
      await first.end();
      expect(await isAvailable()).toBe(true);
      expect(await second.end()).toBe('ended');
    });

    test('joins shared holders only in shared mode, and never overtakes a waiter', async () => {
      await request(locks, shared);
      expect([await isAvailable(shared), await isAvailable()]).toEqual([true, false]);
      await request(locks);
      expect(await isAvailable(shared)).toBe(false);
    });
  });

  describe('modes', () => {
    test('exclusive requests are granted one after the other, in order', async () => {
      const order: number[] = [];
      let inside = 0;
      const all = [1, 2, 3, 4, 5].map((number) =>
        locks.request('x', async () => {
          inside += 1;
          expect(inside).toBe(1);
          order.push(number);
          await Promise.resolve();
          inside -= 1;
        }),
      );
      await world.run(Promise.all(all));
      expect(order).toEqual([1, 2, 3, 4, 5]);
    });

    test('shared requests are held together, and take turns with an exclusive one', async () => {
      const modes = ['shared', 'shared', 'exclusive', 'shared'];
      const all = await Promise.all(modes.map((mode) => request(locks, { mode })));
      const turns = [];
      for (const { end } of all) {
        turns.push(holding(...all));
        await end();
      }
      expect(turns).toEqual([
        [true, true, false, false],
        [false, true, false, false],
        [false, false, true, false],
        [false, false, false, true],
      ]);
    });
  });

  test('query() lists holders and waiters in request order, with client and mode', async () => {
    expect(await locks.query()).toMatchObject({ held: [], pending: [] });
    const clientId = kind === 'alone' ? 'local' : 'a';
    const entry = (name: string, mode = 'exclusive') => ({ clientId, name, mode });
    const held = [entry('x'), entry('y', 'shared'), entry('y', 'shared')];
    const pending = [entry('x', 'shared'), entry('x'), entry('x', 'shared'), entry('y')];
    const all = [...held, ...pending].map(({ name, mode }) => request(locks, { mode }, name));
    const requests = await Promise.all(all);
    expect(await locks.query()).toMatchObject({ held, pending });
    for (const { end } of requests) await end();
    expect(await locks.query()).toMatchObject({ held: [], pending: [] });
  });

  describe('a signal', () => {
    test.each(['text', 123, {}, () => {}, null])('must not be %s', async (signal) => {
      const { outcome } = await request(locks, { signal });
      expect(await outcome).toBeInstanceOf(TypeError);
    });

    test('that has aborted rejects with its reason, and the callback does not run', async () => {
      const { outcome, lock } = await request(locks, { signal: AbortSignal.abort('reason') });
      expect([await outcome, lock]).toEqual(['reason', undefined]);
    });

    test.each([
      ['no more', 'no more'],
      [undefined, expect.objectContaining(aborted)],
    ])('that aborts with %j removes only its own request from the queue', async (reason, error) => {
      const first = await request(locks);
      const controller = new AbortController();
      const gone = await request(locks, { signal: controller.signal });
      const last = await request(locks);
      controller.abort(reason);
      expect(await gone.outcome).toEqual(error);
      await first.end();
      expect([gone.lock, last.lock?.held]).toEqual([undefined, true]);
    });

    test('that aborts once the lock is granted changes nothing', async () => {
      const controller = new AbortController();
      const { opened, open: end } = gate();
      const requested = locks.request('x', { signal: controller.signal }, () => {
        controller.abort('late');
        return opened;
      });
      await world.settle();
      const { held } = await locks.query();
      expect(held).toHaveLength(1);
      end();
      expect(await requested).toBe(undefined);
    });

    test('that aborts in the same turn rejects its request, and the next is granted', async () => {
      const controller = new AbortController();
      const order: string[] = [];
      const first = locks.request('x', { signal: controller.signal }, () => order.push('first'));
      const second = locks.request('x', () => order.push('second'));
      controller.abort('at once');
      await expect(first).rejects.toBe('at once');
      await world.run(second);
      expect(order).toEqual(['second']);
    });
  });

  describe('steal', () => {
    test('rejects the holder with an AbortError while its callback still runs', async () => {
      const first = await request(locks);
      const stealing = await request(other, { steal: true });
      expect(holding(first, stealing)).toEqual([false, true]);
      const error = await first.outcome;
      expect(error).toBeInstanceOf(LockStolenError);
      expect(error).toMatchObject(aborted);
      expect(first.lock?.signal.reason).toBe(error);
      await first.end();
      expect(await isSettled(world, stealing.outcome)).toBe(false);
      expect(await stealing.end()).toBe('ended');
    });

    test('grants the last of several, and rejects all before it', async () => {
      const earlier = [1, 2, 3].map(() => request(locks, { steal: true }));
      expect(await world.run(locks.request('x', { steal: true }, () => 'last'))).toBe('last');
      for (const { outcome } of await Promise.all(earlier)) {
        expect(await outcome).toMatchObject(aborted);
      }
    });

    test('leaves the waiters in their order', async () => {
      await request(locks);
      const order: number[] = [];
      for (const number of [1, 2, 3]) void locks.request('x', () => order.push(number));
      await world.settle();
      const stealing = await request(other, { steal: true });
      expect([stealing.lock?.held, order]).toEqual([true, []]);
      await stealing.end();
      expect(order).toEqual([1, 2, 3]);
    });

    test('takes the lock from all shared holders', async () => {
      const readers = await Promise.all([locks, other, locks].map((each) => request(each, shared)));
      expect(holding(await request(other, { steal: true }))).toEqual([true]);
      for (const { outcome } of readers) expect(await outcome).toMatchObject(aborted);
    });
  });
});
