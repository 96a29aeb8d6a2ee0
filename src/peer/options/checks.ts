/**
 * Validates arguments and options. Each check returns the typed value, or throws an error that
 * states the valid values and the received value. An invalid call argument causes a `TypeError`
 * that names the operation. An invalid `createPeer` option causes a `ConfigError` that names the
 * field.
 */

import { nameBytesMax } from '../../protocol/model/resources.ts';
import { ConfigError } from '../api/errors.ts';
import { describeValue, truncate } from '../api/words.ts';
import { isRecord } from '../codec/shapes.ts';

/** Options with unchecked values. */
export type RawOptions = Readonly<Record<string, unknown>>;

// Call arguments

/** The size limit for one kind of name, and the wording of its errors. */
export interface NameKind {
  /** The words that follow `Cannot` in an error message. */
  readonly operation: string;
  readonly what: string;
  /** Maximum length in UTF-8 bytes. */
  readonly bytesMax: number;
}

export const lockName: NameKind = Object.freeze({
  operation: 'acquire',
  what: 'a name',
  bytesMax: nameBytesMax,
});

/** The valid keys for one kind of object, and the wording of its errors. */
export interface RecordKind {
  readonly operation: string;
  /** @default 'options' */
  readonly what?: string;
  readonly known: readonly string[];
  /** Keys that belong in the call's options instead. */
  readonly options?: readonly string[];
}

const none: RawOptions = Object.freeze({});

/** Maximum name length for the ASCII fast path. For longer names, the native checks are faster. */
const plainMax = 128;

/** Names must not start with this character, because a decoder may strip it. */
export const byteOrderMark = '\uFEFF';

/** @throws `TypeError` always */
export function throwInvalid(operation: string, what: string, received: unknown): never {
  throw new TypeError(`Cannot ${operation}: ${what}, received ${describeValue(received)}`);
}

export function nameOf(name: unknown, { operation, what, bytesMax }: NameKind = lockName): string {
  if (typeof name !== 'string') return throwInvalid(operation, `${what} must be a string`, name);
  if (isPlain(name)) return name;
  const bytes = Buffer.byteLength(name);
  if (bytes < 1 || bytes > bytesMax) {
    return throwInvalid(operation, `${what} must be 1 to ${bytesMax} bytes in UTF-8`, bytes);
  }
  if (!name.isWellFormed())
    return throwInvalid(operation, `${what} must not contain lone surrogates`, name);
  if (!name.startsWith(byteOrderMark)) return name;
  return throwInvalid(operation, `${what} must not begin with a byte order mark`, name);
}

/** Like `recordOf`, but the options may be absent. */
export function optionsOf(
  options: unknown,
  operation: string,
  known: readonly string[],
): RawOptions {
  return options === undefined ? none : recordOf(options, { operation, known });
}

/** Requires an object without unknown keys. */
export function recordOf(value: unknown, kind: RecordKind): RawOptions {
  const { operation, known, what = 'options' } = kind;
  if (!isRecord(value)) return throwInvalid(operation, `${what} must be an object`, value);
  for (const name of Object.keys(value)) if (!known.includes(name)) throwUnknownKey(name, kind);
  return value;
}

function throwUnknownKey(name: string, { operation, known, options, what }: RecordKind): never {
  const meant = suggestOption(name, known);
  const hint = options?.includes(name) ? ' Move it to the options argument.' : meant;
  const shown = describeValue(name);
  const fault =
    what === undefined
      ? `unknown option ${shown}.${hint} Valid options`
      : `unknown property ${shown} in ${what}.${hint} Valid properties`;
  throw new TypeError(`Cannot ${operation}: ${fault}: ${known.join(', ')}`);
}

/** Patterns for the names that other lock libraries give to our options. */
const foreignOptions: readonly (readonly [option: string, pattern: RegExp])[] = [
  ['keep', /^ttl|ttl(ms)?$|expir/i],
  ['maxHold', /^ttl|ttl(ms)?$|expir|duration|^lease|hold.*time/i],
  ['timeout', /timeout|wait/i],
  ['signal', /signal/i],
];

/** Returns a sentence that names the intended option, with a leading space, or `''`. */
export function suggestOption(name: string, known: readonly string[]): string {
  const foreign = foreignOptions.find(([option, pattern]) => {
    return known.includes(option) && pattern.test(name);
  });
  const meant = foreign?.[0] ?? nearest(name, known);
  return meant === undefined ? '' : ` Did you mean ${meant}?`;
}

export function requireWork(work: unknown, operation: string): void {
  if (typeof work !== 'function')
    throwInvalid(operation, 'the "work" argument must be a function', work);
}

export function flagOf(flag: unknown, option: string, operation: string): boolean {
  return typeof flag === 'boolean'
    ? flag
    : throwInvalid(operation, `the "${option}" option must be true or false`, flag);
}

