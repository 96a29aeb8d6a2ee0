/** Tests addresses that are first listed after the wait starts in single-host mode (rule 13.17). */

import { expect, test } from 'vitest';
import { exitDuringLastLookup, lateHolder } from '../../support/late-addresses.ts';

test('the last lookup is repeated if a peer exits during it, as a vote may have moved', () => {
  expect(exitDuringLastLookup()).toMatchObject([{ type: 'list' }, { type: 'open' }]);
});

test('the new mesh uses the lease of a holder that has responded', () => {
  expect(lateHolder()).toMatchObject({ type: 'gather', leaseMs: 600_000 });
});
