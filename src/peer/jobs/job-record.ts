/** The record of a job: its due times and its recent runs, as JSON (rules 15.1, 15.3). */

import type { RecordContent, StoredRecord } from '../../protocol/model/record.ts';
import { type DueTimes, noDueTimes, type Range, withRange, withTime } from './due-times.ts';
import type { JobFire } from './fire.ts';

/**
 * `ageMs` counts back from the write of the record. `time` is the fire's time, or else the wall
 * clock of the winner. `isNow` is 1 for a time that the winner may have read from its clock.
 * `token` is that of the record's lock, by which the winner knows its own run.
 */
export type RecentRun = readonly [ageMs: number, time: number, isNow: 0 | 1, token: number];

export interface JobRecord extends DueTimes {
  /** The token of the first write. A record with another origin counts its runs anew. */
  readonly origin: number;
  /** The number of the latest run, from 1. */
  readonly count: number;
  /** The latest run is the last. */
  readonly runs: readonly RecentRun[];
  /** The number of runs that were in no series at the last write of a peer with pages. */
  readonly unlisted?: number;
}

export interface NewRun {
  readonly fire: JobFire;
  readonly token: number;
  readonly wall: number;
}

export const dayMs: number = 24 * 3_600_000;

const runsMax = 32;

/** A job that runs on five days of the week shows its weekend among so many gaps. */
const gapsMax = 8;

const noRecord: JobRecord = { origin: 0, count: 0, runs: [], unlisted: 0, ...noDueTimes };

/** Old history has no due times. Otherwise, a repeated fire would depend on the voters' room. */
export function readJobRecord(stored: StoredRecord | null): JobRecord {
  if (stored === null) return noRecord;
  const parsed = JSON.parse(stored.value);
  const record: JobRecord = parsed.ranges ? parsed : { ...parsed, ranges: [] };
  const { horizon, ranges, unlisted } = record;
  const keptMs = Math.max(dayMs, stored.keepMs);
  if (stored.ageMs > 2 * keptMs) return { ...record, ...noDueTimes };
  if (horizon === 0 || unlisted === unlistedIn(record)) return record;
  // A peer without pages has dropped a series. It passes `unlisted` on unchanged (rule 15.3).
  return { ...record, ranges: withRange(ranges, [keptMs, 0, horizon, 'too-old']) };
}

/** The number of runs that are in no series. */
function unlistedIn({ count, series }: JobRecord): number {
  return series.reduce(
    (left, [first, last, step]) => left - 1 - (last - first) / (step || 1),
    count,
  );
}

/** The record for a write that comes `ms` after its last one. */
export function olderBy(record: JobRecord, ms: number): JobRecord {
  const runs = record.runs.map((run): RecentRun => [run[0] + ms, run[1], run[2], run[3]]);
  const ranges = record.ranges.map(([leftMs, ...rest]): Range => [leftMs - ms, ...rest]);
  return { ...record, runs, ranges: ranges.filter(([leftMs]) => leftMs >= 0) };
}

export function withRun(record: JobRecord, { fire, token, wall }: NewRun): JobRecord {
  const isTimed = fire.kind === 'time';
  const run: RecentRun = [0, isTimed ? fire.value : wall, !isTimed || fire.isNow ? 1 : 0, token];
  return {
    ...record,
    series: isTimed ? withTime(record.series, fire.value) : record.series,
    origin: record.origin || token,
    count: record.count + 1,
    runs: [...record.runs.slice(1 - runsMax), run],
  };
}

/** The number of the run at this index of `runs`. */
export function numberAt({ count, runs }: JobRecord, at: number): number {
  return count - runs.length + 1 + at;
}

/** A name that has run once without a time may never come again, so it is kept for less. */
export function contentOf(record: JobRecord, rememberMs: number): RecordContent {
  const isRecurring = record.count > 1 || record.series.length > 0;
  const keepMs = Math.max(rememberMs, isRecurring ? dayMs : 0);
  const value = JSON.stringify({ ...record, unlisted: unlistedIn(record) });
  return { value, keepMs, isHistory: true };
}

/** The longest of the recent times between two fires; `null` before the second fire. */
export function intervalOf({ runs }: JobRecord): number | null {
  const ages = runs.slice(-1 - gapsMax).map(([ageMs]) => ageMs);
  const gaps = ages.slice(1).map((ageMs, at) => (ages[at] ?? 0) - ageMs);
  return gaps.length === 0 ? null : Math.max(...gaps);
}
