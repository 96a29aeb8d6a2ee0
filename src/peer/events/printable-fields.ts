/** Escapes the hidden characters in the fields of a log line, also within errors. */

import { types } from 'node:util';
import { printable } from '../api/printable.ts';
import { isError } from '../api/words.ts';

const depthMax = 8;

/** Never changes `fields`. A value without hidden characters stays the same object. */
export function printableFields(fields: object): object {
  return printableObject(fields, []);
}

function printableValue(value: unknown, parents: readonly object[]): unknown {
  if (typeof value === 'string') return printable(value);
  if (typeof value !== 'object' || value === null) return value;
  if (parents.includes(value) || parents.length >= depthMax) return '[Left out]';
  if (types.isNativeError(value) || (isError(value) && 'stack' in value))
    return printableError(value, parents);
  // An object of another class, such as a socket, may be huge, and a copy of it may not work.
  const isPlain = [Object.prototype, null].includes(Object.getPrototypeOf(value));
  return isPlain || Array.isArray(value) ? printableObject(value, parents) : value;
}

function printableObject(object: object, parents: readonly object[]): object {
  const entries = Object.entries(object);
  const shown = entries.map(([key, value]) => {
    return [printable(key), printableValue(value, [...parents, object])] as const;
  });
  if (shown.flat().every((each, at) => Object.is(each, entries[at >> 1]?.[at % 2]))) return object;
  return Array.isArray(object) ? shown.map(([, value]) => value) : Object.fromEntries(shown);
}

function printableError(error: Error, parents: readonly object[]): Error {
  const { name, message, cause, errors } = error as Partial<AggregateError>;
  const own = { ...error };
  const all = { ...own, name, message, cause, errors };
  const shown: Partial<Error> = printableObject(all, [...parents, error]);
  // The stack keeps its own line breaks, but not those of the message.
  const stack = error.stack
    ?.replace(`${message}`, () => `${shown.message}`)
    .replace(/[^\n]+/g, printable);
  if (shown === all && stack === error.stack) return error;
  const copy = new Error();
  // Loggers show the name of the constructor as the type of an error.
  for (const [key, value] of Object.entries({ ...shown, stack, constructor: error.constructor })) {
    if (value === undefined) continue;
    const enumerable = Object.hasOwn(own, key);
    Object.defineProperty(copy, key, { value, enumerable, configurable: true, writable: true });
  }
  return copy;
}
