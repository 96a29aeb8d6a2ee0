/** The cost of a founding grows with the pods, and not with their square (rules 13.4, 13.18). */

import { expect, test } from 'vitest';
import { foundingLoad, steepCounts } from './bootstrap-load.ts';

test('a pod among 250 costs at most twice as much as a pod among 50', async () => {
  const small = await foundingLoad(50);
  const large = await foundingLoad(250);
  expect(steepCounts(small, large)).toEqual([]);
  // Each list has all pods, so only the founder may go on fetching one each second.
  expect(large.blocked.lists).toBe(10);
}, 600_000);
