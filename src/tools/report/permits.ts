/** Converts between the two forms of a semaphore in a report: one entry, or one per permit. */

import { parsePermitName } from '../observer/permit-names.ts';
import type { LockReport, LocksReport } from '../observer/report.ts';
import { joinParts, partOfPermits } from '../observer/whole-semaphore.ts';

/**
 * Merges the permits that a report lists separately, as it does if a query names one permit, or
 * beyond the maximum number of semaphores. Each semaphore takes the position of its first permit.
 */
export function joinPermits(locks: readonly LockReport[]): LockReport[] {
  const sizes = new Map<string, number>();
  for (const { name, holders, permits } of locks) {
    const size = permits ? null : holders[0]?.permits;
    const semaphore = parsePermitName(name)?.semaphore;
    if (size && semaphore) sizes.set(semaphore, Math.max(size, sizes.get(semaphore) ?? 0));
  }
  const permitsBySemaphore = new Map<string, LockReport[]>();
  const places = locks.flatMap((lock): (LockReport | string)[] => {
    const permit = lock.permits ? undefined : parsePermitName(lock.name);
    if (permit === undefined || permit.slot >= (sizes.get(permit.semaphore) ?? 0)) return [lock];
    if (permitsBySemaphore.get(permit.semaphore)?.push(lock)) return [];
    permitsBySemaphore.set(permit.semaphore, [lock]);
    return [permit.semaphore];
  });
  return places.map((place) => {
    if (typeof place !== 'string') return place;
    return joinParts(place, [partOfPermits(permitsBySemaphore.get(place) ?? [])]);
  });
}

/** Splits each semaphore into one entry per listed holder. Each entry repeats the waiters. */
export function splitPermits(report: LocksReport): LocksReport {
  let unlisted = report.total - report.locks.length;
  const locks = report.locks.flatMap(({ permits, ...lock }): LockReport[] => {
    if (permits === undefined) return [lock];
    unlisted += lock.holderCount - lock.holders.length;
    if (lock.holders.length === 0) return [{ ...lock, name: `${lock.name}#0` }];
    return lock.holders.map(({ slot, ...holder }) => {
      return { ...lock, name: `${lock.name}#${slot}`, holders: [holder], holderCount: 1 };
    });
  });
  return { ...report, locks, total: locks.length + unlisted, truncated: unlisted > 0 };
}
