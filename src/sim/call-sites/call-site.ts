/**
 * Finds the source location of a call in the user's code. The stack is captured at the call but
 * parsed only on demand, because most locations are never read.
 */

import { isAbsolute, normalize, relative } from 'node:path';
import { fileURLToPath } from 'node:url';

const isBundled = !/\/call-sites\/call-site\.[jt]s$/.test(import.meta.url);

/** The library's root directory: `dist/package` for the bundle in its `parts`, or else `src`. */
const libraryRoot = fileURLToPath(new URL(isBundled ? '../' : '../../', import.meta.url));

/** A lazily parsed location in the calling code. */
export interface CallSite {
  /** Returns a relative location such as `test/orders.test.ts:12:5`, or `an unknown location`. */
  toString(): string;
}

/**
 * Captures the nearest location on the current stack that is outside this library.
 *
 * @param framesMax maximum number of stack frames to capture. Each frame takes time
 */
export function callSite(framesMax: number): CallSite {
  const before = Error.stackTraceLimit;
  Error.stackTraceLimit = framesMax;
  const trace: { stack?: unknown } = {};
  Error.captureStackTrace(trace, callSite);
  Error.stackTraceLimit = before;
  return { toString: () => firstLocation(trace.stack, isInLibrary) ?? 'an unknown location' };
}

export function isInLibrary(path: string): boolean {
  // On Windows, vitest writes stack paths with forward slashes.
  return normalize(path).startsWith(libraryRoot);
}

/** Returns whether a file belongs to this library or to an installed package. */
export function isInPackage(path: string): boolean {
  return isInLibrary(path) || /[\\/]node_modules[\\/]/.test(path);
}

/** Returns the stack from the caller of `callee`, with enough frames to reach the user's code. */
export function stackOf(callee: (...args: never[]) => unknown): string {
  const before = Error.stackTraceLimit;
  const trace: { stack?: unknown } = {};
  Error.stackTraceLimit = 40;
  Error.captureStackTrace(trace, callee);
  Error.stackTraceLimit = before;
  return String(trace.stack);
}

/** Matches `at f (file:1:2)` and `at async file:1:2`, but no frame without a line number. */
const frame = /^\s*at (?:async )?(?:.+? \()?(.+:\d+:\d+)\)?$/;

/**
 * Returns the first location in `stack` that is neither in Node nor skipped, such as
 * `src/a.ts:1:2`, relative to the working directory.
 *
 * @param isSkipped receives a frame's full path, and returns whether to skip the frame
 */
export function firstLocation(
  stack: unknown,
  isSkipped: (path: string) => boolean = () => false,
): string | null {
  // With a custom `Error.prepareStackTrace`, the stack may not be a string.
  const lines = typeof stack === 'string' ? stack.split('\n') : [];
  for (const line of lines) {
    // `load` adds a query to each module's URL.
    const place = frame.exec(line)?.[1]?.replace(/\?[^:]*lockmesh-process=\d+/, '');
    if (place === undefined || place.startsWith('node:')) continue;
    const path = place.startsWith('file:') ? fileURLToPath(place) : place;
    if (!isSkipped(path)) return relativeToCwd(path);
  }
  return null;
}

function relativeToCwd(path: string): string {
  if (!isAbsolute(path)) return path;
  const short = relative('', path);
  return short.startsWith('..') ? path : short;
}
