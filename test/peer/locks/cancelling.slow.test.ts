/**
 * A call may be aborted between any two steps. It leaves no state on any peer, and the next caller
 * acquires the locks.
 */

import { describe, expect, test } from 'vitest';
import type { Lock } from '../../../src/peer/api/lock.ts';
import type { Peer } from '../../../src/peer/api/peer.ts';
import type { WatchedCore } from '../../../src/peer/runtime/runtime.ts';
import { meshOfThree } from '../../support/world.ts';

/** Makes a call that `signal` can abort. Resolves with the lock to release, if any. */
type Call = (peer: Peer, signal: AbortSignal) => Promise<Pick<Lock, 'release'> | null>;

const calls: Readonly<Record<string, Call>> = {
  'acquire()': (peer, signal) => peer.acquire('x', { signal }),
  'acquire() of a shared lock': (peer, signal) => peer.acquire('x', { mode: 'shared', signal }),
  'acquire() of several': (peer, signal) => peer.acquire(['x', 'y'], { signal }),
  'acquire() of what lingers': (peer, signal) => peer.acquire('x', { linger: 1_000, signal }),
  'tryAcquire()': (peer, signal) => peer.tryAcquire('x', { signal }),
  'acquireAny()': (peer, signal) => peer.acquireAny(['x', 'y', 'z'], { signal }),
  'tryAcquireAny()': (peer, signal) => peer.tryAcquireAny(['x', 'y', 'z'], { signal }),
  'semaphore().acquire()': (peer, signal) => peer.semaphore('pool', 2).acquire({ signal }),
  'locks.request()': (peer, signal) => {
    return new Promise((resolve, reject) => {
      const held = (): Promise<void> => {
        return new Promise((release) => {
          resolve({ release: async () => release() });
        });
      };
      peer.locks.request('x', { signal }, held).catch(reject);
    });
  },
};

const names = ['x', 'y', 'z', 'pool#0', 'pool#1'];

/** Aborts the call after `count` steps, and returns its outcome. */
async function giveUpAfter(count: number, call: Call, isBusy: boolean): Promise<string> {
  const cores: WatchedCore[] = [];
  const watcher = { onStep() {}, onStart: (core: WatchedCore) => void cores.push(core) };
  const { world, a, b } = await meshOfThree({}, { watcher });
  const other = isBusy ? b.acquire(names) : null;
  await world.settle();
  const abort = new AbortController();
  const reason = new Error('It was given up');
  let outcome = 'late';
  const answered = call(a, abort.signal).then(
    (lock) => {
      outcome = lock === null ? 'busy' : 'granted';
      return lock;
    },
    (error: unknown) => {
      expect(error).toBe(reason);
      outcome = 'given up';
      return null;
    },
  );
  for (let step = 0; step < count; step += 1) await world.step();
  const isInTime = outcome === 'late';
  abort.abort(reason);
  await world.settle();
  await (await other)?.release();
  await world.settle();
  await (await answered)?.release();
  // The next caller acquires all the locks without waiting.
  const next = await world.run(b.acquire(names, { linger: 0 }));
  await next.release();
  await world.settle();
  for (const { peer, sizes } of cores) {
    expect(sizes, peer).toMatchObject({ entries: 0, rounds: 0, awaiting: 0 });
  }
  expect(a.status()).toMatchObject({ held: 0, pending: 0 });
  return isInTime ? outcome : `${outcome} before`;
}

describe.each(Object.entries(calls))('%s', (name, call) => {
  test.each([
    { where: 'of a free lock', isBusy: false },
    { where: 'behind a holder', isBusy: true },
  ])('$where leaves no state behind, whenever it is aborted', async ({ isBusy }) => {
    const outcomes: string[] = [];
    for (let count = 0; outcomes.at(-1)?.endsWith('before') !== true; count += 1) {
      outcomes.push(await giveUpAfter(count, call, isBusy));
      if (isBusy && !name.startsWith('try') && count > 24) break;
    }
    // The call was aborted before anything was sent, and at many later steps.
    expect(outcomes.slice(0, 6)).toEqual(Array.from({ length: 6 }, () => 'given up'));
  });
});
