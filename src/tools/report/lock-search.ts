/**
 * Searches locks by name, for the CLI and the dashboard. A search ignores case and surrounding
 * spaces, and the lock with exactly the given name is always listed first.
 */

import { nameBytesMax } from '../../protocol/model/resources.ts';
import type { MeshView } from '../observer/observer.ts';
import type { LockReport, LocksReport } from '../observer/report.ts';

/** Finds the locks whose names contain `text`. The limit never leaves out an exact match. */
export async function searchLocks(
  view: MeshView,
  text: string,
  limit: number,
): Promise<LocksReport> {
  const found = await view.locks({ search: text.trim(), limit, semaphores: true });
  const listed = new Set(found.locks.map(({ name }) => name));
  const missing = found.truncated ? namesMeantBy(text).filter((name) => !listed.has(name)) : [];
  const reports = await Promise.all(missing.map((name) => view.locks({ name, semaphores: true })));
  const added = reports.flatMap(({ locks }) => locks).filter(({ name }) => !listed.has(name));
  const locks = [...new Set([...exactMatches(found.locks, text), ...added, ...found.locks])];
  const total = Math.max(found.total, locks.length);
  return { ...found, locks, total, truncated: total > locks.length };
}

/** Returns the locks named `text`, best match first. */
export function exactMatches<T extends LockReport>(locks: readonly T[], text: string): T[] {
  return namesMeantBy(text).flatMap((name) => locks.filter((lock) => lock.name === name));
}

/** Spaces around a pasted name are usually an accident, but a name may also contain them. */
function namesMeantBy(text: string): string[] {
  const names = [...new Set([text, text.trim()])];
  return names.filter((name) => name !== '' && Buffer.byteLength(name) <= nameBytesMax);
}
