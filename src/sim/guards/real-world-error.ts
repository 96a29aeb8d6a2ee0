/** The error for a call that uses real time, randomness or I/O in a simulated run. */

import { recognizeAcrossCopies } from '../../peer/api/across-copies.ts';
import { firstLocation } from '../call-site.ts';

/** A blocked call, and what to use instead. */
export interface RefusedCall {
  /** The function's name as written in code, such as `Math.random` or `fs.promises.readFile`. */
  readonly label: string;
  /** The suggested fix, starting with a verb, such as `use sim.sleep`. */
  readonly instead: string;
}

/**
 * Thrown when code in a simulation uses real timers, random numbers, sockets, child processes,
 * files or `process.hrtime`. These calls are blocked because they could make two runs with the same
 * seed behave differently. Synchronous file system calls are still allowed, as is `fs.write`, which
 * loggers depend on.
 */
export class RealWorldError extends Error {
  override readonly name = 'RealWorldError';
  /** A stable error code. Check this instead of the message, which may change. */
  readonly code = 'ERR_SIM_REAL_WORLD';
  /** Name of the function that was called, such as `Math.random`. */
  readonly call: string;
  /**
   * Source location of the call, relative to the working directory, such as `src/service.ts:12:3`.
   * It is `null` if Node itself made the call.
   */
  readonly callSite: string | null;

  /**
   * @internal
   * @param callee the function that was called. The stack trace starts at its caller.
   */
  constructor({ label, instead }: RefusedCall, callee: (...args: never[]) => unknown) {
    const callSite = callSiteOf(callee);
    const place = callSite === null ? byNode : `called at ${callSite}`;
    super(`Cannot call ${label} in a simulation: ${instead} (${place})`);
    this.call = label;
    this.callSite = callSite;
    Error.captureStackTrace(this, callee);
  }
}

/** Shown if the stack has no user code, as when Node loads a module or invokes a callback. */
const byNode = 'the call came from Node itself, possibly while loading a dynamic import';

/** Enough stack frames to get past Node and libraries to the user's code. */
const framesMax = 40;

function callSiteOf(callee: (...args: never[]) => unknown): string | null {
  const before = Error.stackTraceLimit;
  const trace: { stack?: unknown } = {};
  Error.stackTraceLimit = framesMax;
  Error.captureStackTrace(trace, callee);
  Error.stackTraceLimit = before;
  return firstLocation(trace.stack);
}

recognizeAcrossCopies({ RealWorldError });
