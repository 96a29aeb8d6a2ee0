/** Single-host mode with the default options. */

import { expect, test } from 'vitest';
import { peerFilesIn } from '../../support/peer-files.ts';
import { expectOneMesh, startWatched } from '../../support/real-peers.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { leaveSocket } from '../sources/real-sources.ts';

test('peers in a directory share locks, and leave no socket, not even from a crash', async () => {
  const discover = temporaryFolder();
  await leaveSocket(discover, '0123456789.sock');
  const all = [await startWatched({ discover }), await startWatched({ discover })];
  await expectOneMesh(all);
  for (const { peer } of all) await peer.close();
  expect([peerFilesIn(discover), all.flatMap(({ warnings }) => warnings)]).toEqual([[], []]);
});
