/**
 * Schedules a job on three instances, which all run in one process for this example. The first
 * attempt fails, and the retry succeeds. The optional argument is the first of three consecutive
 * free ports.
 */

import { EventEmitter, once } from 'node:events';
import { createPeer, type Peer, type ScheduledRun } from 'lockmesh';

const firstPort = Number(process.argv[2] ?? 7421);
const ids = ['a', 'b', 'c'];
const voters = Object.fromEntries(ids.map((id, at) => [id, `ws://127.0.0.1:${firstPort + at}`]));
const peers = await Promise.all(ids.map((id, at) => start(id, firstPort + at)));
await Promise.all(peers.map((peer) => peer.ready()));

const reports = new EventEmitter();
for (const peer of peers) {
  peer.on('warning', ({ type, cause }) => console.log(cause ? `${type}: ${cause}` : type));
  // With catchUp, a new mesh runs the latest occurrence immediately instead of waiting for January
  // 1. The `records` warning points out that no history shows whether it has run before.
  peer.schedule('report', '0 0 1 1 *', report, { retries: 2, catchUp: 366 * 86_400_000 });
}
await once(reports, 'sent');
await Promise.all(peers.map((peer) => peer.close({ drain: 10_000 })));

function start(id: string, port: number): Promise<Peer> {
  const secret = 'correct horse battery staple';
  return createPeer({ id, listen: { host: '127.0.0.1', port }, voters, secret, logger: false });
}

function report({ attempt, due }: ScheduledRun): void {
  if (attempt === 1) throw new Error('The mail server is busy');
  console.log(`attempt ${attempt} sends the report for ${due.getUTCFullYear() - 1}`);
  reports.emit('sent');
}
