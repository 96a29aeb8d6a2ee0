/**
 * When there are more callers than `limits.waitersMax`, some are granted and the rest are rejected.
 */

import { expect, test } from 'vitest';
import type { MeshPeer } from '../../../src/peer/mesh-peer.ts';
import { errorOf } from '../../support/waiting.ts';
import { meshOfThree, type World } from '../../support/world.ts';

test('peers that flood one lock concurrently get about waitersMax grants', async () => {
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

/** Three peers that each request `x` in this mode, which fills its queue. */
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
])('%s gets null for a held lock, even if its queue is full', async (_, call) => {
  const { world, peers } = await fullQueue('exclusive');
  for (const peer of peers) {
    expect(await world.run(call(peer))).toBe(null);
  }
});

test('acquire() with timeout: 0 names the holder, even if the queue is full', async () => {
  const { world, peers } = await fullQueue('exclusive');
  const tried = await world.run(errorOf(peers[2].acquire('x', { timeout: 0 })));
  expect(tried).toMatchObject({ code: 'ERR_LOCK_TIMEOUT', holders: [{ peer: 'a' }] });
});

test('tryAcquire() rejects if only the full queue prevents it from sharing the lock', async () => {
  const { world, peers } = await fullQueue('shared');
  const tried = await world.run(errorOf(peers[0].tryAcquire('x', { mode: 'shared' })));
  expect(tried).toMatchObject({ code: 'ERR_OVERLOADED' });
});
