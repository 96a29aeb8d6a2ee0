/** The due times of a job are known exactly, in little room (rule 15.3). */

import fc from 'fast-check';
import { expect, test } from 'vitest';
import { hasTime, isTooOld, noDueTimes, withTime } from '../../src/peer/jobs/due-times.ts';
import { due } from './job-world.ts';

const recorded = (times: readonly number[], wall = due) =>
  times.reduce((all, time) => withTime(all, time, wall), noDueTimes);

test('each recorded time is known or too old, and no other time is known', () => {
  let full = 0;
  const seconds = fc.uniqueArray(fc.nat(3_000), { maxLength: 200, size: 'max' });
  fc.assert(
    fc.property(seconds, (drawn) => {
      const times = drawn.map((second) => due - 1_000 * second);
      const all = recorded(times);
      if (all.horizon > 0) full += 1;
      const others = times.map((time) => time + 1_000).filter((time) => !times.includes(time));
      expect(times.filter((it) => !hasTime(all, it) && !isTooOld(all, it, due))).toEqual([]);
      expect(others.filter((time) => hasTime(all, time))).toEqual([]);
    }),
    { numRuns: 50 },
  );
  expect(full).toBeGreaterThan(0);
});

test('the fires of two clocks that differ by minutes take two series', () => {
  const times = Array.from({ length: 500 }, (_, at) =>
    [0, 1_800].map((by) => due + 1e3 * (at + by)),
  );
  expect(recorded(times.flat()).series.length).toBeLessThanOrEqual(2);
});

test('clocks that were a year ahead make no fire too old once they are corrected', () => {
  const ahead = due + 365 * 86_400_000;
  const all = recorded(
    Array.from({ length: 70 }, (_, at) => ahead - (70 - at) ** 3),
    ahead,
  );
  expect([all.horizon > due, isTooOld(all, due, due)]).toEqual([true, false]);
});
