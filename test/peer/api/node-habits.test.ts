/**
 * Peers and locks follow Node's conventions for events and methods.
 */

import { on, once } from 'node:events';
import { expect, test } from 'vitest';
import { peerParts } from '../../../src/peer/peer-parts.ts';
import { recordPeer } from '../../../src/sim/history/record-peer.ts';
import { HistoryRecorder } from '../../../src/sim/history/recorder.ts';
import { untilAborted } from '../../support/waiting.ts';
import { meshOfThree, onePeer } from '../../support/world.ts';

const kinds = ['a peer', 'a recorded peer'] as const;

async function peerOf(kind: (typeof kinds)[number]) {
  const { world, a } = await meshOfThree();
  return {
    world,
    peer: kind === 'a peer' ? a : recordPeer(a, new HistoryRecorder({ now: () => 0 })),
  };
}

test.each(kinds)('once() and on() from node:events accept %s, and clean up', async (kind) => {
  const { world, peer } = await peerOf(kind);
  const [closed, voters] = [once(peer, 'close'), on(peer, 'voter')];
  world.network.cut('a', 'b');
  expect((await world.run(voters.next())).value).toEqual(['b', 'unreachable']);
  await voters.return?.();
  await world.run(peer.close());
  expect(await closed).toEqual([undefined]);
  expect(peer.eventNames()).toEqual([]);
});

test('removeAllListeners() keeps the internal listeners of lockmesh', async () => {
  const { world, peer } = await onePeer();
  peer.removeAllListeners();
  await peer.acquire('x', { maxHold: 10 });
  await world.advance(20);
  expect(peerParts.get(peer)?.journal.losses).toHaveLength(1);
});

test.each(kinds)('the methods of %s work when destructured', async (kind) => {
  const { world, peer } = await peerOf(kind);
  const { acquire, close, locks, semaphore, status } = peer;
  const { request } = locks;
  const lock = await world.run(acquire('x'));
  await Promise.resolve().finally(lock.release);
  const { release } = await world.run(semaphore('pool', 2).acquire());
  await release();
  expect(await world.run(request('x', () => status().held))).toBe(1);
  const singleton = peer.singleton('job', ({ signal }) => untilAborted(signal), { per: 'always' });
  for (const end of [peer.elect('leader').resign, peer.elect('leader').close, singleton.stop]) {
    await world.run(end());
  }
  await world.run(Promise.resolve().finally(close));
  expect(status().state).toBe('closed');
});

test('a lock can be cloned, and its unbound methods fail with a usage hint', async () => {
  const lock = await (await onePeer()).peer.acquire('x');
  expect(structuredClone(lock)).toMatchObject({ name: 'x', token: lock.token });
  const { downgrade } = lock;
  await expect(downgrade()).rejects.toThrow('use () => lock.downgrade()');
});
