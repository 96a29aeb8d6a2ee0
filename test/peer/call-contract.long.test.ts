/**
 * The contract that all public calls share, for each call that waits or takes a callback. A call's
 * intended differences are its traits in the table, and its reference names them.
 */

import { describe, expect, test } from 'vitest';
import { errorOf, gate, unhandledDuring, warningsOf } from '../support/waiting.ts';
import { isSettled, meshOfThree } from '../support/world.ts';

const never = () => new Promise(() => {});
const yearly = '0 3 1 6 *';
const closed = { code: 'ERR_PEER_CLOSED' };

/** Runs `work` under a lock that the call returns, if it returns one. */
async function useLock(acquiring, work) {
  await using lock = await acquiring;
  if (lock !== null) await work();
}

/** Each peer has one schedule, which runs the work of its oldest waiting call. */
const schedules = new WeakMap();
function runJob(peer, work) {
  if (!schedules.has(peer)) {
    const works = [];
    schedules.set(peer, { works, job: peer.schedule('x', yearly, () => works.shift()()) });
  }
  schedules.get(peer).works.push(work);
  return schedules.get(peer).job.run();
}

async function runTask(peer, work) {
  const coordinator = peer.runCoordinator();
  if (!(await coordinator.shouldRun('x', 1_000))) return;
  try {
    await work();
  } finally {
    coordinator.onComplete('x');
  }
}

/**
 * - `start` makes the call, so that `work` runs under what it obtains.
 * - `runsOnce`: of several concurrent calls, only one runs its work.
 * - `neverQueues`: the call does not wait for a holder.
 * - `returnsResult`: only the result makes the call useful, so its caller must handle a rejection.
 * - `stopsAtDrain`: a closing peer starts no new run or term.
 * - `hasNoSignal`: the call has no `signal` option.
 * - `warnings`: what three concurrent calls with brief work are expected to cause.
 */
const calls = {
  withLock: { start: (peer, work, options) => peer.withLock('x', work, options) },
  'locks.request': { start: (peer, work, options = {}) => peer.locks.request('x', options, work) },
  'semaphore.request': {
    start: (peer, work, options) => peer.semaphore('x', 1).request(work, options),
  },
  acquire: {
    start: (peer, work, options) => useLock(peer.acquire('x', options), work),
    returnsResult: true,
  },
  acquireAny: {
    start: (peer, work, options) => useLock(peer.acquireAny(['x'], options), work),
    returnsResult: true,
  },
  'semaphore.acquire': {
    start: (peer, work, options) => useLock(peer.semaphore('x', 1).acquire(options), work),
    returnsResult: true,
  },
  tryAcquire: {
    start: (peer, work, options) => useLock(peer.tryAcquire('x', options), work),
    neverQueues: true,
    returnsResult: true,
    runsOnce: true,
  },
  tryAcquireAny: {
    start: (peer, work, options) => useLock(peer.tryAcquireAny(['x'], options), work),
    neverQueues: true,
    returnsResult: true,
    runsOnce: true,
  },
  'semaphore.tryAcquire': {
    start: (peer, work, options) => useLock(peer.semaphore('x', 1).tryAcquire(options), work),
    neverQueues: true,
    returnsResult: true,
    runsOnce: true,
  },
  runOnce: { start: (peer, work, options) => peer.runOnce('x', work, options), runsOnce: true },
  'runOnce with keep': {
    start: (peer, work, options) => peer.runOnce('x', work, { keep: 60_000, ...options }),
    runsOnce: true,
  },
  "singleton with per: 'id'": {
    start: (peer, work) => peer.singleton('x', work, { per: 'id', remember: 10_000 })('occurrence'),
    hasNoSignal: true,
    neverQueues: true,
    runsOnce: true,
  },
  runCoordinator: {
    start: runTask,
    hasNoSignal: true,
    neverQueues: true,
    runsOnce: true,
  },
  'schedule.run': { start: runJob, hasNoSignal: true, stopsAtDrain: true },
  'election.run': {
    start: (peer, work, options) => peer.elect('x').run(work, options),
    stopsAtDrain: true,
    warnings: ['same-name', 'early-return'],
  },
};

/** Returns work that counts its runs, and finishes after `ready`. */
function counted(ready?: Promise<void>) {
  const work = async () => {
    work.runs += 1;
    await ready;
  };
  work.runs = 0;
  return work;
}

/** The kinds of callback that hold a lock. Each resolves with the outcome of `action`. */
const holders = {
  'a job': (peer, action) => peer.schedule('outer', yearly, action).run(),
  'a worker': (peer, action) =>
    new Promise((resolve, reject) => {
      const work = () => action().then(resolve, reject).then(worker.stop);
      const worker = peer.singleton('outer', work, { per: 'always' });
    }),
  'a lock': (peer, action) => peer.withLock('outer', action),
};

async function expectNothingLeft(world, peer) {
  await world.advance(30_000);
  const { held, pending } = await world.run(peer.query({ scope: 'mesh' }));
  expect([...held, ...pending]).toEqual([]);
}

