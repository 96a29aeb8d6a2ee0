/** Computes a job's due times, without reading a clock. Only this file imports croner. */

import { createRequire } from 'node:module';
import type * as Croner from 'croner';
import { Table } from '../../../protocol/collections/table.ts';
import { messageOf } from '../../api/thrown-values.ts';
import { describeValue } from '../../api/words.ts';
import { throwInvalid } from '../../options/checks.ts';
import { dateOf } from '../../runtime/iso-time.ts';
import { type CronExpression, dayAmbiguityOf, expressionOf } from './cron-dialects.ts';
import { hourAmbiguityOf, splitWrappingRanges } from './cron-ranges.ts';

/** The due times before and after a given time, in milliseconds since the Unix epoch. */
export interface Span {
  /** The latest due time at or before the given time. */
  readonly due: number;
  /** The first due time after the given time. */
  readonly next: number;
}

export type Timetable = (time: number) => Span;

/** What computes the due times: a schedule itself, or the external scheduler of a singleton. */
export type Operation = 'schedule' | 'create a singleton';

const timetablesMax = 1_000;

/** Minimum interval. A smaller number is probably meant as seconds. */
const intervalMsMin = 100;

/** Maximum interval. A greater number is probably a timestamp. */
const intervalMsMax = 1e12;

/**
 * Node accepts some abbreviations, but reads BST as Dhaka, and follows daylight saving time for PST
 * but not for EST. The exceptions have only one meaning.
 */
const ambiguousZone = /^(?!GMT|UCT|[CEMW]ET|[CE]AT|[HJ]ST)[a-z]{2}T$/i;

type TimetableOf = (when: unknown, timezone: unknown, now: number) => Timetable;

/** Returns a `timetableOf` whose jobs share timetables, because croner takes longer than a run. */
export function sharedTimetables(operation: Operation): TimetableOf {
  const known = new Table<string, Timetable>();
  return (when, timezone, now) => {
    const make = (): Timetable => timetableOf({ operation, timezone, when }, now);
    if (typeof when !== 'string' || typeof (timezone ?? '') !== 'string') return make();
    const key = JSON.stringify({ when, timezone });
    const timetable = known.delete(key) ?? make();
    known.set(key, timetable);
    known.keepNewest(timetablesMax);
    return timetable;
  };
}

/** @throws `TypeError` for an invalid `when` or `timezone` */
function timetableOf(
  { operation, timezone, when }: { operation: Operation; timezone: unknown; when: unknown },
  now: number,
): Timetable {
  if (typeof when === 'number') return intervalTable(when, timezone, operation);
  const expression = expressionOf(when, operation);
  const tableOf = operation === 'schedule' ? cronTable : tableWithSkippedHour;
  const timetable = tableOf(splitWrappingRanges(expression), zoneOf(timezone, operation));
  try {
    timetable(now);
  } catch (cause) {
    const what = `${operation === 'schedule' ? '' : 'per '}${describeValue(when)}`;
    throw new TypeError(`Cannot ${operation} ${what}: ${messageOf(cause)}`, { cause });
  }
  // A warning would not stop the job from running at times that its author did not mean.
  const reasons = [hourAmbiguityOf(expression), dayAmbiguityOf(expression)].filter(Boolean);
  if (reasons.length === 0) return timetable;
  throw new TypeError(
    `Cannot ${operation}: ${describeValue(when)} is ambiguous. ${reasons.join('. ')}`,
  );
}

function intervalTable(ms: number, timezone: unknown, operation: Operation): Timetable {
  if (!Number.isInteger(ms) || ms < intervalMsMin || ms > intervalMsMax) {
    throwInvalid(
      operation,
      `an interval must be an integer from ${intervalMsMin} to 10^12 milliseconds`,
      ms,
    );
  }
  if (timezone !== undefined) {
    throw new TypeError(
      `Cannot ${operation}: the "timezone" option (${describeValue(timezone)}) can only be used ` +
        'with a cron expression, not with an interval',
    );
  }
  return (time) => {
    const due = Math.floor(time / ms) * ms;
    return { due, next: due + ms };
  };
}

