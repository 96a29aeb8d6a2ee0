/** The deploy table notices each way in which a version can be worse than a release. */

import { expect, test } from 'vitest';
import { regressionsOf, summarize } from './summary.ts';

const healthy = { lostLocks: 0, gapMs: 2_000, oneVoterMs: 0, warnings: new Set<string>() };

test.each([
  ['lost locks', { lostLocks: 1 }],
  ['time without a grant', { gapMs: 5_000 }],
  ['unsettled warnings', { warnings: new Set(['unsettled']) }],
])('one run with more %s is a regression, and one with less is not', (what, change) => {
  const better = summarize([healthy, healthy]);
  const worse = summarize([healthy, { ...healthy, ...change }]);
  expect(regressionsOf(worse, better)).toEqual([what]);
  expect(regressionsOf(better, worse)).toEqual([]);
});
