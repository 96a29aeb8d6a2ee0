/** Identifies an occurrence by the `per` option and a call's argument (rule 15.2). */

import type { DateLike } from '../../api/singleton.ts';
import { describeValue } from '../../api/words.ts';
import { isRecord } from '../../codec/shapes.ts';
import type { Timetable } from '../timetables/timetable.ts';

export type Occurrence = { readonly kind: 'text'; readonly value: string | number } | Period;

/** A due time, or an exact date. All times from `from` to just before `until` belong to it. */
export interface Period {
  readonly kind: 'time';
  readonly value: number;
  readonly from: number;
  readonly until: number;
  /** The time that the caller passed, or else the time of the call. */
  readonly time: number;
}

export type Timing = { readonly per: unknown; readonly timezone: unknown };

/** Cron schedulers aim at whole seconds, and may be early. No period ends near such a call. */
export const earlyMs = 500;

/** Limit beyond which a time is far in the future. It equals the default `maxClockAhead`. */
export const aheadMsMax = 3_600_000;

/** Smallest number that is a timestamp (in 1973). A smaller one is a counter, or is in seconds. */
const timeMin = 1e11;

/** Timestamp of the latest valid `Date`. */
const timeMax = 8.64e15;

/**
 * @param timetable `null` with `per: 'id'`
 * @throws `TypeError` if `fire` is invalid
 */
export function occurrenceOf(fire: unknown, timetable: Timetable | null, now: number): Occurrence {
  const value = identifierOf(fire) ?? (timetable && now);
  if (value === null)
    throw new TypeError(
      "Cannot run: with per: 'id', each call must pass a string or a date. For a job that runs " +
        'by the clock, set "per" to its cron expression or interval',
    );
  if (typeof value === 'string' || !Number.isInteger(value) || value < timeMin || value > timeMax)
    return { kind: 'text', value };
  if (timetable === null) return exactly(value);
  const { due, next } = timetable(value + earlyMs);
  return { kind: 'time', value: due, from: due - earlyMs, until: next - earlyMs, time: value };
}

export function exactly(time: number): Period {
  return { kind: 'time', value: time, from: time, until: time + 1, time };
}

/** @returns `null` for no argument, and for those that cron and croner pass */
function identifierOf(fire: unknown): number | string | null {
  if (fire === undefined || typeof fire === 'function') return null;
  if (isRecord(fire) && 'currentRun' in fire) return null;
  const at = isRecord(fire) && 'date' in fire ? fire.date : fire;
  const value = isDateLike(at) ? at.getTime() : at;
  if (typeof value === 'string' || (typeof value === 'number' && Number.isFinite(value)))
    return value;
  if (isDateLike(at))
    throw new TypeError(
      'Cannot run: the "fire" argument must be a valid date, received Invalid Date',
    );
  throw new TypeError(
    `Cannot run: invalid "fire" argument (received ${describeValue(fire)}). Pass a Date, ` +
      'a timestamp in milliseconds, a string, or an object with a date property',
  );
}

function isDateLike(value: unknown): value is DateLike {
  return isRecord(value) && typeof value.getTime === 'function';
}
