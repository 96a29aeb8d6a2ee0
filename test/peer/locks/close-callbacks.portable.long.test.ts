/**
 * If a peer closes while a callback holds a lock, other callers wait until the callback finishes or
 * the lock expires.
 */

import { describe, expect, test, vi } from 'vitest';
import { PeerClosedError } from '../../../src/peer/api/errors.ts';
import type { Peer } from '../../../src/peer/api/peer.ts';
import { peerParts } from '../../../src/peer/peer-parts.ts';
import { errorOf, gate, untilAborted } from '../../support/waiting.ts';
import { isSettled, meshOfThree, onePeer, openPeer, voterOptions } from '../../support/world.ts';

const lease = 10_000;

type Start = (peer: Peer, work: () => Promise<void>) => unknown;

/** Each way to run work under a lock, with the name of that lock. */
const kinds: readonly (readonly [string, string, Start])[] = [
  ['locks.request', 'x', (peer, work) => peer.locks.request('x', work)],
  ['a lock with linger', 'x', (peer, work) => peer.locks.request('x', { linger: 5_000 }, work)],
  ['a permit', 'x#0', (peer, work) => peer.semaphore('x', 1).request(work)],
  ['a job', 'x@1', (peer, work) => peer.singleton('x', work, { per: 'id', remember: 10_000 })(1)],
  ['a singleton worker', 'x', (peer, work) => peer.singleton('x', work, { per: 'always' })],
  ['a leader', 'x', (peer, work) => peer.elect('x').run(work)],
  [
    'a node-cron task',
    'cron:x',
    async (peer, work) => {
      const coordinator = peer.runCoordinator();
      await coordinator.shouldRun('x', 60_000);
      await work();
      coordinator.onComplete('x');
    },
  ],
  [
    'a callback within a callback',
    'x',
    (peer, work) => peer.locks.request('x', () => peer.locks.request('inner', work)),
  ],
];

/** Peer a runs its work until `open` is called, and peer b waits for the same lock. */
async function busy(name: string, start: Start) {
  const mesh = await meshOfThree();
  const { opened, open } = gate();
  void start(mesh.a, () => opened);
  await mesh.world.settle();
  const next = mesh.b.acquire(name);
  await mesh.world.settle();
  return { ...mesh, open, next };
}

describe.each(kinds)('the lock of %s', (_, name, start) => {
  test.each([0, 500])('is released when the work ends, after a drain of %i ms', async (drain) => {
    const { world, a, open, next } = await busy(name, start);
    const closed = a.close({ drain });
    await world.advance(drain + 999);
    expect(await isSettled(world, Promise.race([closed, next]))).toBe(false);
    open();
    await world.run(Promise.all([closed, next]));
  });

  test('expires if the work takes more than a second, even if the peer restarts', async () => {
    const { world, a, next } = await busy(name, start);
    await world.run(a.close({ drain: 0 }), 1_000);
    expect(a.status()).toMatchObject({ held: 0, state: 'closed' });
    await a.close();
    await openPeer(world, voterOptions('a', ['a', 'b', 'c']));
    await world.advance(lease / 2);
    expect(await isSettled(world, next)).toBe(false);
    await world.run(next, lease);
  });
});

test('the signal aborts immediately, and a callback that obeys it causes no delay', async () => {
  const { world, a, b } = await meshOfThree();
  const call = errorOf(a.locks.request('x', ({ signal }) => untilAborted(signal)));
  await world.settle();
  await world.run(Promise.all([b.acquire('x'), a.close()]));
  expect(await call).toBeInstanceOf(PeerClosedError);
  expect(world.timers.size).toBe(2);
});

test('a callback that hangs keeps only its own lock', async () => {
  const { world, a, b } = await busy('x', (peer, work) => peer.locks.request('x', work));
  void a.locks.request('obeys', ({ signal }) => untilAborted(signal));
  const plain = await world.run(a.acquire('plain'));
  void a.close();
  void plain.release();
  await world.run(b.acquire(['obeys', 'plain']));
  expect(await world.run(b.tryAcquire('x'))).toBeNull();
});

