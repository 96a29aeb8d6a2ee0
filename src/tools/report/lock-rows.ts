/** Turns a report of locks into the rows of a list. */

import { printable, printableName } from '../../peer/api/printable.ts';
import { describeList } from '../../peer/api/words.ts';
import type { HolderReport, LockReport, LocksReport } from '../observer/report.ts';
import { purposeOf } from './own-locks.ts';
import { joinPermits } from './permits.ts';
import { formatCount, formatDuration } from './text.ts';

/** One lock, or a whole semaphore. */
export interface LockRow extends LockReport {
  /** The name for a command. For a semaphore, the name of its oldest permit. */
  readonly lockName: string;
}

/** Keeps the order of the report, except that blocking locks come before elections. */
export function lockRows({ locks }: LocksReport): LockRow[] {
  const rows = joinPermits(locks).map((lock) => {
    const { name, holders, permits } = lock;
    return { ...lock, lockName: permits ? `${name}#${holders[0]?.slot ?? 0}` : name };
  });
  return rows.sort((one, other) => Number(isBlocking(other)) - Number(isBlocking(one)));
}

/** For example `2 of 5 permits`. */
export function countPermits({ holderCount, permits = [] }: LockReport): string {
  const all = formatCount(permits.at(-1) ?? holderCount, 'permit');
  return `${holderCount.toLocaleString('en-US')} of ${all}`;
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

/** The first waiter need not be the oldest: it may steal, or have passed a follower (rule 8.5). */
export function formatLongestWait({ waiters }: LockReport, at: number): string {
  return formatDuration(at - Math.min(at, ...waiters.map(({ since }) => since)));
}

/** The columns LOCK, HELD BY, FOR and WAITING. */
export function lockCells(lock: LockReport, at: number): [string, string, string, string] {
  const [holder] = lock.holders;
  const [waiter] = lock.waiters;
  const wait = isBlocking(lock)
    ? `${lock.waiterCount}, up to ${formatLongestWait(lock, at)}`
    : formatCount(lock.waiterCount, 'candidate');
  return [
    printableName(lock.name),
    (holder ? nameHolders(lock) : 'no holder') + noteOn(lock),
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
  return ids.length > 3 ? formatCount(ids.length, 'peer') : printable(describeList(ids));
}

function noteOn(lock: LockReport): string {
  if (lock.permits) return ` (${countPermits(lock)})`;
  const [holder] = lock.holders;
  if (holder === undefined) return '';
  const { kind, mode } = holder;
  if (kind === 'unknown') return ' (unconfirmed)';
  if (kind !== 'held') return ` (${kind})`;
  const purpose = purposeOf(lock.name);
  if (purpose !== undefined) return ` (${purpose.note})`;
  return mode === 'shared' ? ' (shared)' : '';
}
