/** Merges partial reports on a semaphore into one lock report. */

import type { OwnPermits } from './own-permits.ts';
import { parsePermitName } from './permit-names.ts';
import type { HolderReport, LockReport } from './report.ts';

type Part = Omit<OwnPermits, 'name'>;

/** Maximum number of listed holders, and of listed waiters. Other locks have the same limit. */
const listedMax = 100;

/**
 * Combines the reports on individual permits into one part. A call waits on many permits
 * concurrently, so only the longest queue counts.
 */
export function partOfPermits(locks: readonly LockReport[]): Part {
  const holders = locks.flatMap(({ name, holders: all }) => {
    const slot = parsePermitName(name)?.slot ?? 0;
    return all.filter(({ kind }) => kind !== 'cached').map((holder) => ({ ...holder, slot }));
  });
  const [longest] = locks.toSorted((one, other) => {
    return other.waiterCount - one.waiterCount || other.waiters.length - one.waiters.length;
  });
  return {
    permits: holders.flatMap(({ permits }) => permits ?? []),
    slots: holders.map(({ slot }) => slot),
    holders,
    waiters: longest?.waiters ?? [],
    waiterCount: longest?.waiterCount ?? 0,
  };
}

/**
 * Merges the parts into one report. Peers respond at different times, so two parts may contain the
 * same slot, which is counted once.
 */
export function joinParts(name: string, parts: readonly Part[]): LockReport {
  const byToken = parts.flatMap(({ holders }) => holders).sort((a, b) => a.token - b.token);
  const holders = [...new Map(byToken.map((holder) => [holder.slot, holder])).values()];
  const waiters = parts.flatMap((part) => part.waiters).sort(byAge);
  return {
    name,
    holders: truncateHolders(holders.sort(byAge)),
    holderCount: new Set(parts.flatMap(({ slots }) => slots)).size,
    waiters: waiters.slice(0, listedMax),
    waiterCount: parts.reduce((sum, { waiterCount }) => sum + waiterCount, 0),
    permits: [...new Set(parts.flatMap(({ permits }) => permits))].sort((a, b) => a - b),
  };
}

/**
 * Truncates the holder list. Each peer's oldest permit is kept first, so that a row in the lock
 * table can name all peers that hold a permit.
 */
function truncateHolders(sorted: readonly HolderReport[]): HolderReport[] {
  const firsts = new Map(sorted.toReversed().map((holder) => [holder.peer, holder]));
  return [...new Set([...[...firsts.values()].sort(byAge), ...sorted])]
    .slice(0, listedMax)
    .sort(byAge);
}

function byAge(one: { readonly since: number }, other: { readonly since: number }): number {
  return one.since - other.since;
}