test('other callers on the closing peer do not get the lock', async () => {
  const { world, a } = await meshOfThree({ linger: 5_000 });
  const { opened, open } = gate();
  const work = vi.fn(() => opened);
  for (let count = 0; count < 5; count++) void a.locks.request('x', work);
  await world.settle();
  const closed = a.close();
  await world.settle();
  open();
  await world.run(closed);
  expect(work).toHaveBeenCalledTimes(1);
});

test('no work begins under a lock that was granted just before close()', async () => {
  const { peer } = await onePeer();
  const work = vi.fn();
  const call = errorOf(peer.locks.request('x', work));
  const shouldRun = peer.runCoordinator().shouldRun('y', 1_000);
  await peer.close();
  expect([await call, await shouldRun]).toEqual([expect.any(PeerClosedError), false]);
  expect(work).not.toHaveBeenCalled();
});

test('a lock that is lost while close() waits is reported, and ends the wait', async () => {
  const { world, peer } = await onePeer();
  const onLost = vi.fn();
  peer.on('lost', onLost);
  void peer.locks.request('x', { maxHold: 100 }, () => gate().opened);
  await world.settle();
  await world.run(peer.close(), 200);
  expect(onLost).toHaveBeenCalledTimes(1);
});

test('an abort listener may call close() again', async () => {
  const { world, peer } = await onePeer();
  const onClose = vi.fn();
  peer.on('close', onClose);
  void peer.locks.request('x', ({ signal }) => {
    signal.addEventListener('abort', () => void peer.close());
    return untilAborted(signal);
  });
  await world.settle();
  await world.run(peer.close());
  expect(onClose).toHaveBeenCalledTimes(1);
});

describe('close() within a callback', () => {
  test.each([0, 500, Infinity])(
    'resolves with a drain of %d ms, and keeps the lock',
    async (drain) => {
      const { world, a, b } = await meshOfThree();
      const [begin, closed] = [gate(), gate()];
      void a.locks.request('x', async () => {
        await begin.opened;
        await a.close({ drain });
        closed.open();
        await gate().opened;
      });
      void a.locks.request('x', () => {});
      await world.settle();
      const next = b.acquire('x');
      begin.open();
      await world.run(closed.opened, 1_500);
      expect(await isSettled(world, next)).toBe(false);
      await world.run(next, lease);
    },
  );

  test('lets a pending drain stop waiting for this callback, but not for other work', async () => {
    const { world, a } = await meshOfThree();
    const other = await world.run(a.acquire('other'));
    void a.elect('x').run(({ signal }) => untilAborted(signal).then(() => a.close()));
    await world.settle();
    const closed = a.close({ drain: Infinity });
    await world.advance(5_000);
    expect(other.held).toBe(true);
    await other.release();
    await world.run(closed, 1_000);
  });

  test('that is not awaited lets the callback finish within the drain', async () => {
    const { world, a } = await meshOfThree();
    const { opened, open } = gate();
    const call = a.locks.request('x', async (lock) => {
      void a.close({ drain: 5_000 });
      await opened;
      return lock.held;
    });
    await world.advance(4_000);
    open();
    expect(await world.run(call)).toBe(true);
  });
});

test('a peer closed by a fault also releases the lock when the callback finishes', async () => {
  const start: Start = (peer, work) => errorOf(peer.locks.request('x', work));
  const { world, a, open, next } = await busy('x', start);
  // The supervisor reports a fault in the same way if a different process uses this peer's id.
  peerParts.get(a)?.calls.grants.loseAll('failed');
  const closed = a.close();
  await world.advance(999);
  expect(await isSettled(world, Promise.race([closed, next]))).toBe(false);
  open();
  await world.run(Promise.all([closed, next]));
});
