/** Callers of `runOnce` on one peer share a run, whichever locks they hold (rule 15.9). */

import { expect, test, vi } from 'vitest';
import { errorOf, gate, warningsOf } from '../../support/waiting.ts';
import { meshOfThree, onePeer } from '../../support/world.ts';
import { lease } from './job-world.ts';

const tooLarge = 'x'.repeat(100_000);
const limits = { waitersMax: 10 };

/** Makes `count` calls, each under a lock of its own. */
function underOwnLocks(peer, count: number, work) {
  return Array.from({ length: count }, (_, at) => {
    return peer.withLock(`customer:${at}`, () => peer.runOnce('x', work));
  });
}

test('callers with different locks share a result that cannot be stored', async () => {
  const { world, a } = await meshOfThree();
  const { open, opened } = gate();
  const work = vi.fn(() => opened.then(() => tooLarge));
  const calls = underOwnLocks(a, 20, work);
  await world.advance(100);
  open();
  expect(await world.run(Promise.all(calls))).toEqual(Array(20).fill(tooLarge));
  expect(work).toHaveBeenCalledOnce();
});

test('callers with the same locks make one claim behind their work', async () => {
  const { world, a } = await meshOfThree();
  void a.withLock('outer', () => {
    return Promise.all(Array.from({ length: 20 }, () => a.runOnce('x', () => gate().opened)));
  });
  await world.advance(100);
  const { held, pending } = await world.run(a.query());
  expect([held.length, pending.length]).toEqual([2, 1]);
});

test('callers that do not fit in the queue still get the result', async () => {
  const { world, a } = await meshOfThree({ limits });
  const { open, opened } = gate();
  const calls = underOwnLocks(a, 30, () => opened.then(() => 'token'));
  await world.advance(lease - 1_000);
  open();
  expect(await world.run(Promise.all(calls))).toEqual(Array(30).fill('token'));
});

test('a caller that does not fit in the queue fails instead of deadlocking', async () => {
  const { world, a } = await meshOfThree({ limits });
  const calls = underOwnLocks(a, 30, () => a.withLock('customer:29', () => 'token'));
  const outcomes = await world.run(Promise.all(calls.map(errorOf)), lease + 1_000);
  expect([outcomes[0], outcomes[29]]).toMatchObject(['token', { code: 'ERR_OVERLOADED' }]);
});

test('callers that do not fit in the queue reject when the peer closes', async () => {
  const { world, a, b } = await meshOfThree({ limits });
  void b.runOnce('x', () => gate().opened);
  await world.advance(100);
  const held = await world.run(Promise.all([...'0123456789abcde'].map((it) => a.acquire(it))));
  const calls = held.map((lock) => errorOf(a.runOnce('x', () => {}, { holding: [lock] })));
  await world.advance(100);
  const closed = a.close();
  for (const error of await world.run(Promise.all(calls)))
    expect(error.code).toBe('ERR_PEER_CLOSED');
  for (const lock of held) void lock.release();
  await world.run(closed);
});

test.each([1, 2, 5])(
  'work that needs the lock of one of %i callers is a deadlock',
  async (count) => {
    const { world, a, b } = await meshOfThree();
    const { open, opened } = gate();
    const work = () => opened.then(() => b.withLock(`customer:${count - 1}`, () => 'token'));
    const first = errorOf(b.runOnce('x', work));
    await world.advance(100);
    const calls = underOwnLocks(a, count, () => 'token').map(errorOf);
    await world.advance(100);
    open();
    const outcomes = await world.run(Promise.all([first, ...calls]), 2 * lease);
    expect(outcomes.filter((it) => it !== 'token')).toMatchObject([{ code: 'ERR_DEADLOCK' }]);
  },
);

test('work that needs the lock that all its callers hold is a deadlock', async () => {
  const { world, peer } = await onePeer();
  const holding = [await world.run(peer.acquire('account'))];
  const work = (lock) => peer.withLock('account', () => {}, { holding: [lock] });
  const calls = [1, 2].map(() => errorOf(peer.runOnce('x', work, { holding })));
  expect(await world.run(Promise.race(calls), lease)).toMatchObject({ code: 'ERR_DEADLOCK' });
});

test('work that has released its lock can await close()', async () => {
  const { world, peer } = await onePeer();
  const work = (lock) => lock.release().then(() => peer.close({ drain: Infinity }));
  await world.run(peer.runOnce('x', work), 2_000);
  expect(peer.status().state).toBe('closed');
});

test('an error about a nested call shows the name that the caller passed', async () => {
  const { world, peer } = await onePeer();
  const nested = errorOf(peer.runOnce('x', () => peer.runOnce('x', () => 1)));
  expect((await world.run(nested, 2 * lease)).message).toContain('already holds "x"');
});

test('work that awaits close() does not wait for the callers behind it', async () => {
  const { world, peer } = await onePeer();
  const work = () => peer.close({ drain: Infinity });
  const calls = [1, 2].map(() => errorOf(peer.runOnce('x', work)));
  const closed = { code: 'ERR_PEER_CLOSED' };
  expect(await world.run(Promise.all(calls), 2_000)).toMatchObject([closed, closed]);
});

test.each([{ recordsMax: 10 }, { recordBytesMax: 80_000 }])(
  'with a full quota (%o), calls without keep still share a run, and warn once',
  async (limits) => {
    const { world, a } = await meshOfThree({ limits });
    const warnings = warningsOf(a);
    const work = vi.fn(() => 'x'.repeat(3_000));
    for (let id = 0; id < 40; id++) {
      await world.run(Promise.all([1, 2].map(() => a.runOnce(`product:${id}`, work))));
    }
    expect(work).toHaveBeenCalledTimes(40);
    expect(warnings.filter(({ cause }) => cause?.code === 'ERR_OVERLOADED')).toHaveLength(1);
  },
);

test('a call with keep fails for a full quota, but not the call behind it', async () => {
  const { world, a } = await meshOfThree({ limits: { recordsMax: 2 } });
  await world.run(a.runOnce('first', () => 1));
  const calls = [{ keep: 1_000 }, {}].map((options) => errorOf(a.runOnce('x', () => 2, options)));
  expect(await world.run(Promise.all(calls))).toMatchObject([{ code: 'ERR_OVERLOADED' }, 2]);
});
