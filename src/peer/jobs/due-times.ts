/**
 * The due times for which a job has run (rule 15.3). Times with equal steps form one series, so a
 * regular job needs a few bytes for any number of fires. Each call reads the job's record, so that
 * has only the latest series. The others move to pages, which are records that expire.
 *
 *     the job's record ──its older series───▶ a page ──over a day later──▶ forgotten
 *                                               └──no room──▶ only their range is known
 */

import type { RecordContent } from '../../protocol/model/record.ts';
import { OverloadedError } from '../api/errors.ts';
import { aheadMsMax } from './fire.ts';

/** A single time has the step 0. */
export type Series = readonly [first: number, last: number, step: number];

/** Why times are in no page: there was no room, or a peer without pages has dropped them. */
export type Loss = 'no-room' | 'too-old';

/** Times that have left the job's record. `leftMs` counts from the write of that record. */
export type Range = readonly [leftMs: number, first: number, last: number, page: number | Loss];

export interface DueTimes {
  readonly series: readonly Series[];
  readonly ranges: readonly Range[];
  /** Past times up to here may have left `series`. A peer without pages skips them all. */
  readonly horizon: number;
}

/** The pages of one job, for a call that holds the lock of the job's record. */
export interface Pages {
  readonly wall: number;
  readonly keepMs: number;
  /** Reads a page, or writes it. @returns its text; an empty text if it has expired */
  ask(page: number, content?: RecordContent): Promise<string>;
}

export const noDueTimes: DueTimes = { series: [], ranges: [], horizon: 0 };

/** So many past series stay, and so many in the future. Peers without pages guarantee both. */
const stayingMax = 32;

/** Full voters still take a record of this size (rule 14.9). */
const seriesMax = 2 * stayingMax;

export const pagesMax = 16;

/** A page of this size takes no more times. */
export const pageBytesMax = 48_000;

/** In units of `keepMs`: the life of a page, and what must be left for new times. Clocks drift. */
const pageLife = { whole: 1.3, leftMin: 1.1 };

export async function findInPages(
  times: DueTimes,
  time: number,
  pages: Pages,
): Promise<'done' | 'new' | Loss> {
  let loss: Loss | undefined;
  for (const [, first, last, page] of times.ranges) {
    if (time < first || time > last) continue;
    if (typeof page === 'number') {
      if (hasTime(unpacked(await pages.ask(page)), time)) return 'done';
    } else if (time <= horizonAt(last, pages.wall)) loss = page;
  }
  return loss ?? 'new';
}

/** Whether this time is in a series, or may be in a page. */
export function mayHave({ ranges, series }: DueTimes, time: number): boolean {
  return hasTime(series, time) || ranges.some(([, first, last]) => time >= first && time <= last);
}

/** Extends a series, makes a series of three single times, or adds a single time. */
export function withTime(series: readonly Series[], time: number): readonly Series[] {
  const at = series.findIndex(([, last, step]) => step > 0 && last + step === time);
  const extended = series[at];
  if (extended !== undefined) return series.with(at, [extended[0], time, extended[2]]);
  const singles = series.flatMap(([first, , step]) => (step === 0 && first < time ? first : []));
  const middle = singles.findLast((each) => singles.includes(2 * each - time));
  if (middle === undefined) return [...series, [time, time, 0]];
  const first = 2 * middle - time;
  const others = series.filter(([one, , step]) => step > 0 || (one !== first && one !== middle));
  return [...others, [first, time, time - middle]];
}

/**
 * Makes room for `time`, by moving older series to a page. They have run, so a crash before the
 * next write does no harm.
 *
 * @returns `null` if the mesh cannot keep `time`
 */
