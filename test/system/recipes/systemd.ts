/** Verifies the units in examples/deploy with systemd. */

import assert from 'node:assert/strict';
import { Recipes } from './recipes.ts';

export function underSystemd(): Promise<void> {
  return Recipes.use([], async (recipes) => {
    // With this flag, a warning about the unit is a failure, and other units do not count.
    const verify = (file: string) =>
      recipes.run('systemd-analyze', 'verify', '--recursive-errors=no', file);
    for (const unit of ['./billing.service', './billing-voters.service']) {
      assert.equal((await verify(unit)).stderr, '');
    }
    recipes.write('wrong.service', recipes.read('billing.service').replace('Restart=', 'Retry='));
    await assert.rejects(verify('./wrong.service'), /Retry/);
  });
}
