/**
 * The measures of the suite discovery that the suite service does not have.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import type { Children } from '../children.ts';
import { clockMs } from '../clock.ts';
import { freshPrefix } from '../measures/span.ts';
import { memoryBytes } from '../proc.ts';
import type { Running } from '../running.ts';
import { measurePaced, type PacedFigures } from '../service/paced.ts';
import { quantile, sum } from '../statistics.ts';
import type { WorkerProcess } from '../worker-process.ts';
import { formMesh, runningOf, startInstances } from './instances.ts';

export interface Load {
  readonly pairs: number;
  readonly handOvers: number;
  /** The wait after a mesh has formed, which keeps the tail of a large startup out of the p99. */
  readonly settleMs: number;
  readonly idleMs: number;
  readonly leaseMs: number;
}

export interface HandOverFigures {
  /** From the call of release until the code of the waiter runs, in another process. */
  readonly handOverP50Ms: number;
  readonly handOverP99Ms: number;
}

/** Two processes take turns. The hold has a random length, so that polling has a random phase. */
export async function measureHandOver(
  { clients }: Running,
  { handOvers }: Load,
): Promise<HandOverFigures> {
  let [holder, waiter] = clients;
  if (holder === undefined || waiter === undefined) throw new Error('Too few clients');
  const key = freshPrefix();
  const gapsMs = new Float64Array(handOvers);
  await holder.call('take', { key });
  for (let at = 0; at < handOvers; at += 1) {
    const releasing = holder;
    const [takenMs, releasedMs] = await Promise.all([
      waiter.call('take', { key }),
      sleep(15 + 10 * Math.random()).then(() => releasing.call('letGo', null)),
    ]);
    if (takenMs < releasedMs) throw new Error('The lock was granted before its release');
    gapsMs[at] = takenMs - releasedMs;
    [holder, waiter] = [waiter, holder];
  }
  return { handOverP50Ms: quantile(gapsMs, 0.5), handOverP99Ms: quantile(gapsMs, 0.99) };
}

export interface SizeFigures extends PacedFigures {
  readonly readyMs: number;
  /** Of one core: the mean of all instances, and the busiest voter. */
  readonly idlePercent: number;
  readonly voterIdlePercent: number;
  /** The mean proportional share of memory, Node included. */
  readonly processMiB: number;
  /** Growth of the collected heap since before `createPeer`: the mean, and the largest voter. */
  readonly heapMiB: number;
  readonly voterHeapMiB: number;
}

const mebibyte = 2 ** 20;

/** A member takes the locks, or a voter if the mesh has no member. */
export async function measureSize(
  children: Children,
  count: number,
  { pairs, settleMs, idleMs, leaseMs }: Load,
): Promise<SizeFigures> {
  const spec = { count, source: 'ports', leaseMs } as const;
  // V8 otherwise collects several times after the start. That is not work of the mesh.
  const all = await startInstances(children, spec, ['--no-memory-reducer']);
  const heapsBefore = await readAll(all, 'heap');
  const { voters, members, readyMs } = await formMesh(all);
  await sleep(settleMs);
  const paced = await measurePaced(runningOf(members, voters), { pairs, busy: false });

  const usedBefore = await readAll(all, 'cpu');
  const startedMs = clockMs();
  await sleep(idleMs);
  const percentPerS = 100_000 / (clockMs() - startedMs);
  const idle = growthOf(usedBefore, await readAll(all, 'cpu'), percentPerS);
  const heaps = growthOf(heapsBefore, await readAll(all, 'heap'), 1 / mebibyte);
  const mostOfVoters = (values: readonly number[]): number =>
    Math.max(...voters.map((voter) => values[all.indexOf(voter)] ?? Number.NaN));
  return {
    ...paced,
    readyMs,
    idlePercent: sum(idle) / count,
    voterIdlePercent: mostOfVoters(idle),
    processMiB: memoryBytes(all.map(({ pid }) => pid)) / count / mebibyte,
    heapMiB: sum(heaps) / count,
    voterHeapMiB: mostOfVoters(heaps),
  };
}

function readAll(all: readonly WorkerProcess[], name: 'cpu' | 'heap'): Promise<readonly number[]> {
  return Promise.all(all.map((each) => each.call(name, null)));
}

function growthOf(before: readonly number[], after: readonly number[], factor: number): number[] {
  return after.map((value, at) => (value - (before[at] ?? Number.NaN)) * factor);
}
