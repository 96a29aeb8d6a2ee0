/** The files in which singletons save their occurrences (rule 15.35). */

import { expect, onTestFinished, test } from 'vitest';
import { RunDirectory } from '../../../src/peer/runtime/run-directory.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

test('saved occurrences alone do not call for a shutdown note, which needs a thread', async () => {
  const directory = new RunDirectory(temporaryFolder());
  onTestFinished(() => directory.close());
  await directory.createDirectory('occurrences');
  expect([directory.exists(), directory.stamp()]).toEqual([false, null]);
  await directory.createDirectory('job');
  expect([directory.exists(), directory.stamp()]).toEqual([true, expect.any(String)]);
});
