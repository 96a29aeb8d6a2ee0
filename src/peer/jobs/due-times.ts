/**
 * The due times for which a job has run (rule 15.3). Times with equal steps form one series, so a
 * regular job needs a few bytes for any number of fires.
 */

import { aheadMsMax } from './fire.ts';

/** A single time has the step 0. */
export type Series = readonly [first: number, last: number, step: number];

export interface DueTimes {
  readonly series: readonly Series[];
  /** Times up to here may have been dropped for lack of room; 0 if none was. */
  readonly horizon: number;
}

export const noDueTimes: DueTimes = { series: [], horizon: 0 };

const seriesMax = 64;

export function hasTime({ series }: DueTimes, time: number): boolean {
  return series.some(([first, last, step]) => {
    return time === first || (time > first && time <= last && (time - first) % step === 0);
  });
}

export function isTooOld({ horizon }: DueTimes, time: number, wall: number): boolean {
  return time <= horizonAt(horizon, wall);
}

export function withTime({ series, horizon }: DueTimes, time: number, wall: number): DueTimes {
  const all = joined(series, time);
  if (all.length <= seriesMax) return { series: all, horizon };
  const past = all.filter(([first]) => first <= wall).sort((one, other) => one[1] - other[1]);
  const [oldest] = past;
  // Times in the future may take half of the room, and never move the horizon.
  if (oldest === undefined || past.length <= seriesMax / 2) {
    const future = all.find(([first]) => first > wall);
    return { series: all.filter((each) => each !== future), horizon };
  }
  const moved = Math.max(horizonAt(horizon, wall), Math.min(oldest[1], wall));
  return { series: all.filter((each) => each !== oldest), horizon: moved };
}

/** A horizon from clocks that were far ahead must not stop the job once they are corrected. */
function horizonAt(horizon: number, wall: number): number {
  return horizon > wall + aheadMsMax ? 0 : horizon;
}

/** Extends a series, makes a series of three single times, or adds a single time. */
function joined(series: readonly Series[], time: number): readonly Series[] {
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
