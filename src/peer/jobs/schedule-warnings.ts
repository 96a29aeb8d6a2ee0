/** The messages about schedules. */

import type { PeerWarning } from '../api/events.ts';
import { describeMs, describeNames, describeValue, messageOf } from '../api/words.ts';
import { isoOf } from '../runtime/iso-time.ts';
import type { Attempt } from './next-step.ts';

export function failedWarning(job: string, run: Attempt, cause: unknown): PeerWarning {
  const { attempt, fire, next, retries } = run;
  const then =
    attempt > retries
      ? `No attempt is left. The next due time is ${isoOf(next)}.`
      : 'Another attempt follows, unless the next due time comes first.';
  const message =
    `Attempt ${attempt} of ${retries + 1} of job ${describeNames([job])}, due at ${isoOf(fire)}, ` +
    `has failed: ${describeFailure(cause).replace(/\.$/, '')}. ${then}`;
  return { type: 'job-failed', message, cause };
}

/** Work may throw any value. Node's error for a host with two addresses has only inner messages. */
export function describeFailure(thrown: unknown): string {
  const { errors, message, name } = Object(thrown);
  const texts = [thrown, message, errors?.[0]?.message, name];
  const text = texts.find((it) => typeof it === 'string' && it !== '');
  return text ?? `the work threw ${describeValue(thrown)}`;
}

/** Stands for the error of an attempt that has recorded no end. */
export function cutError(peer: string, hasMaxHold: boolean): Error {
  const why = `${hasMaxHold ? 'exceeded maxHold, ' : ''}crashed, closed or lost the lock`;
  return new Error(`${peer} ${why} during the run. See the log of that instance`);
}

export function missedWarning(job: string, first: number, due: number): PeerWarning {
  const message =
    `Skipped the due times of job ${describeNames([job])} from ${isoOf(first)} on, and continued ` +
    `with ${isoOf(due)}. An earlier run had not ended, or no instance could run them. If this ` +
    'repeats, make the work faster, or schedule it less often.';
  return { type: 'job-skipped', message };
}

export function delayedWarning(job: string, due: number, ms: number): PeerWarning {
  const message =
    `Started job ${describeNames([job])} ${describeMs(ms)} after its due time ${isoOf(due)}. Its ` +
    'lock was held, the mesh had no quorum, or this instance was paused. If this repeats, check ' +
    'npx lockmesh jobs and npx lockmesh doctor.';
  return { type: 'job-late', message };
}

export function blockedWarning(job: string, cause: unknown): PeerWarning {
  const message = `Job ${describeNames([job])} waits, and tries each second. ${messageOf(cause)}`;
  return { type: 'job-late', message, cause };
}
