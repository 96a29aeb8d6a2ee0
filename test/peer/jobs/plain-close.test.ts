/** `close()` without `drain` lets the runs finish that no instance would retry (rule 15.38). */

import { describe, expect, test } from 'vitest';
import { PeerClosedError } from '../../../src/peer/api/errors.ts';
import type { Lock } from '../../../src/peer/api/lock.ts';
import type { Peer } from '../../../src/peer/api/peer.ts';
import type { Directory } from '../../../src/peer/runtime/runtime.ts';
import { releaseAtClose } from '../../support/release-at-close.ts';
import { errorOf, gate, untilAborted, warningsOf } from '../../support/waiting.ts';
import { isSettled, meshOfThree, onePeer, type World } from '../../support/world.ts';
import { Service, votersOf } from '../discovery/mesh-world.ts';
import { byId, due } from './job-world.ts';
import { fail, hour, scheduleOn } from './schedule-on.ts';

type Starter = (peer: Peer, work: (run: Pick<Lock, 'signal'>) => unknown) => unknown;

const callSingleton: Starter = (peer, work) => {
  void peer.singleton('job', work, byId)(due);
};

/** Starts a run that lasts until `finish` is called or its signal aborts. */
async function startRun(
  world: World,
  peer: Peer,
  start: Starter = callSingleton,
): Promise<{ finish(): void; readonly signal: AbortSignal }> {
  const { open: finish, opened } = gate();
  let signal: AbortSignal | undefined;
  start(peer, (run) => {
    signal = run.signal;
    return Promise.race([opened, untilAborted(signal)]);
  });
  await world.advance(1_500);
  expect(signal, 'The run has not started').toBeDefined();
  return { finish, signal };
}

/** The ways to start a run that no instance would retry. */
const starters = {
  'a scheduled run': (peer, work) => peer.schedule('job', 1_000, work),
  'a run with catchUp': (peer, work) => peer.schedule('job', hour, work, { catchUp: hour }),
  'a manual run': (peer, work) => void peer.schedule('job', hour, work, { retries: 2 }).run(),
  'a singleton': callSingleton,
  'an interval singleton': (peer, work) => void peer.singleton('job', work, { per: hour })(),
  'a singleton without overlap': (peer, work) => {
    void peer.singleton('job', work, { ...byId, overlap: false })(due);
  },
} satisfies Record<string, Starter>;

describe.each(Object.entries(starters))('%s', (_, start) => {
  test('finishes without a warning, and the peer then closes at once', async () => {
    const { world, a } = await meshOfThree();
    const { finish, signal } = await startRun(world, a, start);
    const warnings = warningsOf(a);
    const closed = a.close();
    await world.advance(500);
    expect([await isSettled(world, closed), a.closing.aborted]).toEqual([false, true]);
    finish();
    await world.run(closed, 50);
    expect([signal.aborted, warnings]).toEqual([false, []]);
  });

  test('is aborted after 7 s', async () => {
    const { world, a } = await meshOfThree();
    const { signal } = await startRun(world, a, start);
    const closed = a.close();
    await world.advance(6_990);
    expect(signal.aborted).toBe(false);
    await world.run(closed, 100);
    expect(signal.reason).toBeInstanceOf(PeerClosedError);
  });

  test('is aborted at once with drain: 0', async () => {
    const { world, a } = await meshOfThree();
    const { signal } = await startRun(world, a, start);
    const closed = a.close({ drain: 0 });
    expect(signal.aborted).toBe(true);
    await world.run(closed, 50);
  });
});

test('await using waits like close()', async () => {
  const { world, a } = await meshOfThree();
  const { finish, signal } = await startRun(world, a);
  const disposed = a[Symbol.asyncDispose]();
  await world.advance(5_000);
  finish();
  await world.run(disposed, 50);
  expect(signal.aborted).toBe(false);
});

test('a second close() ends the wait only with drain: 0', async () => {
  const { world, a } = await meshOfThree();
  const { signal } = await startRun(world, a);
  const closed = a.close();
  expect(a.close()).toBe(closed);
  expect(a.close({ drain: 1 })).toBe(closed);
  await world.advance(1_000);
  expect(signal.aborted).toBe(false);
  await world.run(a.close({ drain: 0 }), 50);
  expect(signal.aborted).toBe(true);
});

test('an explicit drain is the limit, whatever a second close() asks for', async () => {
  const { world, a } = await meshOfThree();
  const { signal } = await startRun(world, a);
  const closed = a.close({ drain: 2_000 });
  void a.close({ drain: 0 });
  void a.close();
  await world.advance(1_900);
  expect(signal.aborted).toBe(false);
  await world.run(closed, 200);
});

