/**
 * The list of accepted differences excuses only the tests that it names, and cannot become stale.
 */

import { expect, test } from 'vitest';
import { judge } from './verdict.ts';

const accepted = [{ file: 'page.test.ts', tests: ['opens'] }];
const failed = { file: 'page.test.ts', name: 'opens on loopback', errors: ['401'] };

test('a listed test may fail', () => {
  expect(judge([failed], accepted)).toEqual({ differing: [failed], faults: [] });
});

test.each([{ name: 'closes' }, { name: '' }, { file: 'b.test.ts' }])('%j may not fail', (other) => {
  const { faults } = judge([failed, { ...failed, ...other }], accepted);
  expect(faults).toEqual([expect.stringContaining('401')]);
});

test('a listed test that passes, or does not run, is reported', () => {
  for (const results of [[{ ...failed, errors: [] }], []]) {
    expect(judge(results, accepted).faults).toEqual([expect.stringContaining('no longer differs')]);
  }
});

test('a cleanup may fail only in a file with an accepted failure', () => {
  const cleanUp = { file: 'demo', name: '', errors: ['ENOTEMPTY: directory not empty'] };
  const ends = { file: 'demo', name: 'ends', errors: ['timeout'] };
  expect(judge([ends, cleanUp], [{ file: 'demo', tests: ['ends'] }]).faults).toEqual([]);
  expect(judge([cleanUp], []).faults).toHaveLength(1);
});
