/**
 * An operator's console steals a lock from a holder that is stuck. The holder's signal aborts
 * before the lock is granted again, and its late write is rejected.
 *
 * All three peers run in one process.
 */

import { EventEmitter, once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createPeer } from 'lockmesh';

// A temporary directory keeps each run of this example separate. In a service, all instances must
// use the same directory, such as '~/.billing-locks'.
const discover = mkdtempSync(join(tmpdir(), 'lockmesh-'));
const options = { discover, allowSteal: true };
const peers = await Promise.all([createPeer(options), createPeer(options), createPeer(options)]);
await Promise.all(peers.map((peer) => peer.ready()));
const [worker, operator, other] = peers;

let fence = 0;
const write = (token: number): boolean => {
  fence = Math.max(fence, token);
  return token === fence;
};

const steps = new EventEmitter();
// This work hangs until it loses the lock.
const hanging = worker.withLock('import', async ({ signal, token }) => {
  steps.emit('hangs');
  await once(signal, 'abort');
  console.log(`the worker's signal aborts: ${signal.reason.code}`);
  await once(steps, 'wakes');
  console.log(`the worker writes late: ${write(token)}`);
});
const stopped = hanging.catch((error: Error) => error.name);
await once(steps, 'hangs');
const next = other.withLock('import', ({ held }) => held);

await operator.withLock(
  'import',
  async ({ held, token }) => {
    console.log(`the console holds the lock: ${held}`);
    console.log(`the console writes: ${write(token)}`);
    console.log(`the worker's request rejects: ${await stopped}`);
    steps.emit('wakes');
  },
  { steal: true, timeout: 10_000 },
);
console.log(`the waiter gets the lock next: ${await next}`);
await Promise.all(peers.map((peer) => peer.close()));
rmSync(discover, { recursive: true });
