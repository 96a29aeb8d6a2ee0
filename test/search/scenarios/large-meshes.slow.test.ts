/** The simulated meshes of `npm run scale`, in sizes that take seconds. */

import { expect, test } from 'vitest';
import { simulatedScale, sizes } from '../../system/processes/scale-simulated.ts';

test.each(simulatedScale(sizes.little))('$name', async ({ run }) => {
  await expect(run()).resolves.toContain('grants');
});
