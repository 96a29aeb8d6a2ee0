/** The environment variables that docs/internals/faults.md describes. */

import assert from 'node:assert/strict';
import { randomInt } from 'node:crypto';
import { join } from 'node:path';
import { projectRoot } from '../../support/project-root.ts';
import { build, lastRelease } from '../../support/released.ts';
import { removeAtExit } from '../../support/remove-at-exit.ts';

const { FULL, LAST_RELEASE, SEED } = process.env;

/** Selects the full sizes and the default timeouts. */
export const isFull: boolean = FULL === '1';

/** Put the result in the test's title, so that a failure shows it. */
export function chooseSeed(fallback: number = randomInt(1e6)): number {
  if (SEED === undefined) return fallback;
  assert(/^\d{1,9}$/.test(SEED), `SEED must be a whole number of 1 to 9 digits, not "${SEED}"`);
  return Number(SEED);
}

/** @returns the path of the module that exports `createPeer` */
export async function chooseLibrary(): Promise<string> {
  if (LAST_RELEASE !== '1') return join(projectRoot(), 'dist/package/index.cjs');
  const { entry, folder } = await build(lastRelease);
  removeAtExit(folder);
  return entry;
}
