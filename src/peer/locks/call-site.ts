/**
 * Finds the application's frames in the stack of a call.
 */

/** A stack that V8 formats when it is first read. Until then it may keep objects of the caller. */
export interface CallSite {
  readonly stack?: string;
}

/** Enough for the calls within this library, and a few around them. */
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

/** E.g. `run (/app/jobs.js:12:20), main (/app/main.js:3:1)`; `null` if no caller is seen. */
export function describeCallSite({ stack }: CallSite): string | null {
  const frames = typeof stack === 'string' ? stack.split('\n    at ').slice(1) : [];
  // The first frame is in this file: in the folder of the bundle, or in `locks` among the sources.
  const own = /[^( ]*[/\\]/.exec(frames[0] ?? '')?.[0].replace(/(?<=peer.)locks.$/, '');
  const isOfCaller = (frame: string): boolean => {
    return !(own !== undefined && frame.includes(own)) && !/\(?(node:|<anonymous>)/.test(frame);
  };
  return frames.filter(isOfCaller).slice(0, shownMax).join(', ') || null;
}
