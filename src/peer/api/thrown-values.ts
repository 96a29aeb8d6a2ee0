/** Inspects thrown values, which need not be errors. This file also runs in a browser. */

import { redact } from './redact.ts';
import { describeValue, messageMax, truncate } from './words.ts';

/** Maximum number of errors that are taken from a `SuppressedError`. More would not be readable. */
const errorsMax = 4;

/** Maximum number of nested values to visit, which also stops at a circular `SuppressedError`. */
const stepsMax = 10_000;

/**
 * Returns whether `value` has the fields of an error. Under Jest, errors created by Node are
 * not instances of the global `Error` class.
 */
export function isError(value: unknown): value is Error {
  if (typeof value !== 'object' || value === null) return false;
  return 'name' in value && 'message' in value && typeof value.message === 'string';
}

/**
 * Identifies a `DOMException` by its class name, because jsdom and happy-dom define their own
 * `DOMException` class.
 */
export function isDomException(value: unknown): value is DOMException {
  return isError(value) && value.constructor?.name === 'DOMException';
}

/** Returns the `code` of a thrown value, such as `ENOENT`, if it has one. */
export function codeOf(error: unknown): unknown {
  return isError(error) && 'code' in error ? error.code : undefined;
}

/** Returns the message of any thrown value. Never shows other fields, which may contain secrets. */
export function messageOf(error: unknown): string {
  return describeEach(error, messageMax);
}

/** Describes a thrown value, or each of the errors in a `SuppressedError`, within `lengthMax`. */
export function describeEach(
  thrown: unknown,
  lengthMax: number,
  describe: (error: unknown, lengthMax: number) => string = ownMessageOf,
): string {
  const [first, ...later] = suppressedErrorsIn(thrown) ?? [thrown];
  const separator = '; cleanup failed: ';
  const share = Math.floor(lengthMax / (1 + later.length)) - separator.length;
  const cleanups = later.map((error) => separator + describe(error, share)).join('');
  return describe(first, lengthMax - cleanups.length) + cleanups;
}

/**
 * Returns the first errors in a `SuppressedError`, in the order in which they were thrown. Each
 * failed `using` cleanup wraps the earlier error in one, whose own message names neither error.
 */
export function suppressedErrorsIn(thrown: unknown): unknown[] | undefined {
  const errors = new Set<unknown>();
  const pending = [thrown];
  try {
    for (let step = 0; step < stepsMax && pending.length > 0 && errors.size < errorsMax; step++) {
      const next = pending.pop();
      if (isSuppressedError(next)) pending.push(next.error, next.suppressed);
      else if (next === thrown) return undefined;
      else errors.add(next);
    }
  } catch {
    // A getter threw. The errors that were found before it are still useful.
  }
  return errors.size > 0 ? [...errors] : undefined;
}

/** Checks the name, because a compiler may replace the class with a plain `Error`. */
function isSuppressedError(value: unknown): value is SuppressedError {
  return isError(value) && value.name === 'SuppressedError' && 'suppressed' in value;
}

function ownMessageOf(error: unknown, lengthMax: number): string {
  try {
    const message: unknown = typeof error === 'string' ? error : Object(error).message;
    const text = typeof message === 'string' ? redact(message) : describeValue(error);
    return truncate(text, lengthMax);
  } catch {
    // The value is an application object whose getter threw.
    return 'an unreadable object';
  }
}
