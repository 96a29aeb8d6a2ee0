/**
 * Adds up the parts of a semaphore. The commands use this too, for the answers of older peers.
 */

import type { OwnPermits } from './own-permits.ts';
import { permitNamed } from './permit-names.ts';
import type { HolderReport, LockReport } from './report.ts';

type Part = Omit<OwnPermits, 'name'>;

/** As for other locks. */
const listedMax = 100;

/** A call waits on many permits at once, so only the longest queue counts. */
export function partOfPermits(locks: readonly LockReport[]): Part {
  const holders = locks.flatMap(({ name, holders: all }) => {
    const slot = permitNamed(name)?.slot ?? 0;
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

/** The peers answer at different moments, so two parts may have the same slot. It counts once. */
export function joinParts(name: string, parts: readonly Part[]): LockReport {
  const byToken = parts.flatMap(({ holders }) => holders).sort((a, b) => a.token - b.token);
  const holders = [...new Map(byToken.map((holder) => [holder.slot, holder])).values()];
  const waiters = parts.flatMap((part) => part.waiters).sort(byAge);
  return {
    name,
    holders: oldestOfAllPeers(holders.sort(byAge)),
    holderCount: new Set(parts.flatMap(({ slots }) => slots)).size,
    waiters: waiters.slice(0, listedMax),
    waiterCount: parts.reduce((sum, { waiterCount }) => sum + waiterCount, 0),
    permits: [...new Set(parts.flatMap(({ permits }) => permits))].sort((a, b) => a - b),
  };
}

/** Each peer keeps its oldest permit in the list, so that a row can name all peers. */
function oldestOfAllPeers(sorted: readonly HolderReport[]): HolderReport[] {
  const firsts = new Map(sorted.toReversed().map((holder) => [holder.peer, holder]));
  return [...new Set([...[...firsts.values()].sort(byAge), ...sorted])]
    .slice(0, listedMax)
    .sort(byAge);
}

function byAge(one: { readonly since: number }, other: { readonly since: number }): number {
  return one.since - other.since;
}
