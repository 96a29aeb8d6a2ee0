/** Wrong passwords are rate-limited, but no address is locked out permanently. */

import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { addressesMax, Guesses, pauseMs, queueMax } from '../../../src/tools/page/guesses.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Makes all attempts concurrently. Returns the delay of each attempt, in units of `pauseMs`. */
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

test('only a wrong guess delays the later attempts from its address', async () => {
  const attempts = [true, false, false, true, true, false, true];
  const pauses = await pausesOf(attempts.map((isRight) => ['a', isRight]));
  expect(pauses).toEqual([0, 0, 1, 2, 2, 2, 3]);
});

test('a full queue rejects even the right password, but not other addresses', async () => {
  const flood = Array.from({ length: queueMax + 1 }, () => ['a', false] as const);
  const pauses = await pausesOf([...flood, ['a', true], ['b', true]]);
  expect(pauses.slice(-3)).toEqual([queueMax, 'full', 0]);
});

test('addresses beyond addressesMax share one queue', async () => {
  const flood = Array.from({ length: addressesMax + 3 }, (_, at) => [`${at}`, false] as const);
  expect((await pausesOf(flood)).slice(-4)).toEqual([0, 0, 1, 2]);
});
