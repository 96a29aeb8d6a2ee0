/** One process of the `capacity` measure. It replies to each load with a report. */

import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import type { Grants } from '../calls.ts';
import type { LockClient } from '../clients/lock-client.ts';
import { connectRedisSemaphore } from '../clients/redis-semaphore-client.ts';
import { clockMs } from '../clock.ts';
import type { Span } from '../measures/span.ts';

export type InstanceSetup =
  | { readonly type: 'lockmesh'; readonly entry: string; readonly directory: string }
  | { readonly type: 'redis'; readonly port: number };

export interface InstanceLoad {
  readonly permits: number;
  readonly callers: number;
  readonly workMs: number;
  readonly span: Span;
}

export interface InstanceReport {
  /** All grants, including those outside the span. */
  readonly grants: Grants;
  /** The wait of each call that was pending at any time in the span. */
  readonly waitsMs: readonly number[];
  readonly calls: number;
  readonly cpuMs: number;
}

async function connect(setup: InstanceSetup): Promise<Pick<LockClient, 'acquirePermit'>> {
  if (setup.type === 'redis') return connectRedisSemaphore(setup.port, false);
  const lockmesh: typeof import('lockmesh') = await import(pathToFileURL(setup.entry).href);
  const peer = await lockmesh.createPeer({ discover: setup.directory, logger: false });
  await peer.ready();
  while (peer.status().voters.length < 3) await sleep(50);
  return { acquirePermit: (key, permits) => peer.semaphore(key, permits).acquire() };
}

async function run({ permits, callers, workMs, span }: InstanceLoad): Promise<InstanceReport> {
  const { acquirePermit } = client;
  if (acquirePermit === undefined) throw new Error('The client has no semaphore');
  const grants: number[] = [];
  const waitsMs: number[] = [];
  let calls = 0;
  const loops = Array.from({ length: callers }, async () => {
    // Staggered starts keep the cost of an initial burst out of the span.
    await sleep(workMs * Math.random());
    while (clockMs() < span.untilMs) {
      const calledAt = clockMs();
      const permit = await acquirePermit('uploads', permits);
      const grantedAt = clockMs();
      if (grantedAt >= span.fromMs) waitsMs.push(grantedAt - calledAt);
      if (grantedAt >= span.fromMs && grantedAt < span.untilMs) calls += 1;
      await sleep(workMs * (0.5 + Math.random()));
      grants.push(calledAt, grantedAt, clockMs());
      await permit.release();
    }
  });
  await sleep(Math.max(0, span.fromMs - clockMs()));
  const before = process.cpuUsage();
  await sleep(Math.max(0, span.untilMs - clockMs()));
  const { user, system } = process.cpuUsage(before);
  await Promise.all(loops);
  return { grants: Float64Array.from(grants), waitsMs, calls, cpuMs: (user + system) / 1_000 };
}

process.once('disconnect', () => process.exit());
const client = await connect(JSON.parse(process.argv[2] ?? ''));
process.on('message', async (load: InstanceLoad) => process.send?.(await run(load)));
process.send?.('ready');
