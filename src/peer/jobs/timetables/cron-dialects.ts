/** Converts Unix, Spring, Quartz and AWS EventBridge cron expressions to patterns for croner. */

import { describeValue } from '../../api/words.ts';
import { throwInvalid } from '../../options/checks.ts';

export interface CronExpression {
  /** Five fields, six that begin with the second, or a nickname such as `@daily`. */
  readonly pattern: string;
  /** The number of Sunday in the weekday field. */
  readonly sunday: 0 | 1;
}

/** Excludes dates and years. croner accepts both, but such a schedule would end. */
const cronShape = /^(@\w+|[^\s:]+(\s+[^\s:]+){4,5})$/;

/** A number after `#` or `/` is a count, not a weekday. */
const weekdayNumber = /(?<![#/\d])\d+/g;

/** With both of these, an expression means every day in all dialects. */
const everyDay = /^(\?|[*1]\/1|1-31)$/;
const everyWeekday = /^([*01]\/1|0-6|[01]-7|SUN-SAT|MON-SUN)$/i;

export const weekdays: readonly string[] =
  'Sunday Monday Tuesday Wednesday Thursday Friday Saturday'.split(' ');

export const months: readonly string[] =
  'January February March April May June July August September October November December'.split(
    ' ',
  );

/** croner knows only the first three letters of these names. */
const fullName = new RegExp([...weekdays, ...months].join('|'), 'gi');

/**
 * Detects the dialect, and returns the pattern for croner, which checks the field values later.
 *
 * @throws `TypeError` if `when` has no supported form
 */
export function expressionOf(when: unknown, operation: string): CronExpression {
  const pattern =
    typeof when === 'string' ? when.trim().replace(fullName, (name) => name.slice(0, 3)) : '';
  if (/^(CRON_)?TZ=/i.test(pattern)) {
    throw new TypeError(
      `Cannot ${operation}: the TZ= and CRON_TZ= prefixes are not supported ` +
        `(received ${describeValue(when)}). Use the "timezone" option instead`,
    );
  }
  if (pattern.startsWith('cron('))
    throwInvalid(operation, 'an AWS expression must not be wrapped in cron(...)', when);
  const fields = pattern.split(/\s+/);
  if (hasYear(fields)) return withoutYear(fields, operation);
  if (!cronShape.test(pattern)) {
    throw new TypeError(
      `Cannot ${operation}: ${describeValue(when)} is not a valid schedule. Use a cron ` +
        "expression with five or six fields, such as '0 3 * * *', or an interval in " +
        'milliseconds (as a number)',
    );
  }
  return { pattern, sunday: 0 };
}

/**
 * Returns whether this is an AWS expression, or a Quartz expression with seven fields, which adds
 * the second in front. Both end with the year, and must have `?` as their day or weekday. In other
 * six-field dialects, those two positions contain the hour and the month.
 */
function hasYear(fields: readonly string[]): boolean {
  if (fields.length !== 6 && fields.length !== 7) return false;
  return fields.at(-4) === '?' || fields.at(-2) === '?';
}

function withoutYear(fields: readonly string[], operation: string): CronExpression {
  const [weekday = '', year] = fields.slice(-2);
  const reject = (rule: string): never => {
    const format =
      fields.length === 6
        ? 'A six-field expression with "?" as its third or fifth field is parsed in the AWS ' +
          'format (minute hour day month weekday year)'
        : 'A seven-field expression is parsed in the Quartz format ' +
          '(second minute hour day month weekday year)';
    throw new TypeError(
      `Cannot ${operation}: ${rule}, received ${describeValue(fields.join(' '))}. ${format}`,
    );
  };
  if (year !== '*') reject('the year must be "*"');
  if (fields.filter((field) => field === '?').length > 1) reject('only one field may be "?"');
  // croner does not read a lone L as Saturday.
  return { pattern: [...fields.slice(0, -2), weekday.replace(/^L$/i, 'SAT')].join(' '), sunday: 1 };
}

/** @returns why schedulers disagree on the days and what to write instead, or `null` */
export function dayAmbiguityOf({ pattern, sunday }: CronExpression): string | null {
  const fields = pattern.split(/\s+/);
  const [day = '*', , weekday = '*'] = fields.slice(-3);
  const form = (day: string, weekday: string): string =>
    `"${fields.with(-3, day).with(-1, weekday).join(' ')}"`;
  if (day === '*' || /^[*?]$/.test(weekday) || sunday === 1) return null;
  if (everyDay.test(day) && everyWeekday.test(weekday)) return null;
  if (day === '?') {
    const numbers = weekday.match(weekdayNumber)?.map(Number);
    // Quartz has no weekday 0.
    if (numbers === undefined || numbers.includes(0)) return null;
    return (
      'Weekday 1 is Monday in Spring, but Sunday in Quartz. ' +
      `Write ${form('*', weekday)} for Spring, or ${form('?', `${weekday} *`)} for Quartz`
    );
  }
  if (weekday.startsWith('+')) return null;
  return (
    'Schedulers disagree on whether the day of the month and the weekday must both match. ' +
    `Write ${form(day, `+${weekday}`)} to require both, as in node-cron. To accept either, use ` +
    `two jobs, ${form(day, '*')} and ${form('*', weekday)}, which can run on the same day`
  );
}
