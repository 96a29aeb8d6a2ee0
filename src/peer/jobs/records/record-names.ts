/** Builds the names of job records and locks. A prefix separates them from application names. */

import { createHash } from 'node:crypto';
import { nameBytesMax } from '../../../protocol/model/resources.ts';

/**
 * - `job`: a job's recent runs, and the lock under which a call reads them.
 * - `fire`: the same, for one occurrence with a string ID.
 * - `last`: a job's last run (rule 15.7).
 * - `next`: the due time of a schedule that has never run (rule 15.29), and the lock of a new
 *   schedule's startup check (rule 15.34).
 * - `run`: the lock of a run whose lock name is ambiguous (rule 15.2).
 * - `running`: the job-wide lock of a job with `overlap: false`.
 * - `once`: the result and the lock of `runOnce`.
 */
export type RecordKind = 'job' | 'fire' | 'last' | 'next' | 'run' | 'running' | 'once';

/**
 * Length of a truncated name, in UTF-16 units. Even at 3 bytes per unit, it leaves room for the
 * prefix and the hash.
 */
const shortenedMax = 300;

export function prefixOf(kind: RecordKind | 'times'): string {
  return `lockmesh:${kind}:`;
}

/**
 * Returns the prefixed name. A name that would be too long is truncated and ends with a hash. The
 * kind `times` is a page of due times (rule 15.3).
 */
export function recordName(kind: RecordKind | 'times', name: string): string {
  const whole = `${prefixOf(kind)}${name}`;
  if (Buffer.byteLength(whole) <= nameBytesMax) return whole;
  const hash = createHash('sha256').update(name).digest('base64url');
  return `${prefixOf(kind)}${name.slice(0, shortenedMax).toWellFormed()}#${hash}`;
}

/** Returns the name under which a job is listed. Very long names are shortened, as in records. */
export function listedName(name: string): string {
  return recordName('last', name).slice(prefixOf('last').length);
}
