/**
 * Validates the arguments of the simulator's API. An invalid value causes a `TypeError` that
 * describes the valid values.
 */

import { describeValue } from '../../peer/api/words.ts';
import { isRecord } from '../../peer/codec/shapes.ts';
import { flagOf, throwInvalid } from '../../peer/options/checks.ts';

export { throwInvalid };

/** The valid range of a number, including both limits. */
interface Bounds {
  readonly least: number;
  readonly most: number;
  readonly whole?: boolean;
}

/** Maximum duration that the API accepts, in milliseconds: one year. */
const msMax: number = 366 * 86_400_000;

/** Quotes a bare option name, which could be misread as an ordinary word. Leaves phrases alone. */
function subjectOf(what: string): string {
  return /^\w+$/.test(what) ? `the "${what}" option` : what;
}

/** Validates a duration in milliseconds. */
export function msOf(operation: string, value: unknown, what = 'the duration'): number {
  if (typeof value === 'number' && value >= 0 && value <= msMax) return value;
  const wanted = `${subjectOf(what)} must be a number of milliseconds from 0 to ${msMax}`;
  return throwInvalid(operation, wanted, value);
}

export function numberOf(
  operation: string,
  value: unknown,
  { what, least, most, whole = false }: Bounds & { readonly what: string },
): number {
  const isIn = typeof value === 'number' && value >= least && value <= most;
  if (isIn && (!whole || Number.isInteger(value))) return value;
  const kind = whole ? 'an integer' : 'a number';
  return throwInvalid(
    operation,
    `${subjectOf(what)} must be ${kind} from ${least} to ${most}`,
    value,
  );
}

export function booleanOf(operation: string, value: unknown, option: string): boolean {
  return flagOf(value, option, operation);
}

export function functionOf<F extends (...args: never[]) => unknown>(
  operation: string,
  value: F,
  what: string,
): F {
  return typeof value === 'function'
    ? value
    : throwInvalid(operation, `${subjectOf(what)} must be a function`, value);
}

/** Validates that `value` is one of the strings in `of`. */
export function wordOf<Word extends string>(
  operation: string,
  value: Word,
  { what, of }: { readonly what: string; readonly of: readonly Word[] },
): Word {
  if (of.includes(value)) return value;
  const words = of.map((word) => (word.includes(',') ? `"${word}"` : word));
  const wanted = `${subjectOf(what)} must be one of ${words.join(', ')}`;
  throw new TypeError(`Cannot ${operation}: invalid value ${describeValue(value)}; ${wanted}`);
}

/** Validates that `value` is `undefined`, or an object whose keys are all in `known`. */
export function knownOptions(operation: string, value: unknown, known: readonly string[]): void {
  if (value === undefined) return;
  if (!isRecord(value)) throwInvalid(operation, 'options must be an object', value);
  const unknown = Object.keys(value).find((name) => !known.includes(name));
  if (unknown === undefined) return;
  throw new TypeError(
    `Cannot ${operation}: unknown option ${describeValue(unknown)}. ` +
      `Valid options: ${known.join(', ')}`,
  );
}
