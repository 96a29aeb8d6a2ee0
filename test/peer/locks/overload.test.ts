/**
 * More callers than there is room for: some are granted, and the others are told so.
 */

import { expect, test } from 'vitest';
import type { MeshPeer } from '../../../src/peer/mesh-peer.ts';
import { errorOf } from '../../support/waiting.ts';
import { meshOfThree, type World } from '../../support/world.ts';

test('peers that fill one name at once are granted about as many locks as may wait', async () => {
  const { world, peers } = await meshOfThree({ limits: { waitersMax: 100 } });
  const outcomes = new Map<string, number>();
  const note = (outcome: string): void => {
    outcomes.set(outcome, (outcomes.get(outcome) ?? 0) + 1);
  };
  const calls = peers.flatMap((peer) =>
    Array.from({ length: 100 }, async () => {
      try {
        const lock = await peer.acquire('x');
        note('granted');
        await lock.release();
      } catch (error) {
        note(error instanceof Error && 'code' in error ? `${error.code}` : `${error}`);
      }
    }),
  );
  await world.run(Promise.all(calls));
  expect([...outcomes.keys()].toSorted()).toEqual(['ERR_OVERLOADED', 'granted']);
  expect(outcomes.get('granted')).toBeGreaterThanOrEqual(90);
});

/** Three peers, with one holder of `x` in this mode, and as many waiters as there may be. */
async function fullQueue(
  mode: 'exclusive' | 'shared',
): Promise<{ world: World; peers: readonly [MeshPeer, MeshPeer, MeshPeer] }> {
  const { world, peers } = await meshOfThree({ limits: { waitersMax: 3 } });
  for (const peer of peers) {
    void peer.acquire('x', { mode });
    await world.settle();
  }
  return { world, peers };
}

test.each<[string, (peer: MeshPeer) => Promise<unknown>]>([
  ['tryAcquire()', (peer) => peer.tryAcquire('x')],
  ['tryAcquire() of several', (peer) => peer.tryAcquire(['free', 'x'])],
  ['tryAcquire() of a shared lock', (peer) => peer.tryAcquire('x', { mode: 'shared' })],
  ['tryAcquireAny()', (peer) => peer.tryAcquireAny(['x'])],
  ['locks.request()', (peer) => peer.locks.request('x', { ifAvailable: true }, (lock) => lock)],
])('%s finds a lock taken, however many wait for it', async (_, call) => {
  const { world, peers } = await fullQueue('exclusive');
  for (const peer of peers) {
    expect(await world.run(call(peer))).toBe(null);
  }
});

test('acquire() that does not wait names the holder, however many wait', async () => {
  const { world, peers } = await fullQueue('exclusive');
  const tried = await world.run(errorOf(peers[2].acquire('x', { timeout: 0 })));
  expect(tried).toMatchObject({ code: 'ERR_LOCK_TIMEOUT', holders: [{ peer: 'a' }] });
});

test('tryAcquire() is refused if a lock could be shared, but for the limit', async () => {
  const { world, peers } = await fullQueue('shared');
  const tried = await world.run(errorOf(peers[0].tryAcquire('x', { mode: 'shared' })));
  expect(tried).toMatchObject({ code: 'ERR_OVERLOADED' });
});
