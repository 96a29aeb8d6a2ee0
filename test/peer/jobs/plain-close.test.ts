/** `close()` without `drain` lets the runs finish that no instance would retry (rule 15.38). */

import { describe, expect, test } from 'vitest';
import { PeerClosedError } from '../../../src/peer/api/errors.ts';
import { errorOf, gate, untilAborted, warningsOf } from '../../support/waiting.ts';
import { isSettled, meshOfThree } from '../../support/world.ts';
import { Service, votersOf } from '../discovery/mesh-world.ts';
import { due } from './job-world.ts';
import { callSingleton, plainCloseCases, type Starter, startRun } from './plain-close-cases.ts';
import { hour } from './schedule-on.ts';

/** The ways to start a run that no instance would retry. */
const starters = {
  'a scheduled run': (peer, work) => peer.schedule('job', 1_000, work),
  'a run with catchUp': (peer, work) => peer.schedule('job', hour, work, { catchUp: hour }),
  'a manual run': (peer, work) => void peer.schedule('job', hour, work, { retries: 2 }).run(),
  'a singleton': callSingleton,
  'an untimed singleton': (peer, work) => void peer.singleton('job', work, { per: 'fire' })(),
  'a singleton without overlap': (peer, work) => {
    void peer.singleton('job', work, { per: 'fire', overlap: false })(due);
  },
} satisfies Record<string, Starter>;

test.each(Object.entries(plainCloseCases))('%s', (_, run) => run());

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
  const call = errorOf(a.singleton('job', () => {}, { per: 'fire' })(due));
  await world.advance(100);
  await world.run(a.close(), 1_100);
  expect(await call).toBeInstanceOf(PeerClosedError);
});

test('a run that has lost its lock does not delay the close', async () => {
  const { world, a } = await meshOfThree();
  void errorOf(a.singleton('job', () => gate().opened, { per: 'fire', maxHold: 1_000 })(due));
  await world.advance(100);
  await world.run(a.close(), 1_000);
  expect(a.status().state).toBe('closed');
});

test('a run that stops at peer.closing succeeds', async () => {
  const { world, a } = await meshOfThree();
  const work = () => untilAborted(a.closing).then(() => 'stopped early');
  const result = a.singleton('job', work, { per: 'fire' })(due);
  await world.advance(100);
  await world.run(a.close(), 50);
  expect(await result).toBe('stopped early');
});

test('a run that awaits a second close() ends the wait for itself', async () => {
  const { world, a } = await meshOfThree();
  const work = () => untilAborted(a.closing).then(() => a.close());
  void a.singleton('job', work, { per: 'fire' })(due);
  await world.advance(100);
  await world.run(a.close(), 1_100);
  expect(a.status().state).toBe('closed');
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
    const result = a.singleton('job', () => a.runOnce('once', () => 7), { per: 'fire' })(due);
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
