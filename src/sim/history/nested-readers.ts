/** Finds the readers that may share a token, because they are nested in a downgraded lock. */

import { type HistoryOperation, holdOf, isGranted, namesOf, returnOf } from './operation.ts';

interface Hold {
  readonly grant: HistoryOperation;
  isDowngraded: boolean;
  /** The latest time at which the hold can have ended. */
  until: number;
}

/**
 * Returns each shared grant that has the client, name and token of a downgraded lock, and was
 * requested before that lock ended. Such a reader can outlive the lock, and have its own readers.
 */
export function nestedReadersIn(history: readonly HistoryOperation[]): Set<HistoryOperation> {
  const readers = new Set<HistoryOperation>();
  if (!history.some(({ op }) => op === 'downgrade')) return readers;
  const sharedUntil = new Map<string, number>();
  const untilOf = (key: string): number => sharedUntil.get(key) ?? -Infinity;
  for (const { grant, isDowngraded, until } of holdsIn(history)) {
    const names = namesOf(grant);
    const keys = names.map(({ name }) => JSON.stringify([grant.client, name, grant.token]));
    if (!isDowngraded) {
      const isReader = names.every(({ mode }) => mode === 'shared');
      if (!isReader || keys.some((key) => untilOf(key) < grant.call)) continue;
      readers.add(grant);
    }
    for (const key of keys) sharedUntil.set(key, Math.max(untilOf(key), until));
  }
  return readers;
}

/** Returns the holds in the order of their requests. */
function holdsIn(history: readonly HistoryOperation[]): readonly Hold[] {
  const holds: Hold[] = [];
  const latest = new Map<string, Hold>();
  for (const operation of history.toSorted((one, other) => one.call - other.call)) {
    const id = holdOf(operation);
    if (isGranted(operation)) {
      const granted = { grant: operation, isDowngraded: false, until: Infinity };
      holds.push(granted);
      latest.set(id, granted);
    }
    const hold = latest.get(id);
    if (hold === undefined) continue;
    if (operation.op === 'downgrade' && operation.result !== 'gone') hold.isDowngraded = true;
    if (operation.op === 'release' || operation.op === 'lost') {
      hold.until = Math.min(hold.until, returnOf(operation));
    }
  }
  return holds;
}
