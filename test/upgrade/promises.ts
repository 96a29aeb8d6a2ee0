/**
 * The slow checks of what each release has promised. Its examples and public tests run against
 * today's package. If main.ts leaves the release out, its types and its peers are checked here.
 *
 * `--release 40e1636` selects a release. Further words select `types`, `peers`, or the files that
 * have such a word in their paths.
 */

import assert from 'node:assert/strict';
import { parseArgs } from 'node:util';
import { requireTypes } from './programs.ts';
import { build, releases } from './released.ts';
import { checkTests } from './released-tests.ts';
import { requireRoundTrips } from './round-trip.ts';

const { positionals: words, values } = parseArgs({
  allowPositionals: true,
  options: { release: { type: 'string', default: '' } },
});
const steps = Object.entries({ types: requireTypes, peers: requireRoundTrips }).filter(([name]) => {
  return words.length === 0 || words.includes(name);
});
let total = 0;

for (const release of releases.filter(({ commit }) => commit.startsWith(values.release))) {
  const { count, faults } = await checkTests(release, words.length === 0 ? [''] : words);
  if (count + faults.length > 0) report(`${count} tests and programs of ${release.commit}`, faults);
  if (!release.canDiscover || steps.length === 0) continue;
  const built = await build(release);
  for (const [name, step] of steps) {
    await step(built);
    report(`the ${name} of ${release.commit}`, []);
  }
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
