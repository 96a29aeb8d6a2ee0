/** The rules of the store for `@nestjs/locks`. recipes/nest-locks.ts runs it with the package. */

import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { meshClock, meshStore } from '../../../examples/libraries/nest-locks.ts';
import { createPeer, type Lock, type PeerStatus } from '../../../src/peer/index.ts';

const ttl = 6_000;

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['Date', 'performance', 'setTimeout', 'clearTimeout'] });
});
afterEach(() => vi.useRealTimers());

/** A standalone peer whose locks have the deadline that the test sets in `voters`. */
async function setUp() {
  const peer = await createPeer({ allowSteal: true, logger: false });
  onTestFinished(() => peer.close());
  const voters = { confirmedMs: Infinity };
  const tryAcquire = peer.tryAcquire.bind(peer);
  vi.spyOn(peer, 'tryAcquire').mockImplementation(async (...args): Promise<Lock | null> => {
    const lock = await tryAcquire(...args);
    const get = () => Date.now() + voters.confirmedMs;
    return lock && Object.defineProperty(lock, 'deadline', { get });
  });
  return { peer, store: meshStore(peer), voters };
}

test('even the only voter rejects a ttl above 2/3 of the lease, and names the fix', async () => {
  const { peer, store } = await setUp();
  vi.spyOn(peer, 'status').mockReturnValue({ ...peer.status(), discovery: {} } as PeerStatus);
  await expect(store.acquire('job', 'a', 30_000)).rejects.toThrow(
    /ttl \(30000 ms\).*lease \(10000 ms\).*ttl to at most 6666 .*lease to at least 45000 /,
  );
  await expect(store.acquire('job', 'a', 6_667)).rejects.toThrow(RangeError);
  expect(await store.acquire('job', 'a', 6_666)).toMatchObject({ acquired: true });
});

test('acquire gives a lock back if it could expire before the ttl', async () => {
  const { peer, store, voters } = await setUp();
  voters.confirmedMs = ttl - 1;
  await expect(store.acquire('job', 'a', ttl)).rejects.toThrow('Cannot keep "job"');
  expect(peer.status().held).toBe(0);
});

test('a renewal that the lease does not cover keeps the lock for the previous ttl', async () => {
  const { peer, store, voters } = await setUp();
  await store.acquire('job', 'a', ttl);
  await vi.advanceTimersByTimeAsync(ttl - 1);
  voters.confirmedMs = ttl - 1;
  await expect(store.renew('job', 'a', ttl)).rejects.toThrow('Cannot keep "job"');
  expect(peer.status().held).toBe(1);
  await vi.advanceTimersByTimeAsync(1);
  expect(peer.status().held).toBe(0);
});

test('a renewal fails after a pause, even before the timer has fired', async () => {
  const { store } = await setUp();
  await store.acquire('job', 'a', ttl);
  expect(await store.renew('job', 'a', ttl)).toBe(true);
  vi.setSystemTime(Date.now() + ttl);
  expect(await store.renew('job', 'a', ttl)).toBe(false);
});

test.each(['steal', 'close'])('the clock passes the end of the ttl on a %s', async (event) => {
  const { peer, store } = await setUp();
  const trustedUntil = meshClock.now() + ttl;
  await store.acquire('job', 'a', ttl);
  expect(meshClock.now()).toBeLessThan(trustedUntil);
  await (event === 'steal' ? peer.acquire('nest:job', { steal: true }) : peer.close());
  expect(meshClock.now()).toBeGreaterThanOrEqual(trustedUntil);
  expect(await store.renew('job', 'a', ttl)).toBe(false);
});

test.each([
  ['a steal', (peer) => peer.acquire('nest:job', { steal: true })],
  ['a pause', () => vi.advanceTimersByTimeAsync(ttl)],
  ['a suspend of the host', () => vi.setSystemTime(Date.now() + ttl)],
])('after the wall clock is set back, %s still ends the ttl', async (_, event) => {
  const { peer, store } = await setUp();
  const trustedUntil = meshClock.now() + ttl;
  await store.acquire('job', 'a', ttl);
  vi.setSystemTime(Date.now() - 60_000);
  expect(await store.renew('job', 'a', ttl)).toBe(true);
  expect(meshClock.now()).toBeLessThan(trustedUntil);
  await event(peer);
  expect(meshClock.now()).toBeGreaterThanOrEqual(trustedUntil);
  expect(await store.renew('job', 'a', ttl)).toBe(false);
});

test('keys that are not valid lock names stay distinct', async () => {
  const { store } = await setUp();
  for (const key of ['中'.repeat(499), '中'.repeat(500), '\ud800', '\ud801']) {
    expect(await store.acquire(key, 'a', ttl)).toMatchObject({ acquired: true });
    expect(await store.acquire(key, 'b', ttl)).toEqual({ acquired: false });
  }
});
