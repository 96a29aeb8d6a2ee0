/**
 * One peer builds an index under an exclusive lock, then downgrades to a shared lock so that all
 * peers can read the index. No other peer can rebuild it in between.
 *
 * All three peers run in one process.
 */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createPeer, type Lock } from 'lockmesh';

// A temporary directory keeps each run of this example separate. In a service, all instances must
// use the same directory, such as '~/.billing-locks'.
const discover = mkdtempSync(join(tmpdir(), 'lockmesh-'));
const options = { discover };
const peers = await Promise.all([createPeer(options), createPeer(options), createPeer(options)]);
await Promise.all(peers.map((peer) => peer.ready()));
const [a, b, c] = peers;

let index = 'none';
await a.withLock('index', async (lock) => {
  const reading = [b, c].map((peer) => peer.withLock('index', read, { mode: 'shared' }));
  await new Promise((resolve) => setTimeout(resolve, 50));
  index = '1';
  await lock.downgrade();
  const tokens = await Promise.all(reading);
  console.log(`${lock.mode}, and held: ${lock.held}`);
  console.log(`readers have greater tokens: ${tokens.every((token) => token > lock.token)}`);
  console.log(`no peer can rebuild meanwhile: ${(await b.tryAcquire('index')) === null}`);
});

await c.withLock('index', ({ mode }) => console.log(`the next builder holds the lock: ${mode}`));
await Promise.all(peers.map((peer) => peer.close()));
rmSync(discover, { recursive: true });

function read({ token }: Lock): number {
  console.log(`a reader finds index ${index}`);
  return token;
}
