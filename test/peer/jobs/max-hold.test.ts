/** With `maxHold`, hung work does not block later callers (rules 15.1, 15.9). */

import { expect, test } from 'vitest';
import { errorOf } from '../../support/waiting.ts';
import { meshOfThree } from '../../support/world.ts';
import { due, threeWithJob } from './job-world.ts';

const maxHold = 1_000;
const cut = { code: 'ERR_LOCK_LOST', reason: 'max-hold' };

test('callers that wait for a hung runOnce get the result of the next run', async () => {
  const { world, a, peers } = await meshOfThree();
  const hung = errorOf(a.runOnce('x', () => new Promise(() => {}), { maxHold }));
  await world.settle();
  let runs = 0;
  const waiters = Promise.all(peers.map((peer) => peer.runOnce('x', () => ++runs)));
  expect(await world.run(waiters, 2 * maxHold)).toEqual([1, 1, 1]);
  expect(await hung).toMatchObject(cut);
});

test.each([
  [true, undefined],
  [true, due],
  [false, undefined],
  [false, due],
])('a hung run frees its locks, and is not repeated (overlap %s, %s)', async (overlap, fire) => {
  const { world, a, b, job } = await threeWithJob();
  job.options = { maxHold, overlap, ...(fire === undefined && { per: 60_000 }) };
  job.holdWork();
  expect(await world.run(errorOf(job.call(a, fire)), 2 * maxHold)).toMatchObject(cut);
  expect(a.status().held).toBe(0);
  job.work = () => {};
  expect([await job.fire([b], fire), await job.fire([b], due + 60_000)]).toEqual([0, 1]);
});

test('each of two overlapping runs without a due time gets its full maxHold', async () => {
  const { world, a, job } = await threeWithJob();
  job.options = { maxHold, overlap: true };
  const finish = job.holdWork();
  const first = errorOf(job.call(a));
  await world.advance(700);
  const second = job.call(a);
  await world.advance(700);
  finish();
  expect(await world.run(Promise.all([first, second]))).toMatchObject([cut, true]);
});

test('an infinite drain does not wait for the run with maxHold that started it', async () => {
  const { world, a, job } = await threeWithJob();
  job.options = { maxHold: 60_000 };
  job.work = () => a.close({ drain: Infinity });
  void job.call(a).catch(() => {});
  await world.advance(2_000);
  expect(a.status().state).toBe('closed');
});

test('a maxHold of 0 is rejected', async () => {
  const { a } = await meshOfThree();
  const why = 'maxHold must be a positive number of milliseconds, received 0';
  expect(() => a.singleton('x', () => {}, { per: 1_000, maxHold: 0 })).toThrow(why);
  await expect(a.runOnce('x', () => {}, { maxHold: 0 })).rejects.toThrow(why);
});
