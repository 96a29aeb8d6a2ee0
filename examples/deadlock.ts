/**
 * Shows deadlock detection. Peers a and b each lock one account and then wait for the other's. The
 * more recent call fails, so its caller releases its lock and retries.
 *
 * All three peers run in one process.
 */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createPeer, DeadlockError, type Peer } from 'lockmesh';

// A temporary directory keeps each run of this example separate. In a service, all instances must
// use the same directory, such as '~/.billing-locks'.
const discover = mkdtempSync(join(tmpdir(), 'lockmesh-'));
const options = { discover, deadlockProbeAfter: 200 };
const peers = await Promise.all([createPeer(options), createPeer(options), createPeer(options)]);
await Promise.all(peers.map((peer) => peer.ready()));
const [a, b, c] = peers;

await Promise.all([transfer(a, 'account:1', 'account:2'), transfer(b, 'account:2', 'account:1')]);
// A better approach is to acquire both locks in one call, which cannot deadlock.
await c.withLock(['account:1', 'account:2'], ({ names }) => {
  console.log(`c holds ${names.join(' and ')}`);
});
await Promise.all([a.close(), b.close(), c.close()]);
rmSync(discover, { recursive: true });

async function transfer(peer: Peer, from: string, to: string): Promise<void> {
  for (let isDone = false; !isDone;) {
    try {
      isDone = await peer.withLock(from, async (lock) => {
        await new Promise((resolve) => setTimeout(resolve, 50));
        // Nested calls are detected without `holding` too, but it takes longer.
        return await peer.withLock(to, () => true, { holding: [lock] });
      });
    } catch (error) {
      if (!(error instanceof DeadlockError)) throw error;
      for (const { holds, wants } of error.cycle) {
        console.log(`a caller holds ${holds.join()} and waits for ${wants.join()}`);
      }
    }
  }
}
