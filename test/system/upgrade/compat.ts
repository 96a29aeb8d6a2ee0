/**
 * `npm run test:compat`: runs each release's examples and public tests against the current package.
 * `--file TEXT` runs only the release's files whose paths contain TEXT.
 */

import assert from 'node:assert/strict';
import { releases } from '../../support/released.ts';
import { type Cases, readFlags, runCases } from '../../support/run-cases.ts';
import { checkTests } from './released-tests.ts';

const flags = readFlags('[--file TEXT]\n--file selects the tests of a release by their paths.', {
  file: { type: 'string', default: '' },
});
const cases: Cases = {};
for (const release of releases) {
  cases[`${release.commit}: its examples and public tests pass`] = async () => {
    const { count, faults } = await checkTests(release, [String(flags.file)]);
    assert(faults.length === 0, faults.join('\n\n'));
    assert(count > 0, `No test of this release has "${flags.file}" in its path`);
    console.log(`${count} tests and programs of ${release.commit}`);
  };
}
await runCases(cases, flags);
