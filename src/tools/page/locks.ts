/** Formats locks for the dashboard, with the same wording as the CLI. */

import { printable, printableName } from '../../peer/api/printable.ts';
import { truncate } from '../../peer/api/words.ts';
import type { LocksReport, MeshReport } from '../observer/report.ts';
import { explainLock } from '../report/explain-lock.ts';
import {
  formatLongestWait,
  isBlocking,
  isInUse,
  type LockRow,
  lockCells,
  waitingCalls,
} from '../report/lock-rows.ts';
import { exactMatches } from '../report/lock-search.ts';
import { describeUnanswered } from '../report/summary.ts';
import { commandFor, formatCount } from '../report/text.ts';
import type { ChosenLock, Claim, Row } from './snapshot.ts';

export const rowsMax = 13;
const claimsMax = 6;

export function describeRow(row: LockRow, { mesh }: MeshReport, { at, locks }: LocksReport): Row {
  const [name, heldBy, age, waiting] = lockCells(row, at);
  const [, holder = heldBy, kind = ''] = /^(.*) \((.*)\)$/.exec(heldBy) ?? [];
  const isStuck = isBlocking(row) && waitingCalls(row).some(({ since }) => at - since > mesh.lease);
  // A semaphore that shares its name with a lock is identified by its first permit.
  const isAmbiguous = row.permits && locks.some((lock) => lock.name === row.name && !lock.permits);
  const key = isAmbiguous ? `${row.name}#0` : row.name;
  return { key, name, holder, kind, age, waiting, isStuck };
}

export function describeQueue(row: LockRow, { at }: LocksReport): string {
  const wait = formatLongestWait(row, at);
  return `has ${formatCount(row.waiterCount, 'waiter')}. The longest wait is ${wait}.`;
}

/**
 * Returns the note below the lock table.
 *
 * @param count the total number of rows, including those that are not shown
 */
export function lockTableNote(found: LocksReport, count: number, search: string): string {
  const leadsWithMatch = count > 1 && exactMatches(found.locks, search).length > 0;
  const order = leadsWithMatch ? 'exact match first, then longest wait' : 'longest wait first';
  const unanswered = describeUnanswered(found);
  const note = (text: string): string => (unanswered ? `${text} ${unanswered}` : text);
  if (found.truncated || count > rowsMax) {
    const all = formatCount(found.truncated ? found.total : count, 'lock');
    const shown = Math.min(count, rowsMax);
    return note(`Showing ${shown} of ${all}, ${order}. Search to find the others.`);
  }
  if (count > 0) return note(`${formatCount(count, 'lock')}, ${order}.`);
  if (search !== '') return note(describeNoMatch('locks', search));
  return note(unanswered ? 'No locks found.' : 'No locks are held, and no calls are waiting.');
}

export function describeNoMatch(what: 'locks' | 'jobs', search: string): string {
  return `No ${what} found matching "${printable(truncate(search.trim(), 100))}".`;
}

export function describeChosen(row: LockRow, report: MeshReport, locks: LocksReport): ChosenLock {
  const { steps, why } = explainLock(row, report, locks);
  const command = commandFor('steal', row.lockName);
  const holders = selectClaims(row.holders.filter(isInUse));
  const waiters = selectClaims(row.waiters.map((waiter, index) => ({ ...waiter, index })));
  const claimOf = ({ peer, since }: Claim): Claim => ({ peer: printable(peer), since });
  return {
    ...describeRow(row, report, locks),
    why,
    holders: holders.map((holder) => ({ ...claimOf(holder), token: holder.token })),
    waiters: waiters.map((waiter) => ({ ...claimOf(waiter), index: waiter.index })),
    unlisted: Math.max(0, row.holderCount - claimsMax) + Math.max(0, row.waiterCount - claimsMax),
    steps: steps.map((step) => step.replace(` ${command}`, '')),
    command: steps.at(-1)?.endsWith(command) ? command : null,
  };
}

/** Selects the claims to show, in order. The first claim of each peer takes precedence. */
function selectClaims<Listed extends Claim>(claims: readonly Listed[]): Listed[] {
  const firsts = claims.filter((claim) => claim === claims.find(({ peer }) => peer === claim.peer));
  const selected = [...new Set([...firsts, ...claims])].slice(0, claimsMax);
  return claims.filter((claim) => selected.includes(claim));
}

/**
 * Describes a selected lock that is missing from the report.
 *
 * @param locks a report that would list the lock if any responding voter had it
 */
export function describeAbsent(key: string, locks: LocksReport): ChosenLock {
  const unanswered = describeUnanswered(locks);
  const why = unanswered ? `This lock may be free. ${unanswered}` : 'This lock is free.';
  const name = printableName(key);
  return {
    key,
    name,
    why,
    holders: [],
    waiters: [],
    unlisted: 0,
    isStuck: false,
    steps: [],
    command: null,
  };
}
