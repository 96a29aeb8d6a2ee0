/** The search of rule.test.ts, with more seeds. */

import { expect, test } from 'vitest';
import { searchPlans } from './rule.ts';

test.each([3, 4, 5])(
  'callbacks start in their turn with seed %i',
  { timeout: 180_000 },
  async (seed) => {
    expect(await searchPlans(seed, 1_000), 'Situations that the search did not meet').toEqual([]);
  },
);
