/** Formats values for messages. This file also runs in a browser. */

import { printable } from './printable.ts';
import { redact } from './redact.ts';

/** Maximum length of a string that is redacted and quoted in a message. */
export const messageMax = 2_000;

/** Formats a list as `a`, `a and b` or `a, b and c`. */
export function describeList(items: readonly string[], conjunction: 'and' | 'or' = 'and'): string {
  const last = items.at(-1) ?? '';
  return items.length > 1 ? `${items.slice(0, -1).join(', ')} ${conjunction} ${last}` : last;
}

/** Quotes names and shortens a long list: `"a"`, `"a" and "b"`, or `"a", "b" and 3 more`. */
export function describeNames(names: readonly string[]): string {
  const quoted = names.slice(0, names.length === 3 ? 3 : 2).map(describeValue);
  const more = names.length - quoted.length;
  return describeList(more > 0 ? [...quoted, `${more} more`] : quoted);
}

/** Describes a value briefly for a message. Never pass a secret. */
export function describeValue(value: unknown): string {
  if (typeof value === 'string') {
    // Redact the password, in case a connection string was passed by mistake.
    const text = redact(value.slice(0, messageMax));
    return printable(JSON.stringify(text.slice(0, 60))) + (text.length > 60 ? '…' : '');
  }
  if (Array.isArray(value)) return `an array of length ${value.length}`;
  if (typeof value === 'function') return 'a function';
  if (typeof value === 'object' && value !== null) return 'an object';
  return truncate(String(value), 60);
}

export function truncate(text: string, lengthMax: number): string {
  if (text.length <= lengthMax) return text;
  // Avoid splitting a surrogate pair.
  return `${text.slice(0, lengthMax - 1).replace(/\p{Cs}$/u, '')}…`;
}

/** Formats a duration, as in `900 ms`, `7.5 s` or `12 s`. */
export function describeMs(ms: number): string {
  if (ms < 1_000) return `${Math.round(ms)} ms`;
  return `${ms < 10_000 ? Math.round(ms / 100) / 10 : Math.round(ms / 1_000)} s`;
}