export async function withRoom(
  times: DueTimes,
  time: number,
  pages: Pages,
): Promise<DueTimes | null> {
  if (times.series.length < seriesMax) return times;
  const { wall } = pages;
  const past = times.series.filter(([first]) => first <= wall);
  const oldest = past.sort((one, other) => one[1] - other[1]).slice(0, -stayingMax);
  const future = times.series.filter(([first]) => first > wall).slice(0, -stayingMax);
  if (oldest.length + future.length === 0) return times;
  const [leftMs, page] = await store([...oldest, ...future], times.ranges, pages);
  // A lost range in the future would stop the job. So such times stay, and no more of them come.
  if (page === 'no-room' && future.length > 0 && time > wall) return null;
  const moved = page === 'no-room' ? oldest : [...oldest, ...future];
  if (moved.length === 0) return times;
  const horizon = Math.max(horizonAt(times.horizon, wall), Math.min(oldest.at(-1)?.[1] ?? 0, wall));
  const ends = moved.flatMap((each) => each.slice(0, 2));
  const last = Math.min(Math.max(...ends), page === 'no-room' ? wall : Infinity);
  const ranges = withRange(times.ranges, [leftMs, Math.min(...ends), last, page]);
  return { series: times.series.filter((each) => !moved.includes(each)), ranges, horizon };
}

/** Each page, and each kind of loss, has one range. */
export function withRange(ranges: readonly Range[], range: Range): readonly Range[] {
  const [leftMs, first, last, page] = range;
  const old = ranges.find((each) => each[3] === page) ?? range;
  return [
    ...ranges.filter((each) => each !== old),
    [Math.max(old[0], leftMs), Math.min(old[1], first), Math.max(old[2], last), page],
  ];
}

/** Appends to the latest page, or overwrites a page that no range names. */
async function store(
  moved: readonly Series[],
  ranges: readonly Range[],
  { ask, keepMs }: Pages,
): Promise<[leftMs: number, page: number | Loss]> {
  try {
    let [leftMs, , , page] = ranges.findLast(isPaged) ?? [0, 0, 0, 0];
    let text = leftMs >= pageLife.leftMin * keepMs ? await ask(page) : '';
    if (text === '' || text.length >= pageBytesMax) {
      leftMs = Math.ceil(pageLife.whole * keepMs);
      page = 0;
      text = '';
      while (ranges.some((each) => each[3] === page)) page += 1;
      if (page === pagesMax) return [leftMs, 'no-room'];
      // Each write must build on all earlier writes, so a writer reads first (rule 14.1).
      await ask(page);
    }
    const value = text === '' ? packed(moved) : `${text},${packed(moved)}`;
    await ask(page, { value, keepMs: leftMs, isHistory: false });
    return [leftMs, page];
  } catch (error) {
    // Full voters must not stop a job that they know (rule 14.9).
    if (error instanceof OverloadedError) return [Math.ceil(pageLife.whole * keepMs), 'no-room'];
    throw error;
  }
}

function isPaged(range: Range): range is readonly [number, number, number, number] {
  return typeof range[3] === 'number';
}

export function hasTime(series: readonly Series[], time: number): boolean {
  return series.some(([first, last, step]) => {
    return time === first || (time > first && time <= last && (time - first) % step === 0);
  });
}

/** A horizon from clocks that were far ahead must not stop the job once they are corrected. */
function horizonAt(horizon: number, wall: number): number {
  return horizon > wall + aheadMsMax ? 0 : horizon;
}

/** A series in a page. `gap` counts from the start of the series before it, to save digits. */
type Packed = number | [gap: number, steps: number, step: number];

function packed(series: readonly Series[]): string {
  const all = series.map(([first, last, step], at): Packed => {
    const gap = first - (series[at - 1]?.[0] ?? 0);
    return step === 0 ? gap : [gap, (last - first) / step, step];
  });
  return JSON.stringify(all);
}

function unpacked(text: string): Series[] {
  const lists: Packed[][] = JSON.parse(`[${text}]`);
  const series: Series[] = [];
  for (const list of lists) {
    let first = 0;
    for (const each of list) {
      const [gap, steps, step] = typeof each === 'number' ? [each, 0, 0] : each;
      first += gap;
      series.push([first, first + steps * step, step]);
    }
  }
  return series;
}