test('a singleton call that has not started its work does not delay the close', async () => {
  const { world, a } = await meshOfThree();
  world.network.silence('a', 'b');
  world.network.silence('a', 'c');
  const call = errorOf(a.singleton('job', () => {}, byId)(due));
  await world.advance(100);
  await world.run(a.close(), 1_100);
  expect(await call).toBeInstanceOf(PeerClosedError);
});

test('a run that has lost its lock does not delay the close', async () => {
  const { world, a } = await meshOfThree();
  void errorOf(a.singleton('job', () => gate().opened, { ...byId, maxHold: 1_000 })(due));
  await world.advance(100);
  await world.run(a.close(), 1_000);
  expect(a.status().state).toBe('closed');
});

test('a run that stops at peer.closing succeeds', async () => {
  const { world, a } = await meshOfThree();
  const work = () => untilAborted(a.closing).then(() => 'stopped early');
  const result = a.singleton('job', work, byId)(due);
  await world.advance(100);
  await world.run(a.close(), 50);
  expect(await result).toBe('stopped early');
});

test('a run that awaits a second close() ends the wait for itself', async () => {
  const { world, a } = await meshOfThree();
  const work = () => untilAborted(a.closing).then(() => a.close());
  void a.singleton('job', work, byId)(due);
  await world.advance(100);
  await world.run(a.close(), 1_100);
  expect(a.status().state).toBe('closed');
});

test('a drain does not wait for a local directory that has never worked', async () => {
  const deny = () => Promise.reject(new Error('Access to this API has been restricted'));
  const localRunDirectory = { list: deny } as unknown as Directory;
  const mesh = await onePeer({}, { localRunDirectory });
  scheduleOn(mesh, 1_000, { retries: 2 });
  await mesh.world.advance(2_200);
  await mesh.world.run(mesh.peer.close({ drain: 20_000 }), 500);
});

test('a closing run keeps its locks and its waiting calls, and can make new calls', async () => {
  const { world, a, b } = await meshOfThree();
  const theirs = await world.run(b.acquire('busy'));
  const work = () =>
    a.semaphore('pool', 2).request(() =>
      a.withLock('own', async () => {
        await a.withLock('busy', () => {});
        const inner = a.singleton('inner', () => a.runOnce('once', () => 7), byId);
        return await a.withLock('later', () => inner(due));
      }),
    );
  const result = a
    .singleton(
      'job',
      work,
      byId,
    )(due)
    .catch((error: unknown) => error);
  await world.advance(100);
  const closed = a.close();
  await world.advance(1_000);
  await theirs.release();
  await world.run(closed, 200);
  expect(await result).toBe(7);
});

test('a closing run gets the permit that it is trying to acquire', async () => {
  const { world, a } = await meshOfThree();
  const work = async () => {
    world.network.silence('a', 'b', 'c');
    return (await a.semaphore('pool', 2).tryAcquire())?.held;
  };
  const result = a
    .singleton(
      'job',
      work,
      byId,
    )(due)
    .catch((error: unknown) => error);
  await world.advance(100);
  const closed = a.close();
  await world.advance(100);
  world.network.mend('a', 'b', 'c');
  await world.run(closed, 10_000);
  expect(await result).toBe(true);
});

test('a closing run keeps a permit whose call waits for its turn', async () => {
  const { world, peer } = await onePeer({}, { isPaced: true });
  const { open, opened } = gate();
  const closed = opened.then(() => peer.close());
  const work = async () => {
    world.stall(60);
    open();
    return (await peer.semaphore('pool', 2).acquire()).held;
  };
  const result = peer.singleton('job', work, byId)(due);
  expect(await world.run(Promise.all([result, closed]), 1_000)).toEqual([true, undefined]);
});

test('the locks that a closing run may rely on stay valid', async () => {
  const { world, a } = await meshOfThree();
  const acquired = releaseAtClose(await world.run(a.acquire('x')));
  const { open, opened } = gate();
  const seen: boolean[] = [];
  void a.withLock('y', (enclosing) => {
    const work = () => opened.then(() => seen.push(acquired.held, enclosing.held));
    return a.singleton('job', work, byId)(due);
  });
  await world.advance(100);
  const closed = a.close();
  await world.advance(3_000);
  open();
  await world.advance(50);
  expect([seen, acquired.signal.aborted]).toEqual([[true, true], true]);
  void acquired.release();
  await world.run(closed);
});

