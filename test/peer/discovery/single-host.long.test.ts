/** Single-host mode with the default options. */

import { readdirSync } from 'node:fs';
import { expect, test } from 'vitest';
import { expectOneMesh, startWatched } from '../../support/real-peers.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { leaveSocket } from '../sources/real-sources.ts';

test('peers in a directory share locks, and leave no file, not even from a crash', async () => {
  const discover = temporaryFolder();
  await leaveSocket(discover, '0123456789.sock');
  const all = [await startWatched({ discover }), await startWatched({ discover })];
  await expectOneMesh(all);
  for (const { peer } of all) await peer.close();
  expect([readdirSync(discover), all.flatMap(({ warnings }) => warnings)]).toEqual([[], []]);
});
