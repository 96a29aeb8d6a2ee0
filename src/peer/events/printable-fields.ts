/** Makes the fields of a log line safe to print. */

import { printable } from '../api/printable.ts';
import { loggedError } from './logged-error.ts';

/** @param fields plain data from lockmesh, except for `err`, which may be any thrown value */
export function printableFields(fields: object): object {
  const entries = Object.entries(fields).map(([key, value]) => {
    return [printable(key), key === 'err' ? loggedError(value) : printableValue(value)];
  });
  return Object.fromEntries(entries);
}

function printableValue(value: unknown): unknown {
  if (typeof value === 'string') return printable(value);
  if (typeof value !== 'object' || value === null) return value;
  return Array.isArray(value) ? value.map(printableValue) : printableFields(value);
}
