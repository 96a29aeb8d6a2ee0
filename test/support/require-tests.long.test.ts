import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { runnerFile } from './released.ts';

test.each([
  ['matches a test passes', 'is a regression', 0],
  ['matches nothing fails', 'is a regresion', 1],
])('a run whose title %s', (_, title, expected) => {
  const args = [runnerFile, 'run', 'test/search/deploys/summary.test.ts', '-t', title];
  const { status, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' });
  expect(status).toBe(expected);
  expect(stderr.includes('No test ran')).toBe(expected === 1);
});
