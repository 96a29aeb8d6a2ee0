/**
 * Free locks at the pace of a service, in processes that have just started.
 */

import { clockMs } from '../clock.ts';
import { until } from '../loops.ts';
import { freshPrefix } from '../measures/span.ts';
import { cpuSeconds } from '../proc.ts';
import type { Running } from '../running.ts';
import { quantile, sum } from '../statistics.ts';

/** 50 locks a second. */
export const everyMs = 20;
/** From when the last process is ready until the first lock. */
const settleMs = 1_000;
/** The processes get their orders so long before the first lock. */
const noticeMs = 100;
const blockedMaxMs = 60;

export interface PacedLoad {
  readonly pairs: number;
  /** Whether all Node processes except the caller block their event loops half of the time. */
  readonly busy: boolean;
}

export interface PacedFigures {
  readonly pairP50Ms: number;
  readonly pairP99Ms: number;
  readonly acquireP50Ms: number;
  readonly acquireP99Ms: number;
  /** Of all processes for the whole run, without the time that blocks the event loops. */
  readonly cpuMs: number;
}

export async function measurePaced(
  running: Running,
  { pairs, busy }: PacedLoad,
): Promise<PacedFigures> {
  const [caller, ...neighbours] = [...running.clients, ...running.others];
  if (caller === undefined) throw new Error('The system has no client');
  const fromMs = clockMs() + settleMs;
  await until(fromMs - noticeMs);
  const beforeS = await usedSeconds(running);
  const blocking = { untilMs: fromMs + pairs * everyMs, spanMaxMs: blockedMaxMs };
  const [{ acquireMs, pairMs }, ...blockedS] = await Promise.all([
    caller.call('paced', { fromMs, everyMs, count: pairs, prefix: freshPrefix() }),
    ...(busy ? neighbours.map((each) => each.call('block', blocking)) : []),
  ]);
  return {
    pairP50Ms: quantile(pairMs, 0.5),
    pairP99Ms: quantile(pairMs, 0.99),
    acquireP50Ms: quantile(acquireMs, 0.5),
    acquireP99Ms: quantile(acquireMs, 0.99),
    cpuMs: 1_000 * ((await usedSeconds(running)) - beforeS - sum(blockedS)),
  };
}

/** Our own processes report their time more exactly than /proc does. */
async function usedSeconds({ clients, others, services }: Running): Promise<number> {
  const ours = await Promise.all([...clients, ...others].map((each) => each.call('cpu', null)));
  return sum(ours) + cpuSeconds(services);
}
