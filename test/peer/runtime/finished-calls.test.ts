/** A script with a standalone peer exits without `close()`, once its calls have finished. */

import { expect, test } from 'vitest';
import type { Peer } from '../../../src/peer/api/peer.ts';
import { onePeer } from '../../support/world.ts';

const limits = { maxHold: 60_000, timeout: 60_000 };
const { maxHold } = limits;
const work = (): void => {};

test.each<[string, (peer: Peer) => Promise<unknown>]>([
  ['withLock', (peer) => peer.withLock('x', work, limits)],
  ['a queue', (peer) => Promise.all([1, 2, 3].map(() => peer.withLock('x', work, limits)))],
  [
    'locks with different limits',
    (peer) => {
      const calls = [3, 1, 2].map((n) => peer.withLock(`${n}`, work, { maxHold: n * maxHold }));
      return Promise.all(calls);
    },
  ],
  [
    'withLock beside a held lock',
    (peer) => peer.acquire('held').then(() => peer.withLock('x', work, limits)),
  ],
  ['a nested call', (peer) => peer.withLock('x', () => peer.withLock('y', work, limits), limits)],
  ['a cached lock', (peer) => peer.withLock('x', work, { linger: 60_000 })],
  ['a steal', (peer) => peer.withLock('x', work, { ...limits, steal: true })],
  ['tryAcquire', (peer) => peer.tryAcquire('x', { maxHold }).then((lock) => lock?.release())],
  ['acquireAny', (peer) => peer.acquireAny(['x', 'y'], limits).then((lock) => lock.release())],
  ['a semaphore', (peer) => peer.semaphore('pool', 3).request(work, limits)],
  ['runOnce', (peer) => peer.runOnce('x', work, { keep: 60_000, maxHold })],
  [
    'a singleton job',
    (peer) => peer.singleton('x', work, { per: 'id', remember: 10_000, maxHold })('today'),
  ],
  ['an election', (peer) => peer.elect('x').run(work)],
])('%s leaves no timer', async (_, call) => {
  const { world, peer } = await onePeer({ allowSteal: true });
  await world.run(call(peer));
  expect([...world.timers].map(({ at }) => at - world.now)).toEqual([]);
});