test('beside a closing run, other callbacks lose their locks and other calls reject', async () => {
  const { world, a, b } = await meshOfThree();
  const { signal } = await startRun(world, a);
  await world.run(b.acquire('busy'));
  await world.run(b.semaphore('pool', 1).acquire());
  const calls = [
    errorOf(a.withLock('x', (lock) => untilAborted(lock.signal))),
    errorOf(a.runOnce('once', (lock) => untilAborted(lock.signal))),
    errorOf(a.acquire('busy')),
    errorOf(a.semaphore('pool', 1).acquire()),
  ];
  await world.advance(100);
  void a.close();
  calls.push(errorOf(a.acquire('free')));
  const errors = await world.run(Promise.all(calls), 50);
  expect(errors.every((error) => error instanceof PeerClosedError)).toBe(true);
  const taken = await world.run(b.acquire('x'), 50);
  expect([taken.held, signal.aborted]).toEqual([true, false]);
});

test('beside a closing run, no queued singleton call starts', async () => {
  const { world, a } = await meshOfThree();
  await startRun(world, a);
  let starts = 0;
  const job = a.singleton('other', () => ++starts, byId);
  const calls = Promise.allSettled([job(due), job(due + 1_000)]);
  void a.close();
  await world.run(calls, 100);
  expect(starts).toBe(0);
});

test('close() aborts the last attempt of a job with retries, which is then retried', async () => {
  const { world, a, b } = await meshOfThree();
  const options = { catchUp: hour, retries: 1 };
  const first = scheduleOn({ world, peer: a }, hour, {
    ...options,
    work: ({ attempt, signal }) => (attempt === 1 ? fail() : untilAborted(signal)),
  });
  await world.advance(3_000);
  const second = scheduleOn({ world, peer: b }, hour, options);
  await world.run(a.close(), 50);
  await world.advance(10_000);
  expect([first.starts.length, second.starts.length]).toEqual([2, 1]);
});

test('close() does not wait for the run that awaits it, but for other runs', async () => {
  const { world, a } = await meshOfThree();
  const { finish, signal } = await startRun(world, a, (peer, work) => {
    peer.schedule('job', 1_000, work);
  });
  const call = errorOf(a.singleton('closer', () => a.close(), byId)(due));
  await world.advance(3_000);
  expect([a.closing.aborted, signal.aborted]).toEqual([true, false]);
  finish();
  expect(await world.run(call, 50)).toBeInstanceOf(PeerClosedError);
});

test('close() does not wait for a finished run whose outcome cannot be recorded', async () => {
  const { world, a } = await meshOfThree();
  const { finish } = await startRun(world, a, (peer, work) => peer.schedule('job', 1_000, work));
  world.network.silence('a', 'b', 'c');
  finish();
  await world.settle();
  await world.run(a.close(), 3_000);
  expect(a.status().state).toBe('closed');
});

test('a node-cron task keeps its locks until it completes', async () => {
  const { world, a } = await meshOfThree();
  const coordinator = a.runCoordinator();
  const key = `task:${new Date(due).toISOString()}`;
  expect(await world.run(coordinator.shouldRun(key, 30_000))).toBe(true);
  const { open, opened } = gate();
  const task = a.withLock('x', () => opened.then(() => 'done'));
  const closed = a.close();
  await world.advance(5_000);
  open();
  expect([await world.run(task), await isSettled(world, closed)]).toEqual(['done', false]);
  coordinator.onComplete(key);
  await world.run(closed, 50);
});

describe('during the wait', () => {
  test('a job with retries moves to a different instance', async () => {
    const { world, a, b } = await meshOfThree();
    const options = { catchUp: hour, retries: 1 };
    a.schedule('retried', hour, (run) => untilAborted(run.signal), options);
    const { signal } = await startRun(world, a);
    const attempts: number[] = [];
    b.schedule('retried', hour, ({ attempt }) => attempts.push(attempt), options);
    void a.close();
    await world.advance(3_000);
    expect([attempts, signal.aborted]).toEqual([[2], false]);
  });

  test('a run takes over a runOnce call whose first caller was aborted', async () => {
    const { world, a } = await meshOfThree();
    void errorOf(a.runOnce('once', ({ signal }) => untilAborted(signal)));
    const result = a.singleton('job', () => a.runOnce('once', () => 7), byId)(due);
    await world.advance(100);
    await world.run(a.close(), 200);
    expect(await result).toBe(7);
  });

  test('the only voter hands off its vote', async () => {
    const service = new Service();
    const { world } = service;
    const [a, b] = await service.form('a', 'b');
    const { finish, signal } = await startRun(world, a, starters['a scheduled run']);
    expect(votersOf(b)).toEqual([a.id]);
    const closed = a.close();
    await world.advance(500);
    expect([votersOf(b), signal.aborted]).toEqual([[b.id], false]);
    finish();
    await world.run(closed, 200);
  });
});
