/** Captures where the application requested a lock, so that warnings can show the location. */

/** A stack trace. V8 formats it on first read, and until then may retain the caller's objects. */
export interface CallSite {
  readonly stack?: string;
}

/** Default stack depth: enough for this library's frames and a few of the caller's. */
const framesMax = 20;

const shownMax = 3;

export function captureCallSite(frames: number = framesMax): CallSite {
  const callSite: CallSite = {};
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = frames;
  Error.captureStackTrace(callSite);
  Error.stackTraceLimit = stackTraceLimit;
  return callSite;
}

/**
 * Formats the caller's frames, as in `run (/app/jobs.js:12:20), main (/app/main.js:3:1)`. Returns
 * `null` if there are none.
 */
export function describeCallSite({ stack }: CallSite): string | null {
  const frames = typeof stack === 'string' ? stack.split('\n    at ').slice(1) : [];
  // Derive the library's directory from the first frame, which is in this file. It is the bundle's
  // directory, or the parent of `locks` when running from source.
  const own = /[^( ]*[/\\]/.exec(frames[0] ?? '')?.[0].replace(/(?<=peer.)locks.$/, '');
  const isOfCaller = (frame: string): boolean => {
    return !(own !== undefined && frame.includes(own)) && !/\(?(node:|<anonymous>)/.test(frame);
  };
  return frames.filter(isOfCaller).slice(0, shownMax).join(', ') || null;
}
