/**
 * Lists the holders and waiters across the whole mesh, as a dashboard would.
 *
 * All three peers run in one process.
 */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { createPeer, type Peer } from 'lockmesh';

// A temporary directory keeps each run of this example separate. In a service, all instances must
// use the same directory, such as '~/.billing-locks'.
const discover = mkdtempSync(join(tmpdir(), 'lockmesh-'));
const options = { discover };
const peers = await Promise.all([createPeer(options), createPeer(options), createPeer(options)]);
await Promise.all(peers.map((peer) => peer.ready()));
const [a, b, c] = peers;
// Peer IDs are generated, so the output uses these shorter labels.
const labels = { [a.id]: 'a', [b.id]: 'b', [c.id]: 'c' };

// These locks stay held across both queries, so they use acquire instead of withLock.
const report = await a.acquire('report');
const invoices = await b.acquire(['invoice:1', { name: 'invoice:2', mode: 'shared' }]);
const waiting = b.withLock('report', () => console.log('b gets report'));
await sleep(100);
const other = c.withLock('report', () => console.log('c gets report')).catch(({ code }) => code);
await sleep(100);

await show(c);
await c.close();
console.log(`c gives up: ${await other}`);
console.log('without c:');
await show(a);

await report.release();
await waiting;
await invoices.release();
await Promise.all([a.close(), b.close()]);
rmSync(discover, { recursive: true });

async function show(peer: Peer): Promise<void> {
  const { held, pending, unanswered } = await peer.query({ scope: 'mesh' });
  for (const { clientId, mode, name } of held) {
    console.log(`${labels[clientId]} holds ${name} (${mode})`);
  }
  for (const { clientId, name } of pending) console.log(`${labels[clientId]} waits for ${name}`);
  for (const id of unanswered) console.log(`no answer from ${labels[id]}`);
}
