/** In single-host mode, addresses that are first listed after the wait has started (rule 13.17). */

import { expect, test } from 'vitest';
import { exitDuringLastLookup, lateHolder } from '../../support/late-addresses.ts';

test('an exit during the last lookup repeats it, because a vote may have moved', () => {
  expect(exitDuringLastLookup()).toMatchObject([{ type: 'list' }, { type: 'open' }]);
});

test('the new mesh gets the lease of a holder that has answered', () => {
  expect(lateHolder()).toMatchObject({ type: 'gather', leaseMs: 600_000 });
});
