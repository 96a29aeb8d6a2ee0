/** Parses the argument that identifies an occurrence: a due time, a string or none (rule 15.2). */

import type { DateLike, Fire, UntimedFire } from '../../api/singleton.ts';
import { describeValue } from '../../api/words.ts';
import { isRecord } from '../../codec/shapes.ts';

export type Occurrence =
  | { readonly kind: 'untimed' }
  | { readonly kind: 'text'; readonly value: string | number }
  /** `isNow`: whether the time may be a local clock reading, which differs between instances. */
  | { readonly kind: 'time'; readonly value: number; readonly isNow: boolean };

/** Maximum difference between a caller's `new Date()` and the wall clock, allowing for GC. */
export const clockReadingToleranceMs = 25;

/** Limit beyond which a time is far in the future. It equals the default `maxClockAhead`. */
export const aheadMsMax = 3_600_000;

/** Smallest number that is a timestamp (in 1973). A smaller one is a counter, or is in seconds. */
const timeMin = 1e11;

/** Timestamp of the latest valid `Date`. */
const timeMax = 8.64e15;

/** @throws `TypeError` if `fire` is invalid */
export function occurrenceOf(fire: Fire | undefined, wall: number): Occurrence {
  if (fire === undefined || isUntimed(fire)) return { kind: 'untimed' };
  const at: unknown = isRecord(fire) && 'date' in fire ? fire.date : fire;
  if (typeof at === 'string') return { kind: 'text', value: at };
  const value = isDateLike(at) ? at.getTime() : at;
  if (typeof value !== 'number' || !Number.isFinite(value)) {
    if (isDateLike(at))
      throw new TypeError(
        'Cannot run: the "fire" argument must be a valid date, received Invalid Date',
      );
    throw new TypeError(
      `Cannot run: invalid "fire" argument (received ${describeValue(fire)}). Pass a Date, ` +
        'a timestamp in milliseconds, a string, or an object with a date property',
    );
  }
  if (!Number.isInteger(value) || value < timeMin || value > timeMax)
    return { kind: 'text', value };
  return {
    kind: 'time',
    value,
    isNow: !isRound(value) && Math.abs(wall - value) <= clockReadingToleranceMs,
  };
}

/** Returns whether the time looks computed, like a cron due time, rather than read from a clock. */
export function isRound(time: number): boolean {
  return time % 50 === 0;
}

function isUntimed(fire: Fire): fire is UntimedFire {
  return typeof fire === 'function' || (isRecord(fire) && 'currentRun' in fire);
}

function isDateLike(value: unknown): value is DateLike {
  return isRecord(value) && typeof value.getTime === 'function';
}
