/**
 * Schedules a job on three instances, which all run in one process for this example. The first
 * attempt fails, and the retry succeeds.
 */

import { EventEmitter, once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createPeer, type ScheduledRun } from 'lockmesh';

// A temporary directory keeps each run of this example separate. In a service, all instances must
// use the same directory, such as '~/.billing-locks'.
const discover = mkdtempSync(join(tmpdir(), 'lockmesh-'));
const options = { discover, logger: false } as const;
const peers = await Promise.all([createPeer(options), createPeer(options), createPeer(options)]);
await Promise.all(peers.map((peer) => peer.ready()));

const reports = new EventEmitter();
for (const peer of peers) {
  peer.on('warning', ({ type, cause }) => console.log(cause ? `${type}: ${cause}` : type));
  // With catchUp, a new mesh runs the latest occurrence immediately instead of waiting for January
  // 1. Across hosts, catchUp can repeat a finished run after a full shutdown.
  peer.schedule('report', '0 0 1 1 *', report, { retries: 2, catchUp: 366 * 86_400_000 });
}
await once(reports, 'sent');
await Promise.all(peers.map((peer) => peer.close({ drain: 10_000 })));
rmSync(discover, { recursive: true });

function report({ attempt, due }: ScheduledRun): void {
  if (attempt === 1) throw new Error('The mail server is busy');
  console.log(`attempt ${attempt} sends the report for ${due.getUTCFullYear() - 1}`);
  reports.emit('sent');
}
