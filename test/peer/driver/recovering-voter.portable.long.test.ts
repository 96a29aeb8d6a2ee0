/**
 * Two of five voters are down, and one is recovering. A quorum records each claim, but grants none.
 */

import { expect, test } from 'vitest';
import type { Peer } from '../../../src/peer/api/peer.ts';
import { errorOf } from '../../support/waiting.ts';
import { meshOf, openPeer, voterOptions } from '../../support/world.ts';

const ids = ['a', 'b', 'c', 'd', 'e'] as const;

async function meshInRecovery() {
  const { world, a, b, c, d, e } = await meshOf(ids);
  await world.run(a.acquire('held'));
  for (const peer of [e, d, c]) await world.run(peer.close());
  await openPeer(world, voterOptions('c', ids));
  await world.advance(1_000);
  return { world, a, b };
}

const tries: Record<string, (peer: Peer) => Promise<unknown>> = {
  tryAcquire: (peer) => peer.tryAcquire('x'),
  'tryAcquire with linger': (peer) => peer.tryAcquire('x', { linger: 100 }),
  tryAcquireAny: (peer) => peer.tryAcquireAny(['x', 'y']),
  ifAvailable: (peer) => peer.locks.request('x', { ifAvailable: true }, (lock) => lock),
  'a timeout of 0': (peer) => peer.acquire('x', { timeout: 0 }),
  'a try for the only permit': (peer) => peer.semaphore('pool', 1).tryAcquire(),
  'a try for one of many permits': (peer) => peer.semaphore('pool', 100).tryAcquire(),
};

test.each(Object.entries(tries))('%s does not report a free lock as busy', async (_, attempt) => {
  const { world, a, b } = await meshInRecovery();
  const answers = [];
  // The last claims are too far back in the queue to get a vote.
  for (let count = 0; count < 12; count++) {
    answers.push(attempt(count % 2 === 0 ? a : b).catch((error: unknown) => error));
    await world.settle();
  }
  for (const answer of await world.run(Promise.all(answers), 2_100)) {
    const message = expect.stringContaining(': c will start voting in ');
    expect(answer).toMatchObject({ code: 'ERR_NO_QUORUM', message });
  }
});

test('a try for a held lock returns null', async () => {
  const { world, b } = await meshInRecovery();
  expect(await world.run(b.tryAcquire('held'), 2_100)).toBeNull();
});

test.each<[string, (peer: Peer, timeout: number) => Promise<unknown>]>([
  ['lock', (peer, timeout) => peer.acquire('x', { timeout })],
  ['permit', (peer, timeout) => peer.semaphore('pool', 1).acquire({ timeout })],
])('a timeout behind a waiter for a %s names the recovering voter', async (_, acquire) => {
  const { world, a, b } = await meshInRecovery();
  const first = acquire(a, 20_000);
  await world.settle();
  expect(await world.run(errorOf(acquire(b, 500)), 500)).toMatchObject({
    code: 'ERR_LOCK_TIMEOUT',
    message: expect.stringContaining('No quorum: c will start voting in '),
  });
  expect(await world.run(first, 10_000)).toMatchObject({ held: true });
});
