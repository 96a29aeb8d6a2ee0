/** Turns a report of locks into the rows of a list. */

import type { HolderReport, LockReport, LocksReport } from '../observer/report.ts';
import { printable, printableName } from '../peer/api/printable.ts';
import { purposeOf } from './own-locks.ts';
import { formatCount, formatDuration, formatList } from './text.ts';

/** One lock, or all held permits of a semaphore under the name of the semaphore. */
export interface LockRow extends LockReport {
  /** The name for a command. For a semaphore, the name of its first listed permit. */
  readonly lockName: string;
}

/** Keeps the order of the report, except that blocking locks come before elections. */
export function lockRows({ locks }: LocksReport): LockRow[] {
  const rows: LockRow[] = [];
  const placeOfSemaphore = new Map<string, number>();
  for (const lock of locks) {
    if (lock.holders[0]?.kind !== 'permit') {
      rows.push({ ...lock, lockName: lock.name });
      continue;
    }
    const name = lock.name.replace(/#\d+$/, '');
    const place = placeOfSemaphore.get(name) ?? rows.length;
    placeOfSemaphore.set(name, place);
    // A caller waits for every permit, so the first queue lists all waiters.
    const row = rows[place] ?? { ...lock, name, lockName: lock.name, holders: [] };
    const holders = [...row.holders, ...lock.holders].sort((one, other) => one.since - other.since);
    rows[place] = { ...row, holders, holderCount: holders.length };
  }
  return rows.sort((one, other) => Number(isBlocking(other)) - Number(isBlocking(one)));
}

/** Whether calls wait. The candidates of an election do not count, because they always wait. */
export function isBlocking({ holders, waiterCount }: LockReport): boolean {
  return waiterCount > 0 && holders[0]?.kind !== 'leader';
}

export function isInUse({ kind }: HolderReport): boolean {
  return kind !== 'cached' && kind !== 'remembered';
}

/** Whether a caller uses the lock or waits for it. */
export function isActive({ holders, waiterCount }: LockReport): boolean {
  return waiterCount > 0 || holders.some(isInUse);
}

/** The columns LOCK, HELD BY, FOR and WAITING. */
export function lockCells(lock: LockReport, at: number): [string, string, string, string] {
  const [holder] = lock.holders;
  const [waiter] = lock.waiters;
  const wait = isBlocking(lock)
    ? `${lock.waiterCount}, up to ${formatDuration(at - (waiter?.since ?? at))}`
    : formatCount(lock.waiterCount, 'candidate');
  return [
    printableName(lock.name),
    holder ? nameHolders(lock) + noteOn(holder, lock) : 'no holder',
    holder ? formatDuration(at - holder.since) : '',
    waiter ? wait : '',
  ];
}

export function holderIds({ holders }: LockReport): string[] {
  return [...new Set(holders.map(({ peer }) => peer))].sort();
}

/** `a`, `a and b`, or `5 peers`. */
export function nameHolders(lock: LockReport): string {
  const ids = holderIds(lock);
  return ids.length > 3 ? formatCount(ids.length, 'peer') : printable(formatList(ids));
}

function noteOn({ kind, mode, permits }: HolderReport, lock: LockReport): string {
  const count = lock.holderCount;
  if (kind === 'permit') return ` (${count} of ${formatCount(permits ?? count, 'permit')})`;
  if (kind === 'unknown') return ' (unconfirmed)';
  if (kind !== 'held') return ` (${kind})`;
  const purpose = purposeOf(lock.name);
  if (purpose !== undefined) return ` (${purpose.note})`;
  return mode === 'shared' ? ' (shared)' : '';
}
