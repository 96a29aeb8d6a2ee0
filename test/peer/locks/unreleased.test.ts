/**
 * Lock objects that were garbage-collected before their release.
 */

import { expect, test } from 'vitest';
import type { Lock } from '../../../src/peer/api/lock.ts';
import type { Collector, Timer } from '../../../src/peer/runtime/runtime.ts';
import { warningsOf } from '../../support/waiting.ts';
import { isSettled, onePeer } from '../../support/world.ts';

/** A fake garbage collector that the test controls. */
class CollectorByHand implements Collector {
  readonly watched: Map<object, () => void> = new Map();
  #looks: (() => void)[] = [];

  watch<T extends object>(target: T, onCollected: () => void): () => T {
    this.watched.set(target, onCollected);
    return () => target;
  }

  repeat(_: number, callback: () => void): Timer {
    this.#looks.push(callback);
    return {
      cancel: () => {
        this.#looks = [];
      },
    };
  }

  /** Runs two scans, after which the peer watches each lock that the caller must release. */
  pass(): void {
    for (const look of [...this.#looks, ...this.#looks]) look();
  }
}

async function open() {
  const collector = new CollectorByHand();
  const { world, peer } = await onePeer({}, { collector });
  await world.settle();
  return { world, peer, collector, warnings: warningsOf(peer) };
}

test('a collected lock causes a warning with its name, and stays held', async () => {
  const { world, peer, collector, warnings } = await open();
  const lock = await peer.acquire('x');
  collector.pass();
  collector.watched.get(lock)?.();
  expect(warnings).toEqual([
    {
      type: 'unreleased',
      message: expect.stringMatching(
        /^The lock on "x" can no longer be released .* record where locks/,
      ),
    },
  ]);
  const next = peer.acquire('x');
  expect(await isSettled(world, next)).toBe(false);
  await Promise.all([peer.close(), expect(next).rejects.toThrow('the peer was closed')]);
});

test('after the first collected lock, warnings report where a lock was acquired', async () => {
  const { world, peer, collector, warnings } = await open();
  const first = await peer.acquire('x');
  collector.pass();
  collector.watched.get(first)?.();
  await world.advance(20_000);
  const second = await peer.acquire('y');
  const third = await peer.semaphore('z', 2).tryAcquire();
  const fourth = await peer.semaphore('z', 2).acquire();
  collector.pass();
  collector.watched.get(second)?.();
  expect(warnings[1]?.message).toMatch(/It was acquired at .*unreleased\.test\.ts:\d+/);
  expect(warnings[1]?.message).not.toContain('src/peer');
  collector.watched.get(third ?? {})?.();
  expect(warnings[2]?.message).toMatch(/"z#0" .* It was acquired at .*unreleased\.test\.ts:\d+/);
  collector.watched.get(fourth)?.();
  expect(warnings[3]?.message).toMatch(/"z#1" .* It was acquired at .*unreleased\.test\.ts:\d+/);
});

test('a lock that is still referenced works normally, however long it is held', async () => {
  const { peer, collector, warnings } = await open();
  const lost: Lock[] = [];
  peer.on('lost', (lock) => lost.push(lock));
  const lock = await peer.acquire('x', { mode: 'exclusive' });
  const { signal } = lock;
  collector.pass();
  expect([lock.held, lock.mode]).toEqual([true, 'exclusive']);
  await lock.downgrade();
  const reader = await peer.acquire('x', { mode: 'shared', holding: [lock] });
  await reader.release();
  await lock.release();
  expect([lock.held, signal.aborted, peer.status().held]).toEqual([false, false, 0]);
  collector.watched.get(lock)?.();
  expect(warnings).toEqual([]);
});

test("the lost event for a long-held lock passes the caller's own lock object", async () => {
  const { world, peer, collector } = await open();
  const lost: Lock[] = [];
  peer.on('lost', (lock) => lost.push(lock));
  const lock = await peer.acquire('x', { maxHold: 60_000 });
  const { signal } = lock;
  collector.pass();
  await world.advance(60_000);
  expect(lost[0]).toBe(lock);
  expect(signal.aborted).toBe(true);
});

test('locks held by callbacks are not watched, because the peer releases them', async () => {
  const { world, peer, collector } = await open();
  void peer.locks.request('x', () => new Promise(() => {})).catch(() => {});
  void peer.elect('y').run(() => new Promise(() => {}));
  const fire = peer.singleton('z', () => {}, { per: 60_000 });
  await fire();
  collector.pass();
  expect(collector.watched.size).toBe(0);
  await world.run(peer.close(), 1_000);
});
