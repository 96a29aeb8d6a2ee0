/** The kinds of calls. The upgrade test also runs them on peers of the last release. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import type { LeaderTerm } from '../../../src/peer/api/election.ts';
import type { Lock } from '../../../src/peer/api/lock.ts';
import { compatible } from '../../support/compatible-per.ts';
import { holdOf } from '../../support/hold.ts';
import { type Call, names } from './call.ts';
import type { Context } from './holder.ts';

export const permits = 4;

type Kind = (call: Call, context: Context) => Promise<unknown>;

export const kinds: Readonly<Record<string, Kind>> = {
  exclusive: (call) => call.acquire([call.one('exclusive')]),
  shared: (call) => call.acquire([call.one('shared')]),
  several: (call) => call.acquire(call.two()),
  linger: (call) => call.acquire([call.one('exclusive')], { linger: 50 }),
  maxHold: (call) =>
    call.acquire([call.one()], { maxHold: call.ms() }).catch((error) => {
      // A short limit can also expire while the call waits for its turn.
      if (error.reason !== 'max-hold') throw error;
      call.outcome = 'lost';
    }),
  timeout: (call) => call.acquire([call.one()], { timeout: call.ms() }),
  signal: (call) => call.acquire([call.one()], { signal: AbortSignal.timeout(call.ms()) }),
  // Only one name is stolen, because a steal would hide a lock that is never released.
  steal: (call) => call.acquire([{ name: names[0] }], { steal: true }),
  tryAcquire: (call) => call.tryAcquire(call.one()),
  acquireAny: (call, { peer }) => call.any((wanted) => peer.acquireAny(wanted)),
  tryAcquireAny: (call, { peer }) => call.any((wanted) => peer.tryAcquireAny(wanted)),
  'locks.request': (call, { peer }) => {
    const wanted = call.one();
    const work = (lock: Lock): Promise<unknown> => call.work(lock, [wanted]);
    return call.ask([wanted], peer.locks.request(wanted.name, { mode: wanted.mode }, work));
  },
  semaphore: async (call, { peer, random }) => {
    const options = random.chance(0.5) ? { timeout: call.ms() } : {};
    const answer = peer.semaphore('workers', permits).acquire(options);
    const permit = await call.ask([{ name: 'workers' }], answer, options.timeout);
    assert(permit.slot >= 0 && permit.slot < permits, `There is no permit ${permit.slot}`);
    await call.use(permit, [{ name: `permit ${permit.slot}` }]);
  },
  downgrade: async (call, { peer }) => {
    const wanted = [call.one('exclusive')];
    const lock = await call.ask(wanted, peer.acquire(wanted));
    const holder = await call.work(lock, wanted);
    holder.record('downgrade');
    try {
      await lock.downgrade();
      await sleep(2);
    } finally {
      await holder.release();
    }
  },
  holding: async (call, { peer }) => {
    const [first, second] = call.two();
    const lock = await call.ask([first], peer.acquire(first));
    const holder = await call.work(lock, [first]);
    const options = { holding: [lock], timeout: call.ms() };
    await call.acquire([second], options).finally(() => holder.release());
  },
  contended: async (call, { peer }) => {
    const wanted = [call.one()];
    const lock = await call.ask(wanted, peer.acquire(wanted));
    const holder = await call.work(lock, wanted);
    if (!lock.contended.aborted) await Promise.race([once(lock.contended, 'abort'), sleep(10)]);
    if (!lock.contended.aborted) call.outcome = 'not contended';
    await holder.release();
  },
  elect: (call, { peer }) => {
    const wanted = [{ name: 'leader' }];
    const election = peer.elect('leader', { value: peer.id });
    const led = election.run((term) => call.work(holdOf('leader', term), wanted));
    return call.ask(wanted, led);
  },
  'singleton, always': async (call, { peer }) => {
    const wanted = [{ name: 'poller' }];
    const work = (term: LeaderTerm): Promise<unknown> => call.work(holdOf('poller', term), wanted);
    const poller = peer.singleton('poller', work, { per: 'always' });
    await sleep(call.ms());
    await call.ask(wanted, poller.stop());
  },
  'singleton, fire': (call, { parent, peer }) => {
    const at = currentFire();
    const key = `report ${at}`;
    const work = (lock: Lock): Promise<unknown> => {
      parent.report({ type: 'fire', key });
      return call.work(lock, [{ name: key }]);
    };
    const options = compatible(peer, { per: 'id', remember: 10_000 });
    return call.ask([{ name: key }], peer.singleton('report', work, options)(at));
  },
  runCoordinator: async (call, { parent, peer }) => {
    const key = `job ${currentFire()}`;
    const coordinator = peer.runCoordinator();
    if (!(await call.ask([{ name: key }], coordinator.shouldRun(key, 10_000)))) return;
    parent.report({ type: 'fire', key });
    coordinator.onComplete(key);
    call.outcome = 'granted';
  },
  'overlap: false': (call, { peer, random }) => {
    const wanted = [{ name: 'import' }];
    const work = async (lock: Lock): Promise<void> => {
      const holder = await call.work(lock, wanted);
      await sleep(20);
      holder.record('look');
    };
    // Each call is a new fire, so only an overlap makes it busy.
    const options = compatible(peer, { per: 'id', remember: 10_000, overlap: false });
    const job = peer.singleton('import', work, options);
    return call.ask(wanted, job(`${peer.id} ${random.next()}`));
  },
  runOnce: async (call, { parent, peer }) => {
    const key = `rates ${currentFire()}`;
    const work = async (lock: Lock): Promise<string> => {
      parent.report({ type: 'fire', key });
      await call.work(lock, [{ name: key }]);
      return key;
    };
    call.outcome = 'got the result';
    assert.equal(await call.ask([{ name: key }], peer.runOnce(key, work, { keep: 60_000 })), key);
  },
  query: async (call, { peer }) => {
    const { held } = await call.ask([{ name: 'query' }], peer.query({ scope: 'mesh' }), 0);
    call.outcome = held.length > 0 ? 'granted' : 'saw no holder';
  },
};

/** A scheduler fires four times a second. */
function currentFire(): number {
  return Math.floor(Date.now() / 250) * 250;
}
