/** The record of a job: its due times and its recent runs, as JSON (rules 15.1, 15.3). */

import type { RecordContent, StoredRecord } from '../../protocol/model/record.ts';
import { type DueTimes, noDueTimes, withTime } from './due-times.ts';
import type { JobFire } from './fire.ts';

/**
 * `ageMs` counts back from the write of the record. `time` is the fire's time, or else the wall
 * clock of the winner. `isNow` is 1 for a time that the winner may have read from its clock.
 */
export type RecentRun = readonly [ageMs: number, time: number, isNow: 0 | 1];

export interface JobRecord extends DueTimes {
  /** The token of the first write. A record with another origin counts its runs anew. */
  readonly origin: number;
  /** The token under which the latest run was recorded. */
  readonly latest: number;
  /** The number of the latest run, from 1. */
  readonly count: number;
  /** The latest run is the last. */
  readonly runs: readonly RecentRun[];
}

export interface NewRun {
  readonly fire: JobFire;
  readonly token: number;
  readonly wall: number;
}

const dayMs = 24 * 3_600_000;

const runsMax = 32;

/** A job that runs on five days of the week shows its weekend among so many gaps. */
const gapsMax = 8;

const noRecord: JobRecord = { ...noDueTimes, origin: 0, latest: 0, count: 0, runs: [] };

/** Old history has no due times. Otherwise, a repeated fire would depend on the voters' room. */
export function readJobRecord(stored: StoredRecord | null): JobRecord {
  if (stored === null) return noRecord;
  const record: JobRecord = JSON.parse(stored.value);
  return stored.ageMs > 2 * Math.max(dayMs, stored.keepMs) ? { ...record, ...noDueTimes } : record;
}

/** @param ageMs the age of `record` */
export function withRun(record: JobRecord, ageMs: number, run: NewRun): JobRecord {
  const { fire, token, wall } = run;
  const isTimed = fire.kind === 'time';
  const earlier = record.runs.slice(1 - runsMax);
  const runs = earlier.map(([age, ...rest]): RecentRun => [age + ageMs, ...rest]);
  return {
    ...record,
    ...(isTimed && withTime(record, fire.value, wall)),
    origin: record.origin || token,
    latest: token,
    count: record.count + 1,
    runs: [...runs, [0, isTimed ? fire.value : wall, isTimed && fire.isNow ? 1 : 0]],
  };
}

/** A name that has run once without a time may never come again, so it is kept for less. */
export function contentOf(record: JobRecord, rememberMs: number): RecordContent {
  const isRecurring = record.count > 1 || record.series.length > 0;
  const keepMs = Math.max(rememberMs, isRecurring ? dayMs : 0);
  return { value: JSON.stringify(record), keepMs, isHistory: true };
}

/** The longest of the recent times between two fires; `null` before the second fire. */
export function intervalOf({ runs }: JobRecord): number | null {
  const ages = runs.slice(-1 - gapsMax).map(([ageMs]) => ageMs);
  const gaps = ages.slice(1).map((ageMs, at) => (ages[at] ?? 0) - ageMs);
  return gaps.length === 0 ? null : Math.max(...gaps);
}
