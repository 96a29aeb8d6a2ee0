/** Real processes renew the votes of killed voters (rule 13.21). */

import { expect, test } from 'vitest';
import { stallBootstrap } from '../../support/machine/exited-voters.ts';
import { Machine } from '../../support/machine/machine.ts';

test.runIf(process.platform === 'linux').each([
  ['Linux', 'kept'],
  ['macOS', 'kept'],
  // Without file locks, macOS offers no proof that a process has exited.
  ['macOS without file locks', 'lost during the pause'],
] as const)('when a paused process stalls a bootstrap on %s, a lock is %s', async (on, outcome) => {
  await using machine = new Machine();
  if (on !== 'Linux') machine.system = on;
  expect(await stallBootstrap(machine)).toBe(outcome);
});
