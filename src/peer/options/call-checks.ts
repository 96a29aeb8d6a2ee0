/**
 * Checks the arguments of a peer's methods. Each check returns the typed value, or throws a
 * `TypeError` that names the action, the valid values and the received value.
 */

import { nameBytesMax } from '../../protocol/model/resources.ts';
import { describeList } from '../api/words.ts';
import { describeValue, isRecord, nearest, type RawOptions } from './option-checks.ts';

/** A kind of name: its limit, and the words for its errors. */
export interface NameKind {
  /** The action, as it follows `Cannot` in a message. */
  readonly act: string;
  readonly what: string;
  /** The most bytes of UTF-8. */
  readonly bytesMax: number;
}

export const lockName: NameKind = Object.freeze({
  act: 'acquire',
  what: 'a name',
  bytesMax: nameBytesMax,
});

/** A kind of object: its valid keys, and the words for its errors. */
export interface RecordKind {
  readonly act: string;
  /** @default 'options' */
  readonly what?: string;
  readonly known: readonly string[];
  /** Keys that belong in the call's options instead. */
  readonly options?: readonly string[];
}

const none: RawOptions = Object.freeze({});

/** For a longer name, the native checks are faster than a loop. */
const plainMax = 128;

/** A decoder may drop this character from the start of a text. */
export const byteOrderMark = '\uFEFF';

/** @throws `TypeError` always */
export function refuse(act: string, what: string, received: unknown): never {
  throw new TypeError(`Cannot ${act}: ${what}, received ${describeValue(received)}`);
}

export function nameOf(name: unknown, { act, what, bytesMax }: NameKind = lockName): string {
  if (typeof name !== 'string') return refuse(act, `${what} must be a string`, name);
  if (isPlain(name)) return name;
  const bytes = Buffer.byteLength(name);
  if (bytes < 1 || bytes > bytesMax) {
    return refuse(act, `${what} must have 1 to ${bytesMax} bytes of UTF-8`, bytes);
  }
  if (!name.isWellFormed()) return refuse(act, `${what} must have no lone surrogate`, name);
  if (!name.startsWith(byteOrderMark)) return name;
  return refuse(act, `${what} must not begin with a byte order mark`, name);
}

/** Like `recordOf`, but the options may be absent. */
export function optionsOf(options: unknown, act: string, known: readonly string[]): RawOptions {
  return options === undefined ? none : recordOf(options, { act, known });
}

/** Requires an object without unknown keys. */
export function recordOf(value: unknown, kind: RecordKind): RawOptions {
  const { act, known, what = 'options' } = kind;
  if (!isRecord(value)) return refuse(act, `${what} must be an object`, value);
  for (const name of Object.keys(value)) if (!known.includes(name)) refuseMember(name, kind);
  return value;
}

function refuseMember(name: string, { act, known, options, what = 'options' }: RecordKind): never {
  const close = nearest(name, known);
  const meant = close === undefined ? '' : `: perhaps ${close} was meant`;
  const hint = options?.includes(name) ? ', which belongs in the options' : meant;
  const received = `${describeValue(name)}${hint}`;
  throw new TypeError(`Cannot ${act}: ${what} may have ${known.join(', ')}, received ${received}`);
}

/**
 * The arguments of a call in the callback form: the options may be left out.
 *
 * @throws `TypeError` if the last one is no function
 */
export function callbackOf<Granted, T>(
  first: unknown,
  second: unknown,
): { readonly options: unknown; readonly callback: (granted: Granted) => T } {
  const [options, callback] = second === undefined ? [undefined, first] : [first, second];
  if (isCallback<Granted, T>(callback)) return { options, callback };
  return refuse('acquire', 'the last argument must be a function', callback);
}

function isCallback<Granted, T>(value: unknown): value is (granted: Granted) => T {
  return typeof value === 'function';
}

export function requireWork(work: unknown, act: string): void {
  if (typeof work !== 'function') refuse(act, 'the work must be a function', work);
}

export function flagOf(flag: unknown, option: string, act: string): boolean {
  return typeof flag === 'boolean' ? flag : refuse(act, `${option} must be true or false`, flag);
}

/** A length of time may be `Infinity`, but not `NaN`. */
export function isMs(value: unknown): value is number {
  return typeof value === 'number' && value >= 0;
}

export function msOf(ms: unknown, option: string, act: string): number {
  return isMs(ms) ? ms : refuse(act, `${option} must be 0 or more milliseconds`, ms);
}

export function signalOf(signal: unknown, act: string): AbortSignal | undefined {
  if (signal === undefined || isAbortSignal(signal)) return signal;
  return refuse(act, 'signal must be an AbortSignal', signal);
}

/** The signal of a call that takes nothing else. */
export function signalIn(options: unknown, act: string): AbortSignal | undefined {
  return signalOf(optionsOf(options, act, ['signal']).signal, act);
}

/** Checks the shape, because test runners and bundlers have their own globals. */
function isAbortSignal(value: unknown): value is AbortSignal {
  return isRecord(value) && 'aborted' in value && typeof value.addEventListener === 'function';
}

/** The fast path: a short ASCII name needs no further check. */
function isPlain(name: string): boolean {
  if (name.length < 1 || name.length > plainMax) return false;
  for (let index = 0; index < name.length; index++) {
    if (name.charCodeAt(index) >= 0x80) return false;
  }
  return true;
}

/** `"a"`, `"a" and "b"`, `"a", "b" and 3 more`; short enough for a message. */
export function describeNames(names: readonly string[]): string {
  const quoted = names.slice(0, names.length === 3 ? 3 : 2).map(describeValue);
  const more = names.length - quoted.length;
  return describeList(more > 0 ? [...quoted, `${more} more`] : quoted);
}
