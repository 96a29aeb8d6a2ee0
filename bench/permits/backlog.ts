/**
 * More callers than permits, in three processes: how well the permits are used, and by which
 * instance.
 */

import type { Grants } from '../calls.ts';
import { holdsIn, shared } from '../measures/contention.ts';
import { freshPrefix, type Span, spanOf } from '../measures/span.ts';
import type { Running } from '../running.ts';

export interface BacklogLoad {
  readonly permits: number;
  readonly callers: number;
  readonly workMs: number;
}

export interface BacklogTimes {
  /** The start, which is left out. */
  readonly gatherMs: number;
  readonly forMs: number;
}

export interface BacklogFigures {
  /** The permits that callers hold, averaged over time. */
  readonly inUsePercent: number;
  readonly permitsPerS: number;
  /** The share of the grants of the instance that got fewest. */
  readonly fewestPercent: number;
  /** The most holders at once, also before and after the span. */
  readonly holdersMax: number;
}

export async function measureBacklog(
  { clients }: Running,
  { permits, callers, workMs }: BacklogLoad,
  { gatherMs, forMs }: BacklogTimes,
): Promise<BacklogFigures> {
  const span = spanOf(gatherMs + forMs);
  const order = { ...span, key: freshPrefix(), permits, workMs };
  const shares = shared(callers, clients.length);
  const calls = clients.map((client, at) =>
    client.call('work', { ...order, callers: shares[at] ?? 0 }),
  );
  // No process may still work during the next measure, even if another one has failed.
  await Promise.allSettled(calls);
  const steady = { fromMs: span.fromMs + gatherMs, untilMs: span.untilMs };
  return judgeBacklog(await Promise.all(calls), permits, steady);
}

/**
 * Turns the grants of each instance into figures. A grant counts by the part of its work that is
 * within the span. Grants come in waves, so a count of whole grants would jump by a wave.
 *
 * @throws if there were more holders than permits at any time
 */
export function judgeBacklog(
  instances: readonly Grants[],
  permits: number,
  { fromMs, untilMs }: Span,
): BacklogFigures {
  const holdersMax = mostHolders(instances);
  if (holdersMax > permits) {
    throw new Error(`${holdersMax} callers held a permit at once, but the limit is ${permits}`);
  }
  let heldMs = 0;
  const counts = instances.map((grants) => {
    let count = 0;
    for (const { hadMs, releasedMs } of holdsIn(grants)) {
      const withinMs = Math.min(releasedMs, untilMs) - Math.max(hadMs, fromMs);
      if (withinMs <= 0) continue;
      heldMs += withinMs;
      count += withinMs / (releasedMs - hadMs);
    }
    return count;
  });
  const total = counts.reduce((sum, count) => sum + count, 0);
  const spanMs = untilMs - fromMs;
  return {
    inUsePercent: (100 * heldMs) / (permits * spanMs),
    permitsPerS: (1_000 * total) / spanMs,
    fewestPercent: (100 * Math.min(...counts)) / total,
    holdersMax,
  };
}

function mostHolders(instances: readonly Grants[]): number {
  const changes = instances.flatMap(holdsIn).flatMap(({ hadMs, releasedMs }) => [
    { atMs: hadMs, by: 1 },
    { atMs: releasedMs, by: -1 },
  ]);
  changes.sort((one, other) => one.atMs - other.atMs || one.by - other.by);
  let holders = 0;
  let most = 0;
  for (const { by } of changes) {
    holders += by;
    most = Math.max(most, holders);
  }
  return most;
}
