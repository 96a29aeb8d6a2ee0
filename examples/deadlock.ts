/**
 * Shows deadlock detection. Peers a and b each lock one account and then wait for the other's. The
 * more recent call fails, so its caller releases its lock and retries.
 *
 * All three peers run in one process. The optional argument is the first of three consecutive free
 * ports.
 */

import { createPeer, DeadlockError, type Peer } from 'lockmesh';

const firstPort = Number(process.argv[2] ?? 7411);
const ids = ['a', 'b', 'c'];
const voters = Object.fromEntries(ids.map((id, at) => [id, `ws://127.0.0.1:${firstPort + at}`]));
const [a, b, c] = await Promise.all([start('a', 0), start('b', 1), start('c', 2)]);
await Promise.all([a.ready(), b.ready(), c.ready()]);

await Promise.all([transfer(a, 'account:1', 'account:2'), transfer(b, 'account:2', 'account:1')]);
// A better approach is to acquire both locks in one call, which cannot deadlock.
await using both = await c.acquire(['account:1', 'account:2']);
console.log(`c holds ${both.names.join(' and ')}`);
await Promise.all([a.close(), b.close(), c.close()]);

async function transfer(peer: Peer, from: string, to: string): Promise<void> {
  for (let isDone = false; !isDone; ) {
    await using lock = await peer.acquire(from);
    await new Promise((resolve) => setTimeout(resolve, 50));
    try {
      // Without `holding`, the deadlock is not detected.
      isDone = await peer.withLock(to, () => true, { holding: [lock] });
    } catch (error) {
      if (!(error instanceof DeadlockError)) throw error;
      for (const { holds, wants } of error.cycle) {
        console.log(`a caller holds ${holds.join()} and waits for ${wants.join()}`);
      }
    }
  }
}

function start(id: string, at: number): Promise<Peer> {
  const listen = { host: '127.0.0.1', port: firstPort + at };
  const secret = 'correct horse battery staple';
  return createPeer({ id, listen, voters, secret, deadlockProbeAfter: 200 });
}
