/** `wait` and `Waiters`, the shared helpers for waiting inside a peer. */

import { getEventListeners } from 'node:events';
import { expect, test, vi } from 'vitest';
import { Waiters, wait } from '../../../src/peer/runtime/wait.ts';

function rig() {
  const timers = new Set<() => void>();
  const setTimer = (_ms: number, ring: () => void) => {
    timers.add(ring);
    return { cancel: () => timers.delete(ring) };
  };
  const controller = new AbortController();
  const limits = { runtime: { setTimer }, ms: 5, signal: controller.signal };
  const left = () => timers.size + getEventListeners(controller.signal, 'abort').length;
  return { controller, left, limits, ring: () => [...timers][0]?.(), unsubscribe: vi.fn() };
}

test.each([
  ['event', { status: 'fulfilled', value: 1 }],
  ['failure', { status: 'rejected', reason: 'failed' }],
  ['signal', { status: 'rejected', reason: 'aborted' }],
  ['time', { status: 'fulfilled', value: undefined }],
])('if the %s comes first, it ends the wait, and nothing leaks', async (first, outcome) => {
  const { controller, left, limits, ring, unsubscribe } = rig();
  const ends: Record<string, () => void> = {
    signal: () => controller.abort('aborted'),
    time: ring,
  };
  const waiting = wait(limits, (resolve, reject) => {
    Object.assign(ends, { event: () => resolve(1), failure: () => reject('failed') });
    return unsubscribe;
  });
  expect(left()).toBe(2);
  ends[first]?.();
  expect(left()).toBe(0);
  for (const end of Object.values(ends)) end();
  expect(unsubscribe).toHaveBeenCalledOnce();
  expect(await Promise.allSettled([waiting])).toEqual([outcome]);
});

test('an event or an error during the subscription leaks nothing', async () => {
  const { left, limits, unsubscribe } = rig();
  const early = wait(limits, (resolve) => {
    resolve(1);
    return unsubscribe;
  });
  expect(await early).toBe(1);
  expect(unsubscribe).toHaveBeenCalledOnce();
  await expect(wait(limits, () => JSON.parse('{'))).rejects.toThrow(SyntaxError);
  expect(left()).toBe(0);
});

test('a wait with an aborted signal does not begin', async () => {
  const subscribe = vi.fn();
  await expect(wait({ signal: AbortSignal.abort('early') }, subscribe)).rejects.toBe('early');
  expect(subscribe).not.toHaveBeenCalled();
});

test('an aborted waiter is removed, and the others get the event', async () => {
  const [waiters, controller] = [new Waiters<number>(), new AbortController()];
  const all = [waiters.wait(), waiters.wait(controller.signal).catch(String), waiters.wait()];
  controller.abort('gone');
  expect(waiters.size).toBe(2);
  waiters.resolve(7);
  expect(await Promise.all(all)).toEqual([7, 'gone', 7]);
  expect(waiters.size).toBe(0);
});