function zoneOf(timeZone: unknown, operation: Operation): Croner.CronOptions {
  // Use an offset for UTC, so that the process does not have to load the time zone data. External
  // schedulers default to the host's time zone, as croner does.
  if (timeZone === undefined) return operation === 'schedule' ? { utcOffset: 0 } : {};
  const rule = `the "timezone" option must be an IANA time zone name such as 'Europe/Berlin'`;
  if (typeof timeZone !== 'string') return throwInvalid(operation, rule, timeZone);
  const resolved = resolveZone(timeZone) ?? throwInvalid(operation, rule, timeZone);
  if (!ambiguousZone.test(timeZone)) return { timezone: timeZone };
  throw new TypeError(
    `Cannot ${operation}: the time zone abbreviation ${describeValue(timeZone)} is ambiguous, ` +
      `and Node would read it as ${resolved}. Set the "timezone" option to the IANA name of the ` +
      "place that you mean, such as 'Europe/London' or 'America/New_York'",
  );
}

/** @returns the canonical name, or `null` if the time zone is unknown */
function resolveZone(timeZone: string): string | null {
  try {
    return new Intl.DateTimeFormat('en', { timeZone }).resolvedOptions().timeZone;
  } catch {
    return null;
  }
}

/** Returns a cron timetable. It caches only the last span: a parsed expression takes 83 kB. */
function cronTable(expression: CronExpression, zone: Croner.CronOptions): Timetable {
  const croner = loadCroner();
  let options: Croner.CronOptions | undefined;
  let span: Span = { due: 0, next: 0 };
  return (time) => {
    if (span.due <= time && time < span.next) return span;
    options ??= { ...zone, ...parseOptionsOf(expression, croner) };
    const cron = new croner.Cron(expression.pattern, options);
    const next = cron.nextRun(dateOf(time));
    if (next === null)
      throw new Error('the expression never matches a date. Check its day and month fields');
    const [due] = cron.previousRuns(1, next);
    span = { due: due?.getTime() ?? 0, next: next.getTime() };
    return span;
  };
}

/**
 * If daylight saving time skips a due time, cron and node-schedule make up for it after the jump.
 * croner does so only for listed times, so this adds a timetable that lists them all.
 */
function tableWithSkippedHour(expression: CronExpression, zone: Croner.CronOptions): Timetable {
  const plain = cronTable(expression, zone);
  if (expression.pattern.startsWith('@')) return plain;
  let listed: Timetable | undefined;
  return (time) => {
    listed ??= cronTable(withListedTimes(expression), zone);
    const one = plain(time);
    const other = listed(time);
    return { due: Math.max(one.due, other.due), next: Math.min(one.next, other.next) };
  };
}

function withListedTimes({ pattern, sunday }: CronExpression): CronExpression {
  const syntax = { alternativeWeekdays: sunday === 1, sloppyRanges: true };
  const { hour, minute, second } = new (loadCroner().CronPattern)(pattern, undefined, syntax);
  const lists = [second, minute, hour].map((field) => field.flatMap((on, at) => (on ? at : [])));
  return { pattern: [...lists, ...pattern.split(/\s+/).slice(-3)].join(' '), sunday };
}

function parseOptionsOf(
  { pattern, sunday }: CronExpression,
  { CronPattern }: typeof Croner,
): Croner.CronOptions {
  // `sloppyRanges` allows a step with a start, such as 0/5.
  const syntax = { alternativeWeekdays: sunday === 1, sloppyRanges: true };
  // Each time in a list or range runs once, even if daylight saving time skips or repeats it.
  // The hours 0-23 mean the same as `*`, so such a job must also run in the repeated hour.
  const isEveryHour = new CronPattern(pattern, undefined, syntax).hour.every(Boolean);
  return { ...syntax, fixedTimeRule: isEveryHour ? 'single-value' : 'no-wildcard' };
}

let loadedCroner: typeof Croner | undefined;

/**
 * Loads croner synchronously, because `schedule` validates its expression before it returns. The
 * plain `require` call is there because bundlers follow only that form.
 */
export function loadCroner(): typeof Croner {
  const croner: typeof Croner =
    loadedCroner ??
    (typeof require === 'function' ? require('croner') : createRequire(import.meta.url)('croner'));
  loadedCroner = croner;
  return croner;
}
