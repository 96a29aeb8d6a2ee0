/**
 * The place of a call in the user's code. It is captured at the call and parsed only on demand,
 * because most places are never read.
 */

import { isAbsolute, normalize, relative } from 'node:path';
import { fileURLToPath } from 'node:url';

/** The library's own files. This one is one folder deep, both in `src` and in the package. */
const own = fileURLToPath(new URL('../', import.meta.url));

/** A place in the calling code, unread. */
export interface CallSite {
  /** `test/orders.test.ts:12:5`, from the working directory; `an unknown location` without one. */
  toString(): string;
}

/**
 * Where the function that calls this one was called from, outside of this library.
 *
 * @param framesMax how many calls away that is at most: each costs
 */
export function callSite(framesMax: number): CallSite {
  const before = Error.stackTraceLimit;
  Error.stackTraceLimit = framesMax;
  const trace: { stack?: unknown } = {};
  Error.captureStackTrace(trace, callSite);
  Error.stackTraceLimit = before;
  // On Windows, vitest writes the paths of a stack with forward slashes.
  const isOwn = (path: string): boolean => normalize(path).startsWith(own);
  return { toString: () => firstPlace(trace.stack, isOwn) ?? 'an unknown location' };
}

/** `at f (file:1:2)`, `at async file:1:2`; what has no line, such as `Array.map`, has no match. */
const frame = /^\s*at (?:async )?(?:.+? \()?(.+:\d+:\d+)\)?$/;

/**
 * The first place in a file that is neither Node's nor among those to pass over: `src/a.ts:1:2`,
 * from the working directory.
 *
 * @param isPassedOver is asked with the full path
 */
export function firstPlace(
  stack: unknown,
  isPassedOver: (path: string) => boolean = () => false,
): string | null {
  // Who has set `Error.prepareStackTrace` may have made something else of it.
  const lines = typeof stack === 'string' ? stack.split('\n') : [];
  for (const line of lines) {
    const place = frame.exec(line)?.[1];
    if (place === undefined || place.startsWith('node:')) continue;
    const path = place.startsWith('file:') ? fileURLToPath(place) : place;
    if (!isPassedOver(path)) return fromHere(path);
  }
  return null;
}

function fromHere(path: string): string {
  if (!isAbsolute(path)) return path;
  const short = relative('', path);
  return short.startsWith('..') ? path : short;
}
