/** Stopping a peer lets running work finish, and loses no unstarted occurrence (rule 15.1). */

import { describe, expect, test } from 'vitest';
import type { Lock } from '../../../src/peer/api/lock.ts';
import type { Peer } from '../../../src/peer/api/peer.ts';
import { runSim } from '../../support/rule-checks/with-rules.ts';
import { errorOf, gate } from '../../support/waiting.ts';
import { meshOfThree } from '../../support/world.ts';
import { byId, due } from './job-world.ts';

const drain = 10_000;
const keep = 60_000;
const closed = { code: 'ERR_PEER_CLOSED' };
const yes = (): boolean => true;

async function isGranted(call: Promise<Pick<Lock, 'release'> | null>): Promise<boolean> {
  const lock = await call;
  await lock?.release();
  return lock !== null;
}

type Ask = (peer: Peer, options?: { holding: Lock[] }) => Promise<unknown>;

const withHolding: Record<string, Ask> = {
  acquire: (peer, options) => isGranted(peer.acquire('y', options)),
  acquireAny: (peer, options) => isGranted(peer.acquireAny(['y', 'z'], options)),
  request: (peer, options) => peer.locks.request('y', { ...options }, yes),
  'a permit': (peer, options) => peer.semaphore('s', 3).request(yes, options),
  'the only permit': (peer, options) => isGranted(peer.semaphore('s', 1).acquire(options)),
  runOnce: (peer, options) => peer.runOnce('y', yes, options),
  'a cached result': (peer, options) => peer.runOnce('kept', () => false, { keep, ...options }),
};

const asks: Record<string, Ask> = {
  ...withHolding,
  tryAcquire: (peer) => isGranted(peer.tryAcquire('y')),
  tryAcquireAny: (peer) => isGranted(peer.tryAcquireAny(['y', 'z'])),
  'a free permit': (peer) => isGranted(peer.semaphore('s', 3).tryAcquire()),
  'an occurrence': (peer) => peer.singleton('y', yes, byId)(due),
};

describe('a drain', () => {
  test.each(Object.entries(asks))('admits %s only within a callback', async (_, ask) => {
    const { world, a } = await meshOfThree();
    await world.run(a.runOnce('kept', yes, { keep }));
    const { opened, open } = gate();
    const work = a.locks.request('x', () => opened.then(() => ask(a)));
    await world.advance(1_000);
    const left = a.close({ drain });
    expect(await world.run(errorOf(ask(a)))).toMatchObject(closed);
    open();
    expect(await world.run(work)).toBe(true);
    await world.run(left);
  });

  test.each(Object.entries(withHolding))('admits %s only if holding a lock', async (_, ask) => {
    const { world, a } = await meshOfThree();
    await world.run(a.runOnce('kept', yes, { keep }));
    const [held, released] = await world.run(Promise.all([a.acquire('x'), a.acquire('w')]));
    void released.release();
    void a.close({ drain });
    expect(await world.run(ask(a, { holding: [held] }))).toBe(true);
    expect(await world.run(errorOf(ask(a, { holding: [released] })))).toMatchObject(closed);
  });

  test('admits calls from a scheduled run, and rejects those that outlast the drain', async () => {
    const { world, a, b } = await meshOfThree();
    await world.run(b.acquire('busy'));
    const answers: unknown[] = [];
    a.schedule('job', 1_000, async () => {
      void a.close({ drain });
      answers.push(await a.locks.request('free', yes));
      answers.push(await errorOf(a.acquire('busy')), await errorOf(a.acquire('free')));
    });
    await world.advance(drain + 2_000);
    expect(answers).toMatchObject([true, closed, closed]);
  });
});

describe('close() within a job', () => {
  type Call = (peer: Peer, name: string, work: () => void) => Promise<unknown>;
  const calls: Record<string, Call> = {
    time: (peer, name, work) => peer.singleton(name, work, byId)(due),
    text: (peer, name, work) => peer.singleton(name, work, byId)('today'),
    none: (peer, name, work) => peer.singleton(name, work, { per: 60_000 })(),
    async 'node-cron'(peer, name, work) {
      const coordinator = peer.runCoordinator();
      if (await coordinator.shouldRun(name, keep)) work();
      coordinator.onComplete(name);
    },
  };

  test.each(Object.entries(calls))("loses no other job's run (%s)", async (_, call) => {
    const { world, a, b } = await meshOfThree();
    const started: string[] = [];
    const names = [...'pqrstu'];
    const closer = call(a, 'closer', () => void a.close());
    const callAll = (peer: Peer) => names.map((it) => call(peer, it, () => started.push(it)));
    await world.run(Promise.allSettled([closer, ...callAll(a)]));
    await world.run(Promise.all(callAll(b)));
    expect(started.toSorted()).toEqual(names);
  });

  test('lets node-cron run an occurrence that was recorded just before the close', async () => {
    const { world, a, b } = await meshOfThree();
    const closer = a.singleton('closer', () => void a.close(), byId);
    const first = a.runCoordinator().shouldRun('task', keep);
    await world.run(Promise.allSettled([first, closer('today')]));
    const second = await world.run(b.runCoordinator().shouldRun('task', keep));
    expect([await first, second]).toEqual([true, false]);
  });
});

test('a waiter does not overtake the write that undoes a run', async () => {
  await runSim({ nodes: 5, seeds: [1, 2, 3] }, async (sim) => {
    const runs: string[] = [];
    const call = (id: string) =>
      sim.node(id).run(({ peer }) => {
        const job = peer.singleton('job', () => runs.push(id), byId);
        job('today').catch(() => {});
      });
    const answers = [...'cde'].map((id) => sim.link(id, 'a'));
    const writes = [...'cde'].map((id) => sim.link('a', id));
    await Promise.all([sim.at('write sent', { node: 'a' }), call('a')]);
    for (const link of answers) link.hold();
    await call('b');
    await sim.sleep(100);
    for (const link of writes) link.hold();
    const stopped = sim.node('a').stop();
    await sim.sleep(100);
    for (const link of [...answers, ...writes]) link.release();
    await stopped;
    await sim.sleep(1_000);
    expect(runs).toEqual(['b']);
  });
});
