/** The messages about jobs, results and records. */

import { OverloadedError } from '../api/errors.ts';
import type { PeerWarning } from '../api/events.ts';
import { describeNames, describeValue, messageOf, truncate } from '../api/words.ts';
import { dateOf, isoOf } from '../runtime/iso-time.ts';
import { pageBytesMax, pagesMax } from './due-times.ts';
import type { JobFire } from './fire.ts';

export type Skip = 'overlap' | 'too-old' | 'late';

const skippedBecause: Readonly<Record<Skip, string>> = {
  overlap:
    'an earlier run has not ended. If this repeats, make the work faster or schedule it less ' +
    'often. lockmesh jobs shows that run.',
  'too-old':
    'it is older than the fires that an instance with an older lockmesh has kept, so it may have ' +
    'run already. Upgrade all instances. To run it anyway, pass a text.',
  late:
    'the call had to wait, and an instance with an older lockmesh may have run the fire ' +
    'meanwhile. Upgrade all instances.',
};

export function skippedWarning(job: string, fire: JobFire, reason: Skip): PeerWarning {
  const message = `Skipped ${describeFire(job, fire)}: ${skippedBecause[reason]}`;
  return { type: 'job-skipped', message, ...fieldsOf(job, fire) };
}

export function lateWarning(job: string, fire: JobFire, ms: number): PeerWarning {
  const message =
    `Started ${describeFire(job, fire)} ${ms} ms after its call. If this repeats, the job falls ` +
    'behind. Check the load of the instances and the network, or schedule the job less often.';
  return { type: 'job-late', message, ...fieldsOf(job, fire) };
}

export function noRoomError(job: string, fire: JobFire): OverloadedError {
  const message =
    `Cannot run ${describeFire(job, fire)}: it could run twice, because the mesh had no room ` +
    `for the due times around it. A job keeps ${(pagesMax * pageBytesMax) / 1_000} kB of them, ` +
    'within limits.recordsMax and limits.recordBytesMax. Raise these if the voters are full, or ' +
    'spread the fires over several jobs. To run this fire anyway, pass a text';
  return new OverloadedError(message, { names: [job], by: 'voters' });
}

export function futureWarning(job: string, fire: JobFire): PeerWarning {
  const message =
    `This instance was called for ${describeFire(job, fire)}, which is over an hour in the ` +
    'future. A later call with this time may be skipped. Pass the time at which the fire was ' +
    'due, in milliseconds since 1970.';
  return { type: 'job-time', message, ...fieldsOf(job, fire) };
}

export function ownClockWarning(job: string): PeerWarning {
  const message =
    `The instances call job ${describeNames([job])} with different times, as new Date() gives, ` +
    'or only some pass a time. This peer skips one call for each recent run of another instance. ' +
    'On all instances, pass the time at which the fire was due, a text for each fire, or nothing.';
  return { type: 'job-time', message, job };
}

export function unsharedWarning(name: string, cause: unknown): PeerWarning {
  const message =
    `Cannot share the result of ${describeNames([name])}: ${messageOf(cause)}. Only the callers ` +
    'on this instance get it, and later callers get an earlier result or run the work again.';
  return { type: 'run-once', message, cause };
}

export function hiddenWarning(name: string, path: string): PeerWarning {
  const cause = new Error(`${truncate(path, 200)} is not enumerable, or its key is a symbol`);
  const message =
    `Cannot share all of the result of ${describeNames([name])}: ${cause.message}. Only the ` +
    'callers that have waited on this instance get that field. Return plain data.';
  return { type: 'run-once', message, cause };
}

export function resultRoomWarning(load: number): PeerWarning {
  const message =
    `The results of runOnce take ${Math.floor(100 * load)} % of their room on this peer: ` +
    'at most half of limits.recordsMax and limits.recordBytesMax. At 100 %, calls with new names ' +
    'fail, or repeat their work. Use fewer names or a shorter keep, or raise these limits.';
  return { type: 'run-once', message };
}

export function recordsWarning(missing: readonly string[]): PeerWarning {
  const message =
    `This voter could not copy the records of jobs from ${missing.join(', ')} for one lease, and ` +
    'continues with those of the other peers. A recent fire or runOnce may run again. Restart a ' +
    'voter only while all other voters are ready.';
  return { type: 'records', message };
}

export function forgottenWarning(voters: readonly string[]): PeerWarning {
  const message =
    `The mesh may have lost records of jobs in the restart of ${voters.join(', ')}. A recent ` +
    'fire or runOnce may run again. Use three or more voters, and restart one at a time.';
  return { type: 'records', message };
}

function fieldsOf(job: string, fire: JobFire): Pick<PeerWarning, 'due' | 'job'> {
  return fire.kind === 'time' ? { job, due: dateOf(fire.value) } : { job };
}

function describeFire(job: string, fire: JobFire): string {
  const of = `of job ${describeNames([job])}`;
  if (fire.kind === 'untimed') return `a fire ${of}`;
  const isTime = fire.kind === 'time';
  return `the fire ${isTime ? isoOf(fire.value) : describeValue(fire.value)} ${of}`;
}
