/**
 * The slow checks of what each release has promised. Its examples and public tests run against
 * today's package.
 *
 * `--release 40e1636` selects a release. Further words select the files that have such a word in
 * their paths.
 */

import assert from 'node:assert/strict';
import { parseArgs } from 'node:util';
import { releases } from '../../support/released.ts';
import { checkTests } from './released-tests.ts';

const { positionals: words, values } = parseArgs({
  allowPositionals: true,
  options: { release: { type: 'string', default: '' } },
});
let total = 0;

for (const release of releases.filter(({ commit }) => commit.startsWith(values.release))) {
  const { count, faults } = await checkTests(release, words.length === 0 ? [''] : words);
  if (count + faults.length > 0) report(`${count} tests and programs of ${release.commit}`, faults);
}
const commits = releases.map(({ commit }) => commit).join(', ');
assert(total > 0, `No test ran. Give a part of a test's path, and a release of ${commits}.`);

function report(what: string, faults: readonly string[]): void {
  total += 1;
  for (const fault of faults) console.log(`FAIL ${fault}\n`);
  const verdict = faults.length === 0 ? 'ok' : `${faults.length} failed`;
  console.log(`${verdict}: ${what}, after ${process.uptime().toFixed()} s`);
  if (faults.length > 0) process.exitCode = 1;
}
