/** The cost of a bootstrap grows with the pod count, not with its square (rules 13.4, 13.18). */

import { expect, test } from 'vitest';
import { foundingLoad, steepCounts } from './bootstrap-load.ts';

test('the bootstrap load per pod at most doubles from 50 to 250 pods', async () => {
  const small = await foundingLoad(50);
  const large = await foundingLoad(250);
  expect(steepCounts(small, large)).toEqual([]);
  // Each list contains all pods, so only the bootstrapping peer may keep fetching one per second.
  expect(large.blocked.lists).toBe(10);
}, 600_000);
