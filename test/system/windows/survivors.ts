/** Every survivor carries its locks over to the new mesh (rule 13.17). */

import assert from 'node:assert/strict';
import { describeCost, killHolders } from '../../support/machine/killed-holders.ts';
import type { MachineCases } from './ends.ts';

export const survivors: MachineCases = {
  async 'two surviving holders keep their locks after the kill of two voters'(machine) {
    const cost = await killHolders(machine, ['voter 1', 'voter 2']);
    console.log(`      ${describeCost(cost)}`);
    assert.deepEqual(cost.lost, []);
  },
};
