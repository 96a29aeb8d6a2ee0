/** Inspects thrown values, which need not be errors. This file also runs in a browser. */

import { redact } from './redact.ts';
import { describeValue, messageMax, truncate } from './words.ts';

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
  try {
    const message: unknown = typeof error === 'string' ? error : Object(error).message;
    return typeof message === 'string'
      ? truncate(redact(message), messageMax)
      : describeValue(error);
  } catch {
    // The value is an application object whose getter threw.
    return 'an unreadable object';
  }
}
