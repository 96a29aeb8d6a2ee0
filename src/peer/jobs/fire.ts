/** Tells what a scheduler has passed to a job: a time, a text, or nothing (rule 15.2). */

import type { DateLike, Fire, UntimedFire } from '../api/singleton.ts';
import { describeValue } from '../api/words.ts';
import { isRecord } from '../options/checks.ts';

export type JobFire =
  | { readonly kind: 'untimed' }
  | { readonly kind: 'text'; readonly value: string | number }
  /** `isNow`: the caller may have read its own clock, so other instances pass other times. */
  | { readonly kind: 'time'; readonly value: number; readonly isNow: boolean };

/** `new Date()` is this close to the clock, also after a garbage collection. */
export const nowMsMax = 25;

/** A later fire is far in the future. No clock of a mesh is so far ahead, by default. */
export const aheadMsMax = 3_600_000;

/** In 1973. A smaller number is a counter, or counts seconds. */
const timeMin = 1e11;

/** The latest `Date`. */
const timeMax = 8.64e15;

/** @throws `TypeError` for an invalid fire */
export function fireOf(fire: Fire | undefined, wall: number): JobFire {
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
  return { kind: 'time', value, isNow: !isRound(value) && Math.abs(wall - value) <= nowMsMax };
}

/** The due times of a cron expression are round, and so are most that a program computes. */
export function isRound(time: number): boolean {
  return time % 50 === 0;
}

function isUntimed(fire: Fire): fire is UntimedFire {
  return typeof fire === 'function' || (isRecord(fire) && 'currentRun' in fire);
}

function isDateLike(value: unknown): value is DateLike {
  return isRecord(value) && typeof value.getTime === 'function';
}
