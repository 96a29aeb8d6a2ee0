/**
 * An application may pass one signal to all of its calls. Node warns of a leak when a signal has
 * more than ten listeners, unless its limit was raised.
 */

import { getEventListeners } from 'node:events';
import { setImmediate as turn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import type { MeshPeer } from '../../../src/peer/mesh-peer.ts';
import { onePeer, openPeer, voterOptions, World } from '../../support/world.ts';

type Call = (peer: MeshPeer, signal: AbortSignal, at: number) => Promise<unknown>;

const calls: readonly (readonly [string, Call])[] = [
  ['acquire()', (peer, signal) => peer.acquire('x', { signal })],
  ['acquireAny()', (peer, signal) => peer.acquireAny(['x', 'y', 'z'], { signal })],
  ['locks.request()', (peer, signal) => peer.locks.request('x', { signal }, () => {})],
  ['elect().run()', (peer, signal, at) => peer.elect(`${at}`).run(() => {}, { signal })],
  ['ready()', (peer, signal) => peer.ready({ signal })],
];

test.each(calls)('30 waiting calls of %s add one listener to a shared signal', async (_, call) => {
  // No other voter is up: all calls wait.
  const peer = await openPeer(new World(), voterOptions('a', ['a', 'b', 'c']));
  const controller = new AbortController();
  const { signal } = controller;
  const waiting = Array.from({ length: 30 }, (_each, at) => call(peer, signal, at));
  expect(getEventListeners(signal, 'abort')).toHaveLength(1);
  controller.abort('the service stops');
  const outcomes = await Promise.allSettled(waiting);
  expect(new Set(outcomes)).toEqual(
    new Set(outcomes.map(() => ({ status: 'rejected', reason: 'the service stops' }))),
  );
  expect(getEventListeners(signal, 'abort')).toHaveLength(0);
});

test('the signals of a lock may have any number of listeners', async () => {
  const warnings: Error[] = [];
  const onWarning = (warning: Error): void => void warnings.push(warning);
  process.on('warning', onWarning);
  const { peer } = await onePeer();
  const { contended, signal } = await peer.acquire('x');
  const ofLeader = await peer.elect('leader').run((term) => term.signal);
  for (const each of [contended, signal, ofLeader]) {
    for (let at = 0; at < 30; at++) each.addEventListener('abort', () => {});
  }
  await turn();
  process.off('warning', onWarning);
  expect(warnings).toEqual([]);
});

type Work = () => string;
type CallWithWork = (peer: MeshPeer, work: Work, signal: AbortSignal) => Promise<unknown>;

test.each<readonly [string, CallWithWork]>([
  ['withLock()', (peer, work, signal) => peer.withLock('x', work, { signal })],
  ['locks.request()', (peer, work, signal) => peer.locks.request('x', { signal }, work)],
  ['a semaphore', (peer, work, signal) => peer.semaphore('x', 2).request(work, { signal })],
  ['runOnce()', (peer, work, signal) => peer.runOnce('x', work, { signal })],
  ['elect().run()', (peer, work, signal) => peer.elect('x').run(work, { signal })],
])('%s accepts the signal of a polyfill that lacks throwIfAborted()', async (_, call) => {
  const { peer } = await onePeer();
  const signal = Object.assign(new EventTarget(), { aborted: false }) as AbortSignal;
  expect(await call(peer, () => 'done', signal)).toBe('done');
});