describe.each(Object.entries(calls))('%s', (_, { start, ...traits }) => {
  const testIf = (applies?: boolean) => (applies ? test : () => {});

  test.each(Object.keys(holders))('works inside %s, also during a drain', async (holder) => {
    for (const isDraining of traits.stopsAtDrain ? [false] : [false, true]) {
      const { world, a, b } = await meshOfThree();
      const warnings = warningsOf(a);
      const { open, opened } = gate();
      const work = counted(opened);
      const outer = holders[holder](a, async () => {
        if (isDraining) void a.close({ drain: 10_000 });
        await Promise.all([1, 2, 3].map(() => start(a, work)));
      });
      await world.advance(1_000);
      open();
      await world.run(outer, 1_000);
      expect(work.runs).toBe(traits.runsOnce ? 1 : 3);
      expect(warnings.map(({ type }) => type)).toEqual(traits.warnings ?? []);
      await expectNothingLeft(world, b);
    }
  });

  testIf(!traits.returnsResult)('causes no unhandled rejection at close()', async () => {
    for (const isBlocked of [false, true]) {
      const { world, a, b } = await meshOfThree();
      if (isBlocked) void start(b, never);
      await world.advance(100);
      const unhandled = await unhandledDuring(async () => {
        void start(a, never);
        void start(a, never);
        await world.advance(100);
        await world.run(a.close({ drain: 100 }), 2_000);
      });
      expect(unhandled).toEqual([]);
    }
  });

  testIf(traits.returnsResult)('rejects at close(), if it has not been granted', async () => {
    const { world, a } = await meshOfThree();
    const call = errorOf(start(a, expect.unreachable));
    await world.run(a.close(), 2_000);
    expect(await world.run(call)).toMatchObject(closed);
  });

  testIf(!traits.neverQueues)('can wait through a drain, behind work that fails', async () => {
    const { world, a, b } = await meshOfThree();
    const { open, opened } = gate();
    const fail = () => opened.then(() => Promise.reject(new Error('HTTP 503')));
    void errorOf(start(b, fail));
    await world.advance(100);
    const work = counted();
    const waiting = [fail, work].map((each) => errorOf(start(a, each)));
    await world.advance(100);
    const closing = a.close({ drain: 60_000 });
    await world.advance(100);
    open();
    await world.run(Promise.all([closing, ...waiting]), 2_000);
    expect(work.runs).toBe(traits.stopsAtDrain ? 0 : 1);
  });

  testIf(traits.neverQueues)('finishes although a drain starts right after it', async () => {
    const { world, a } = await meshOfThree();
    const work = counted();
    await world.run(Promise.all([start(a, work), a.close({ drain: 60_000 })]), 2_000);
    expect(work.runs).toBe(1);
  });

  testIf(!traits.hasNoSignal)('obeys its signal at each stage before its work', async () => {
    for (let steps = 0, hasStarted = false; !hasStarted; steps++) {
      const { world, a, b } = await meshOfThree();
      const controller = new AbortController();
      const work = counted();
      const call = errorOf(start(a, work, { signal: controller.signal }));
      for (let step = 0; step < steps; step++) await world.step();
      hasStarted = work.runs > 0;
      world.network.silence('a', 'b', 'c');
      controller.abort('canceled');
      if (!hasStarted) expect([await world.run(call), work.runs]).toEqual(['canceled', 0]);
      world.network.mend('a', 'b', 'c');
      await expectNothingLeft(world, b);
    }
  });
});

test('a cached runOnce call obeys its signal while it checks with the voters', async () => {
  const { world, a } = await meshOfThree();
  await world.run(a.runOnce('x', () => 1, { keep: 60_000 }));
  await world.advance(1_000);
  world.network.silence('a', 'b', 'c');
  const controller = new AbortController();
  const call = errorOf(a.runOnce('x', never, { keep: 60_000, signal: controller.signal }));
  expect(await isSettled(world, call)).toBe(false);
  controller.abort('canceled');
  expect(await world.run(call)).toBe('canceled');
});

describe('the calls that wait without a lock', () => {
  async function withoutQuorum() {
    const mesh = await meshOfThree();
    mesh.world.network.silence('a', 'b', 'c');
    await mesh.world.advance(20_000);
    return mesh;
  }

  test('ready() and query() work inside a job', async () => {
    const { world, a } = await meshOfThree();
    const action = () => a.ready().then(() => a.query({ scope: 'mesh' }));
    await world.run(holders['a lock'](a, action));
    await world.run(holders['a job'](a, action));
  });

  test('ready() obeys its signal, and a drain ends it without an unhandled rejection', async () => {
    const { world, a } = await withoutQuorum();
    const controller = new AbortController();
    const call = errorOf(a.ready({ signal: controller.signal }));
    controller.abort('canceled');
    expect(await world.run(call)).toBe('canceled');
    const unhandled = await unhandledDuring(async () => {
      void a.ready();
      await world.run(a.close({ drain: 60_000 }), 2_000);
    });
    expect(unhandled).toEqual([]);
  });

  test('a drain rejects a query() that is waiting for the voters', async () => {
    const { world, a } = await meshOfThree();
    const call = errorOf(a.query({ scope: 'mesh' }));
    await world.run(a.close({ drain: 60_000 }), 2_000);
    expect(await call).toMatchObject(closed);
  });
});