/** Returns whether `value` is a valid duration. `Infinity` is valid, but `NaN` is not. */
export function isMs(value: unknown): value is number {
  return typeof value === 'number' && value >= 0;
}

export function msOf(ms: unknown, option: string, operation: string): number {
  return isMs(ms)
    ? ms
    : throwInvalid(
        operation,
        `the "${option}" option must be a non-negative number of milliseconds`,
        ms,
      );
}

export function signalOf(signal: unknown, operation: string): AbortSignal | undefined {
  if (signal === undefined || isAbortSignal(signal)) return signal;
  return throwInvalid(operation, 'the "signal" option must be an AbortSignal', signal);
}

/** Returns the signal from an options object in which `signal` is the only valid key. */
export function signalIn(options: unknown, operation: string): AbortSignal | undefined {
  return signalOf(optionsOf(options, operation, ['signal']).signal, operation);
}

/** Uses duck typing, because test runners and bundlers have their own globals. */
function isAbortSignal(value: unknown): value is AbortSignal {
  return isRecord(value) && 'aborted' in value && typeof value.addEventListener === 'function';
}

/** Returns whether `name` is short and ASCII, in which case it needs no further checks. */
function isPlain(name: string): boolean {
  if (name.length < 1 || name.length > plainMax) return false;
  for (let index = 0; index < name.length; index++) {
    if (name.charCodeAt(index) >= 0x80) return false;
  }
  return true;
}

// `createPeer` options

/** The description of a valid id, for error messages. */
export const idWanted = '1 to 64 characters from A-Z a-z 0-9 _ . -';

/** @throws {ConfigError} always */
export function throwInvalidOption(field: string, wanted: string, received: string): never {
  const message = `Cannot create peer: ${field} must be ${wanted}, received ${received}`;
  throw new ConfigError(message, { field });
}

/** Requires an object without unknown keys. */
export function optionGroupOf(field: string, value: unknown, known: readonly string[]): RawOptions {
  if (!isRecord(value)) return throwInvalidOption(field, 'an object', describeValue(value));
  for (const name of Object.keys(value)) {
    if (!known.includes(name)) throw unknownOption(field, name, known);
  }
  return value;
}

/** Requires a number within the bounds, and an integer if `whole` is set. */
export function numberOf(
  field: string,
  value: unknown,
  bounds: { readonly min: number; readonly max: number; readonly whole?: boolean },
): number {
  const isNumber = typeof value === 'number' && value >= bounds.min && value <= bounds.max;
  if (isNumber && (bounds.whole !== true || Number.isInteger(value))) return value;
  const kind = bounds.whole === true ? 'an integer' : 'a number';
  const range = `from ${formatNumber(bounds.min)} to ${formatNumber(bounds.max)}`;
  return throwInvalidOption(field, `${kind} ${range}`, describeValue(value));
}

/** Requires a boolean. An omitted option is `false`. */
export function booleanOf(field: string, value: unknown = false): boolean {
  return typeof value === 'boolean'
    ? value
    : throwInvalidOption(field, 'true or false', describeValue(value));
}

function unknownOption(field: string, name: string, known: readonly string[]): ConfigError {
  const path = field === 'options' ? name : `${field}.${name}`;
  const closest = nearest(name, known);
  const all = `Valid options are ${known.join(', ')}`;
  const hint = closest === undefined ? all : `Did you mean ${closest}?`;
  const message = `Cannot create peer: ${truncate(path, 100)} is an unknown option. ${hint}`;
  return new ConfigError(message, { field: path });
}

/** Returns the most similar known name, unless more than a third of the letters differ. */
export function nearest(name: string, known: readonly string[]): string | undefined {
  if (name.length > 64) return undefined;
  const ranked = known
    .map((candidate) => ({ candidate, edits: editDistance(name.toLowerCase(), candidate) }))
    .sort((one, other) => one.edits - other.edits);
  const best = ranked[0];
  if (best === undefined) return undefined;
  const shorter = Math.min(name.length, best.candidate.length);
  return best.edits <= Math.ceil(shorter / 3) ? best.candidate : undefined;
}

/** Returns the Levenshtein distance, ignoring case. `from` must be in lowercase. */
function editDistance(from: string, to: string): number {
  let row = Array.from({ length: to.length + 1 }, (_, index) => index);
  for (let i = 1; i <= from.length; i++) {
    const next = [i];
    for (let j = 1; j <= to.length; j++) {
      const change = from[i - 1] === to[j - 1]?.toLowerCase() ? 0 : 1;
      const changed = (row[j - 1] ?? 0) + change;
      next.push(Math.min(changed, (row[j] ?? 0) + 1, (next[j - 1] ?? 0) + 1));
    }
    row = next;
  }
  return row[to.length] ?? 0;
}

/** Formats a number with thousands separators: 3600000 → 3,600,000. */
function formatNumber(value: number): string {
  return value.toLocaleString('en-US', { maximumFractionDigits: 20 });
}
