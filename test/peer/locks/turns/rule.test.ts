/** Random batches with synchronous work, on a manual clock. */

import { expect, test } from 'vitest';
import { searchPlans } from './rule.ts';

test('a callback starts in its turn, in order and with its whole maxHold', async () => {
  const unmet = await searchPlans(2, 40);
  // Only the long search is sure to meet the rarer situations.
  expect(unmet.filter((situation) => situation.endsWith('waits for its turn'))).toEqual([]);
});
