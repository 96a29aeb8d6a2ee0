/** The names of the records and locks of jobs. Their prefix keeps them from an application's. */

import { createHash } from 'node:crypto';
import { nameBytesMax } from '../../protocol/model/resources.ts';

/**
 * - `job`: the recent runs of a job, and the lock under which a call reads them.
 * - `fire`: the same for one fire that is a text.
 * - `last`: the last run of a job, for people.
 * - `run`: the lock that one peer holds while it runs fires without a time, or one text (15.2).
 *   Also the lock of one run with `maxHold`.
 * - `running`: the lock of the only run of a job with `overlap: false`.
 * - `once`: the result and the lock of `runOnce`.
 */
export type RecordKind = 'job' | 'fire' | 'last' | 'run' | 'running' | 'once';

/** A UTF-16 unit takes at most 3 bytes, so this many leave room for the prefix and the hash. */
const shortenedMax = 300;

export function prefixOf(kind: RecordKind | 'times'): string {
  return `lockmesh:${kind}:`;
}

/** A name that would be too long ends with a hash. `times` is a page of due times (15.3). */
export function recordName(kind: RecordKind | 'times', name: string): string {
  const whole = `${prefixOf(kind)}${name}`;
  if (Buffer.byteLength(whole) <= nameBytesMax) return whole;
  const hash = createHash('sha256').update(name).digest('base64url');
  return `${prefixOf(kind)}${name.slice(0, shortenedMax).toWellFormed()}#${hash}`;
}
