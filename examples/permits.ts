/**
 * Shows two ways to allow several holders. A semaphore limits all instances to two concurrent
 * exports, and `acquireAny` gives each caller exclusive use of whichever GPU is free.
 *
 * All three peers run in one process.
 */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createPeer, type Peer } from 'lockmesh';

// A temporary directory keeps each run of this example separate. In a service, all instances must
// use the same directory, such as '~/.billing-locks'.
const discover = mkdtempSync(join(tmpdir(), 'lockmesh-'));
const options = { discover };
const peers = await Promise.all([createPeer(options), createPeer(options), createPeer(options)]);
await Promise.all(peers.map((peer) => peer.ready()));

let running = 0;
let most = 0;
const slots = new Set<number>();
await Promise.all([...peers, ...peers, ...peers].map(runExport));
console.log(`at most ${most} exports ran at once`);
console.log(`in slots ${[...slots].toSorted().join(' and ')}`);

const [a, b, c] = peers;
const first = await a.acquireAny(['gpu:0', 'gpu:1']);
const second = await b.acquireAny(['gpu:0', 'gpu:1']);
console.log(`a and b have different cards: ${first.name !== second.name}`);
console.log(`c gets one: ${(await c.tryAcquireAny(['gpu:0', 'gpu:1'])) !== null}`);
await first.release();
const third = await c.acquireAny(['gpu:0', 'gpu:1']);
console.log(`c gets the card that a releases: ${third.name === first.name}`);
await Promise.all([second.release(), third.release()]);
await Promise.all(peers.map((peer) => peer.close()));
rmSync(discover, { recursive: true });

async function runExport(peer: Peer): Promise<void> {
  await peer.semaphore('exports', 2).request(async ({ slot }) => {
    running += 1;
    most = Math.max(most, running);
    slots.add(slot);
    await new Promise((resolve) => setTimeout(resolve, 10));
    running -= 1;
  });
}
