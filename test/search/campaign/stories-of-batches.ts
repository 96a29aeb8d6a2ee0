/** Stories of callbacks whose locks are granted together, and end before they start (rule 6.10). */

import type { LeaderTerm, Lock, Peer } from '../../../src/peer/index.ts';
import { leaderLock } from '../../support/leader-lock.ts';
import { calm, type Story, three } from './story.ts';

type Work = (lock: Pick<Lock, 'held' | 'name'>) => void;

/** Each way to run a callback under a lock. */
const callbackForms: readonly ((peer: Peer, name: string, work: Work) => Promise<unknown>)[] = [
  (peer, name, work) => peer.withLock(name, work),
  (peer, name, work) => peer.locks.request(name, work),
  (peer, name, work) => peer.semaphore(name, 1).request(work),
  (peer, name, work) => peer.runOnce(name, work),
  (peer, name, work) => peer.singleton(name, work, { per: 'id', remember: 10_000 })('today'),
  async (peer, name, work) => {
    await using election = peer.elect(name);
    await election.run((term) => work(leaderLock(peer, name, term)));
  },
  (peer, name, work) => {
    return new Promise((resolve) => {
      const once = (term: LeaderTerm): void => {
        work(leaderLock(peer, name, term));
        resolve(worker.stop());
      };
      const worker = peer.singleton(name, once, { per: 'always' });
    });
  },
];

export const storiesOfBatches: Readonly<Record<string, Story>> = {
  'a callback outlasts the locks of its batch': {
    faults: calm,
    mesh: { ...three, leaseMs: 2_000 },
    async play(run, [node]) {
      for (const [form, call] of callbackForms.entries()) {
        let isFirst = true;
        const work: Work = (lock) => {
          run.check('callbacks', lock.held, `a callback starts without its lock on ${lock.name}`);
          // Simulated code takes no time, but leases also count a step of the wall clock.
          if (isFirst) node.clock.jump(run.mesh.leaseMs);
          isFirst = false;
        };
        const names = [...'pqrs'].map((name) => `${name}${form}`);
        await node.run(({ peer }) => Promise.allSettled(names.map((it) => call(peer, it, work))));
        run.check('callbacks', !isFirst, `no callback of form ${form} has started`);
        node.clock.jump(-run.mesh.leaseMs);
        await run.pass(2);
      }
    },
  },
};
