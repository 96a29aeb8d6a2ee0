/**
 * The loops of the suite service. They run in the processes of the instances.
 */

import type { Latencies, OrderOf } from '../calls.ts';
import type { LockClient } from '../clients/lock-client.ts';
import { clockMs } from '../clock.ts';
import { until } from '../loops.ts';

/** A pair begins on time, even if earlier pairs still wait. So a stall counts for each of them. */
export async function runPaced(
  client: LockClient,
  { fromMs, everyMs, count, prefix }: OrderOf<'paced'>,
): Promise<Latencies> {
  const acquireMs = new Float64Array(count);
  const pairMs = new Float64Array(count);
  const failures: unknown[] = [];
  const pair = async (at: number): Promise<void> => {
    const key = `${prefix}:${at}`;
    const askedMs = performance.now();
    const lock = await client.acquire(key);
    acquireMs[at] = performance.now() - askedMs;
    await lock.release();
    pairMs[at] = performance.now() - askedMs;
  };
  const pairs: Promise<unknown>[] = [];
  for (let at = 0; at < count; at += 1) {
    await until(fromMs + at * everyMs);
    pairs.push(pair(at).catch((error) => failures.push(error)));
  }
  await Promise.all(pairs);
  if (failures.length > 0) throw failures[0];
  return { acquireMs, pairMs, tookMs: clockMs() - fromMs };
}

/** Free and blocked spans alternate. Both have a random length of up to `spanMaxMs`. */
export async function runBlocking({ untilMs, spanMaxMs }: OrderOf<'block'>): Promise<number> {
  const endOfSpanMs = (): number => Math.min(untilMs, clockMs() + Math.random() * spanMaxMs);
  let spentUs = 0;
  while (clockMs() < untilMs) {
    await until(endOfSpanMs());
    const before = process.cpuUsage();
    spinUntil(endOfSpanMs());
    const { user, system } = process.cpuUsage(before);
    spentUs += user + system;
  }
  return spentUs / 1e6;
}

/** Reads the clock seldom, because each reading makes garbage. */
function spinUntil(endMs: number): number {
  let sum = 0;
  while (clockMs() < endMs) for (let at = 0; at < 20_000; at += 1) sum = (sum + at) & 0xffff;
  return sum;
}
