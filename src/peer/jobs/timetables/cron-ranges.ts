/** Splits the cron ranges that wrap around, such as `22-6` or `FRI-MON`, which croner rejects. */

import { type CronExpression, months, weekdays } from './cron-dialects.ts';

interface Field {
  readonly min: number;
  readonly max: number;
  /** The number of different values. */
  readonly period: number;
  /** The names of the values, beginning with that of `min`. */
  readonly names?: readonly string[];
}

/** The fields from the second to the weekday, in which Sunday is both 0 and 7. */
const fields: readonly Field[] = [
  { min: 0, max: 59, period: 60 },
  { min: 0, max: 59, period: 60 },
  { min: 0, max: 23, period: 24 },
  { min: 1, max: 31, period: 31 },
  { min: 1, max: 12, period: 12, names: months },
  { min: 0, max: 7, period: 7, names: weekdays },
];

/** A list item that is a range, with an optional step. */
const range = /(?<=^\+?|,)\w+-\w+(?:\/\d+)?(?=,|$)/g;

export function splitWrappingRanges({ pattern, sunday }: CronExpression): CronExpression {
  const texts = pattern.split(/\s+/);
  const split = fields.slice(-texts.length).map((field, index) => {
    const text = texts[index] ?? '';
    // croner wraps a range of weekdays by itself if Sunday is 1.
    if (field.names === weekdays && sunday === 1) return text;
    return text.replace(range, (each) => splitRange(each, field));
  });
  return { pattern: split.join(' '), sunday };
}

/** @returns why a range of hours may not be meant to wrap and what to write instead, or `null` */
export function hourAmbiguityOf(expression: CronExpression): string | null {
  const hoursOf = ({ pattern }: CronExpression): string => pattern.split(/\s+/).at(-4) ?? '';
  // A 12-hour clock has no hour 0, so 9-0 can only end at midnight.
  const daytime = hoursOf(expression).replace(/(\d+)-(\d+)/g, (text, from, to) =>
    0 < +to && +to < +from && +from <= 12 ? `${from}-${+to + 12}` : text,
  );
  if (daytime === hoursOf(expression)) return null;
  return (
    `The hours may be on a 12-hour clock. Write them as "${daytime}" to end after noon, ` +
    `or as "${hoursOf(splitWrappingRanges(expression))}" to continue past midnight`
  );
}

function splitRange(text: string, field: Field): string {
  const { min, max, period } = field;
  const [first = '', last = '', stepText] = text.split(/[-/]/);
  const from = numberOf(first, field);
  const to = numberOf(last, field);
  const wraps = min <= to && to < from && from <= max;
  if (!wraps) return text;
  // The steps continue across the end of the field: 21-6/2 means 21, 23, 1, 3 and 5.
  const step = Number(stepText ?? 1);
  const restart = from + step * (Math.floor((max - from) / step) + 1) - period;
  const suffix = stepText === undefined ? '' : `/${stepText}`;
  const head = `${from}-${max}${suffix}`;
  return restart <= to ? `${head},${restart}-${to}${suffix}` : head;
}

/** @returns `NaN` for an invalid value, which croner reports later */
function numberOf(value: string, { min, names = [] }: Field): number {
  if (/^\d+$/.test(value)) return Number(value);
  const index = names.findIndex((name) => name.slice(0, 3).toLowerCase() === value.toLowerCase());
  return index < 0 ? Number.NaN : min + index;
}
