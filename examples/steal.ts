/**
 * An operator's console steals a lock from a holder that is stuck. The holder's signal aborts
 * before the lock is granted again, and its late write is rejected.
 *
 * All three peers run in one process. The optional argument is the first of three consecutive free
 * ports.
 */

import { EventEmitter, once } from 'node:events';
import { createPeer, type Peer } from 'lockmesh';

const firstPort = Number(process.argv[2] ?? 7431);
const ids = ['worker', 'console', 'other'];
const voters = Object.fromEntries(ids.map((id, at) => [id, `ws://127.0.0.1:${firstPort + at}`]));
const peers = await Promise.all(ids.map((id, at) => start(id, firstPort + at)));
await Promise.all(peers.map((peer) => peer.ready()));
const [worker, operator, other] = peers;

let fence = 0;
const write = (token: number): boolean => {
  fence = Math.max(fence, token);
  return token === fence;
};

const steps = new EventEmitter();
// This work hangs until it loses the lock.
const hanging = worker?.withLock('import', async ({ signal, token }) => {
  steps.emit('hangs');
  await once(signal, 'abort');
  console.log(`the worker's signal aborts: ${signal.reason.code}`);
  await once(steps, 'wakes');
  console.log(`the worker writes late: ${write(token)}`);
});
const stopped = hanging?.catch((error: Error) => error.name);
await once(steps, 'hangs');
const next = other?.acquire('import');

const stolen = await operator?.acquire('import', { steal: true, timeout: 10_000 });
console.log(`the console holds the lock: ${stolen?.held}`);
console.log(`the console writes: ${write(stolen?.token ?? 0)}`);
console.log(`the worker's request rejects: ${await stopped}`);
steps.emit('wakes');
await stolen?.release();
console.log(`the waiter gets the lock next: ${(await next)?.held}`);
await Promise.all(peers.map((peer) => peer.close()));

function start(id: string, port: number): Promise<Peer> {
  const secret = 'correct horse battery staple';
  const listen = { host: '127.0.0.1', port };
  return createPeer({ id, listen, voters, secret, allowSteal: true });
}
