/**
 * How long a lock has no holder after its peer leaves or is killed.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { withChildren } from '../children.ts';
import { leaseMs } from '../clients/lock-client.ts';
import { clockMs } from '../clock.ts';
import { startMesh } from '../mesh.ts';
import type { Running } from '../running.ts';
import type { WorkerProcess } from '../worker-process.ts';
import { freshPrefix } from './span.ts';

export interface LifeFigures {
  /** From the order to close until the next has the lock, once for each time. */
  readonly handOverMs: readonly number[];
  /** From SIGKILL until the next has it. */
  readonly takeoverMs: number;
  readonly leaseMs: number;
}

const cleanStops = 5;

export async function measureLife(): Promise<LifeFigures> {
  const handOverMs: number[] = [];
  for (let left = cleanStops; left > 0; left -= 1) {
    handOverMs.push(await withMesh((mesh) => timeNext(mesh, (holder) => holder.close())));
  }
  const takeoverMs = await withMesh((mesh) => timeNext(mesh, (holder) => holder.kill()));
  return { handOverMs, takeoverMs, leaseMs };
}

function withMesh<Figure>(measure: (mesh: Running) => Promise<Figure>): Promise<Figure> {
  return withChildren(async (children) => measure(await startMesh(children, { voters: 3 })));
}

/** From when its holder ends until another has the lock, in milliseconds. */
async function timeNext(
  { clients }: Running,
  end: (holder: WorkerProcess) => Promise<void>,
): Promise<number> {
  const [waiter, holder] = clients;
  if (waiter === undefined || holder === undefined) throw new Error('The mesh is too small');
  const key = freshPrefix();
  await holder.call('take', { key });
  const taken = waiter.call('take', { key });
  await sleep(500);
  const endedMs = clockMs();
  const ended = end(holder);
  const tookMs = (await taken) - endedMs;
  await ended;
  return tookMs;
}
