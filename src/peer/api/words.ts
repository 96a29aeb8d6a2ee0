/** The phrases that messages share. Like printable.ts, this file also runs in a browser. */

import { printable } from './printable.ts';

/** `a`, `a and b`, `a, b and c`. */
export function describeList(items: readonly string[], joint: 'and' | 'or' = 'and'): string {
  const last = items.at(-1) ?? '';
  return items.length > 1 ? `${items.slice(0, -1).join(', ')} ${joint} ${last}` : last;
}

/** `"a"`, `"a" and "b"`, `"a", "b" and 3 more`; short enough for a message. */
export function describeNames(names: readonly string[]): string {
  const quoted = names.slice(0, names.length === 3 ? 3 : 2).map(describeValue);
  const more = names.length - quoted.length;
  return describeList(more > 0 ? [...quoted, `${more} more`] : quoted);
}

/** Describes a value briefly for a message. Never pass a secret. */
export function describeValue(value: unknown): string {
  if (typeof value === 'string') {
    // A connection string may be passed by mistake, with its password.
    const text = value.slice(0, messageMax).replace(/(:\/\/[^\s/:]*:)\S+@/g, '$1…@');
    return printable(JSON.stringify(text.slice(0, 60))) + (text.length > 60 ? '…' : '');
  }
  if (Array.isArray(value)) return `an array of length ${value.length}`;
  if (typeof value === 'function') return 'a function';
  if (typeof value === 'object' && value !== null) return 'an object';
  return truncate(String(value), 60);
}

/** Tests by fields, because under Jest an error that Node makes is no instance of `Error`. */
export function isError(value: unknown): value is Error {
  if (typeof value !== 'object' || value === null) return false;
  return 'name' in value && 'message' in value && typeof value.message === 'string';
}

/** jsdom and happy-dom have such a class beside that of Node. */
export function isDomException(value: unknown): value is DOMException {
  return isError(value) && value.constructor?.name === 'DOMException';
}

/** The code of any thrown value, such as `ENOENT`. */
export function codeOf(error: unknown): unknown {
  return isError(error) && 'code' in error ? error.code : undefined;
}

/** Maximum length of an error message that another message quotes. */
const messageMax = 2_000;

/** The message of any thrown value. It never shows other contents, which may be secret. */
export function messageOf(error: unknown): string {
  try {
    const message: unknown = typeof error === 'string' ? error : Object(error).message;
    return typeof message === 'string' ? truncate(message, messageMax) : describeValue(error);
  } catch {
    // A getter of the application has thrown.
    return 'an unreadable object';
  }
}

export function truncate(text: string, lengthMax: number): string {
  if (text.length <= lengthMax) return text;
  // The cut must not split a surrogate pair.
  return `${text.slice(0, lengthMax - 1).replace(/\p{Cs}$/u, '')}…`;
}

/** `900 ms`, `7.5 s`, `12 s`. */
export function describeMs(ms: number): string {
  if (ms < 1_000) return `${Math.round(ms)} ms`;
  return `${ms < 10_000 ? Math.round(ms / 100) / 10 : Math.round(ms / 1_000)} s`;
}
