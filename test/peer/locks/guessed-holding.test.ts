/**
 * Calls made within a `locks.request` callback without the `holding` option. The peer can only
 * guess whether the callback awaits them: queues, event emitters and servers run code in the async
 * context of a callback that does not wait for that code.
 */

import { describe, expect, test } from 'vitest';
import { DeadlockError, ReentrantError } from '../../../src/peer/api/errors.ts';
import type { Lock } from '../../../src/peer/api/lock.ts';
import type { MeshPeer } from '../../../src/peer/mesh-peer.ts';
import { errorOf, gate, warningsOf } from '../../support/waiting.ts';
import { isSettled, meshOfThree, onePeer, type World } from '../../support/world.ts';

/** The default lease. */
const leaseMs = 10_000;

/** Runs `call` within a callback that holds `name` until `end` is called. */
async function within(
  world: World,
  { peer, name }: { readonly peer: MeshPeer; readonly name: string },
  call: (lock: Lock) => Promise<unknown>,
): Promise<{ readonly outcome: Promise<unknown>; readonly end: () => void }> {
  let outcome: Promise<unknown> = Promise.resolve();
  const { opened, open: end } = gate();
  const callback = peer.locks.request(name, async (lock) => {
    outcome = errorOf(call(lock));
    await opened;
  });
  callback.catch(() => {});
  await world.settle();
  return { outcome, end };
}

describe('a call within a callback that holds the same lock', () => {
  const waits: [string, (peer: MeshPeer) => Promise<unknown>][] = [
    ['acquire', (peer) => peer.acquire('x')],
    ['acquireAny', (peer) => peer.acquireAny(['x'])],
    ['locks.request', (peer) => peer.locks.request('x', (lock) => lock)],
  ];

  test.each(waits)('is granted once the callback has finished (%s)', async (_, call) => {
    const { world, peer } = await onePeer();
    const { outcome, end } = await within(world, { peer, name: 'x' }, () => call(peer));
    await world.advance(leaseMs - 100);
    expect(await isSettled(world, outcome)).toBe(false);
    end();
    expect(await world.run(outcome)).toMatchObject({ name: 'x' });
  });

  test.each(waits)('fails after a lease if the callback awaits it (%s)', async (_, call) => {
    const { world, a: peer } = await meshOfThree();
    const warnings = warningsOf(peer);
    const callback = errorOf(peer.locks.request('x', () => call(peer)));
    await world.advance(leaseMs - 100);
    expect(await isSettled(world, callback)).toBe(false);
    const error = await world.run(callback, 200);
    expect(error).toBeInstanceOf(ReentrantError);
    expect(error).toMatchObject({ held: 'x', message: expect.stringContaining('holding: []') });
    expect(warnings).toMatchObject([{ type: 'reentrant' }]);
  });

  test.each<[string, (peer: MeshPeer) => Promise<Lock>]>([
    ['acquire', (peer) => peer.acquire('x', { holding: [] })],
    ['acquireAny', (peer) => peer.acquireAny(['x'], { holding: [] })],
  ])('waits as long as the callback runs if %s is given holding: []', async (_, call) => {
    const { world, peer } = await onePeer();
    const warnings = warningsOf(peer);
    const { outcome, end } = await within(world, { peer, name: 'x' }, () => call(peer));
    await world.advance(5 * leaseMs);
    expect(await isSettled(world, outcome)).toBe(false);
    end();
    expect(await world.run(outcome)).toMatchObject({ name: 'x', held: true });
    expect(warnings).toEqual([]);
  });

  test('fails immediately if it lists the lock in holding', async () => {
    const { world, peer } = await onePeer();
    const calls: ((lock: Lock) => Promise<unknown>)[] = [
      (lock) => peer.acquire('x', { holding: [lock] }),
      (lock) => peer.locks.request('x', { holding: [lock] }, () => {}),
    ];
    for (const call of calls) {
      const { outcome, end } = await within(world, { peer, name: 'x' }, call);
      expect(await outcome).toBeInstanceOf(ReentrantError);
      end();
      await world.settle();
    }
  });

  test('gets null if it does not wait', async () => {
    const { peer } = await onePeer();
    await peer.locks.request('x', async () => {
      expect(await peer.tryAcquire('x')).toBe(null);
      expect(await peer.tryAcquireAny(['x'])).toBe(null);
      expect(await peer.locks.request('x', { ifAvailable: true }, (lock) => lock)).toBe(null);
    });
  });
});

describe('calls within callbacks that wait for each other', () => {
  test('fail with one DeadlockError once both have waited for a lease', async () => {
    const { world, a, b } = await meshOfThree();
    const { opened: bothHold, open: go } = gate();
    const one = await within(world, { peer: a, name: 'x' }, () =>
      bothHold.then(() => a.acquire('y')),
    );
    const other = await within(world, { peer: b, name: 'y' }, () =>
      bothHold.then(() => b.acquire('x')),
    );
    go();
    await world.advance(leaseMs - 100);
    const either = Promise.race([one.outcome, other.outcome]);
    expect(await isSettled(world, either)).toBe(false);
    const error = await world.run(either, 200);
    expect(error).toBeInstanceOf(DeadlockError);
    expect(error).toMatchObject({ message: expect.stringContaining('pass { holding: [] }') });
    await world.advance(leaseMs);
    expect(await isSettled(world, Promise.all([one.outcome, other.outcome]))).toBe(false);
    one.end();
    other.end();
    expect(await world.run(Promise.all([one.outcome, other.outcome]))).toContainEqual(error);
  });

  test('do not fail a call with explicit holding before it has waited for a lease', async () => {
    const { world, a, b } = await meshOfThree();
    const y = await world.run(b.acquire('y'));
    // The callback on a does not wait for this call.
    const guessed = await within(world, { peer: a, name: 'x' }, () => a.acquire('y'));
    await world.advance(leaseMs);
    const stated = errorOf(b.acquire('x', { holding: [y] }));
    await world.advance(leaseMs - 100);
    expect(await isSettled(world, stated)).toBe(false);
    guessed.end();
    expect(await world.run(stated)).toMatchObject({ name: 'x', held: true });
  });

  test('eventually fail even if the youngest call has explicit holding', async () => {
    const { world, a, b } = await meshOfThree();
    const y = await world.run(b.acquire('y'));
    await within(world, { peer: a, name: 'x' }, () => a.acquire('y'));
    const stated = errorOf(b.acquire('x', { holding: [y] }));
    expect(await world.run(stated, leaseMs + 1_000)).toBeInstanceOf(DeadlockError);
  });
});
