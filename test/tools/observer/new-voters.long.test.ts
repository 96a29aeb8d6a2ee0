/** A query that arrives just as a mesh grows from one voter to three. */

import { once } from 'node:events';
import { expect, test } from 'vitest';
import { observePeer } from '../../../src/tools/observer/index.ts';
import { createTestPeer } from '../../support/real-peers.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

test('no new voter is reported as unresponsive before the others have dialed it', async () => {
  const discover = temporaryFolder();
  const peers = await Promise.all([1, 2, 3].map(() => createTestPeer({ discover })));
  const answers = peers.map(async (peer) => {
    while (peer.status().voters.length < 3) await once(peer, 'configuration');
    return await observePeer(peer).locks({ name: 'import' });
  });
  expect((await Promise.all(answers)).flatMap(({ unanswered }) => unanswered)).toEqual([]);
}, 30_000);
