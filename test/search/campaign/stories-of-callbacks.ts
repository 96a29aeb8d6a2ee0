/** Stories of callbacks that settle before their work is done. */

import type { Lock, Peer } from '../../../src/peer/index.ts';
import { calm, type Story, three } from './story.ts';

type Held = Pick<Lock, 'held' | 'signal'>;

type Form = (peer: Peer, work: (lock: Held) => unknown) => Promise<unknown>;

/** The calls whose callback receives a lock. */
const forms: Readonly<Record<string, Form>> = {
  withLock: (peer, work) => peer.withLock('p', work),
  'locks.request': (peer, work) => peer.locks.request('q', work),
  semaphore: (peer, work) => peer.semaphore('r', 1).request(work),
  runOnce: (peer, work) => peer.runOnce('s', work),
  'a singleton with an ID': (peer, work) =>
    peer.singleton('t', work, { per: 'id', remember: 10_000 })('today'),
  'a singleton with an interval': (peer, work) => peer.singleton('u', work, { per: 1_000 })(),
};

const failure = new Error('The work failed');

export const storiesOfCallbacks: Readonly<Record<string, Story>> = {
  'each kind of callback throws': {
    faults: calm,
    mesh: three,
    async play(run, [node]) {
      for (const [form, call] of Object.entries(forms)) {
        let isAbortedInTime = false;
        const work = (lock: Held): never => {
          lock.signal.addEventListener('abort', () => {
            isAbortedInTime = lock.held;
          });
          throw failure;
        };
        await node.run(({ peer }) => Promise.allSettled([call(peer, work)]));
        run.check('signals', isAbortedInTime, `${form} releases its lock before its signal aborts`);
      }
    },
  },

  'each kind of callback returns a generator': {
    faults: calm,
    mesh: three,
    async play(run, [node]) {
      async function* work(lock: Held): AsyncGenerator<boolean> {
        yield lock.held;
      }
      const mapping = (lock: Held): unknown => [lock].values().map(({ held }) => held);
      for (const [form, call] of Object.entries(forms)) {
        const lazy = run.random.pick([work, mapping]);
        const [outcome] = await node.run(({ peer }) => Promise.allSettled([call(peer, lazy)]));
        const isRejected = outcome.status === 'rejected' && outcome.reason instanceof TypeError;
        run.check('callbacks', isRejected, `${form} does not reject a lazy result`);
      }
    },
  },

  'a callback leaves work that checks its lock later': {
    faults: calm,
    mesh: three,
    async play(run, [node]) {
      const [check] = await node.run(async ({ peer }) => {
        const { throwIfLost } = await peer.withLock('x', (lock) => lock);
        return Promise.allSettled([Promise.try(throwIfLost)]);
      });
      run.check('callbacks', check.status === 'rejected', 'A released lock passes throwIfLost()');
    },
  },
};
