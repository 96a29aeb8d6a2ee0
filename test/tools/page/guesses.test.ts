/** Wrong passwords are slow, and keep no address out for good. */

import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { addressesMax, Guesses, pauseMs, queueMax } from '../../../src/tools/page/guesses.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Makes all attempts at once. Returns after how many pauses each was answered. */
async function pausesOf(attempts: readonly (readonly [string, boolean])[]): Promise<unknown[]> {
  const guesses = new Guesses();
  const startedAt = Date.now();
  const turns = attempts.map(async ([address, isRight]) => {
    return (await guesses.turn(address, isRight)) ? (Date.now() - startedAt) / pauseMs : 'full';
  });
  await vi.advanceTimersByTimeAsync(0);
  await vi.runAllTimersAsync();
  return await Promise.all(turns);
}

test('a wrong guess delays all later attempts of its address, and a right one none', async () => {
  const attempts = [true, false, false, true, true, false, true];
  const pauses = await pausesOf(attempts.map((isRight) => ['a', isRight]));
  expect(pauses).toEqual([0, 0, 1, 2, 2, 2, 3]);
});

test('a full line refuses also the right password, but not another address', async () => {
  const flood = Array.from({ length: queueMax + 1 }, () => ['a', false] as const);
  const pauses = await pausesOf([...flood, ['a', true], ['b', true]]);
  expect(pauses.slice(-3)).toEqual([queueMax, 'full', 0]);
});

test('a guesser with very many addresses gets one more line', async () => {
  const flood = Array.from({ length: addressesMax + 3 }, (_, at) => [`${at}`, false] as const);
  expect((await pausesOf(flood)).slice(-4)).toEqual([0, 0, 1, 2]);
});
