/**
 * If a signal aborts before the caller can observe the grant, the call rejects with the signal's
 * reason, and no lock stays held.
 */

import { describe, expect, test } from 'vitest';
import type { MeshPeer } from '../../../src/peer/mesh-peer.ts';
import { meshOfThree, onePeer, type World } from '../../support/world.ts';

type Call = (peer: MeshPeer, signal: AbortSignal) => Promise<unknown>;

const calls: Readonly<Record<string, Call>> = {
  'acquire()': (peer, signal) => peer.acquire('x', { signal }),
  'acquire() of several': (peer, signal) => peer.acquire(['x', 'y'], { signal }),
  'tryAcquire()': (peer, signal) => peer.tryAcquire('x', { signal }),
  'acquireAny()': (peer, signal) => peer.acquireAny(['x', 'y'], { signal }),
  'tryAcquireAny()': (peer, signal) => peer.tryAcquireAny(['x', 'y'], { signal }),
  'semaphore().acquire()': (peer, signal) => peer.semaphore('x', 2).acquire({ signal }),
  'semaphore().request()': (peer, signal) => {
    return peer.semaphore('x', 2).request(() => 'called', { signal });
  },
  'locks.request()': (peer, signal) => peer.locks.request('x', { signal }, () => 'called'),
  'elect().run()': (peer, signal) => peer.elect('x').run(() => 'called', { signal }),
};

/** Peers that grant `x` and `y` synchronously, during the call. */
const places: Readonly<Record<string, () => Promise<{ world: World; peer: MeshPeer }>>> = {
  alone: onePeer,
  'of three, with the locks cached': async () => {
    const { world, a: peer } = await meshOfThree({ linger: 60_000 });
    for (const name of ['x', 'y']) {
      const lock = await world.run(peer.acquire(name));
      await lock.release();
    }
    return { world, peer };
  },
};

describe.each(Object.entries(places))('on one peer %s', (_, open) => {
  test.each(Object.entries(calls))('%s rejects if aborted immediately', async (_name, call) => {
    const { world, peer } = await open();
    const controller = new AbortController();
    const called = call(peer, controller.signal);
    controller.abort('at once');
    await expect(called).rejects.toBe('at once');
    await world.settle();
    expect(peer.status()).toMatchObject({ held: 0, pending: 0 });
  });
});

test.each([
  ['acquire()', calls['acquire()']],
  ['locks.request()', calls['locks.request()']],
])('%s rejects if its signal aborts in the same turn as the grant', async (_, call) => {
  const { world, peer } = await onePeer();
  const lock = await peer.acquire('x');
  const controller = new AbortController();
  const waiting = call?.(peer, controller.signal);
  await world.settle();
  void lock.release();
  controller.abort('no more');
  await expect(waiting).rejects.toBe('no more');
  expect(peer.status()).toMatchObject({ held: 0, pending: 0 });
});
