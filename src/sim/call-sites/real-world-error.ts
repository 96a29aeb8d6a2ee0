/** The error for a call that uses real time, randomness or I/O in a simulated run. */

import { recognizeAcrossCopies } from '../../peer/api/across-copies.ts';
import { firstLocation, isInLibrary, isInPackage, stackOf } from './call-site.ts';
import { packageOf } from './package-name.ts';

export const mockAdvice = 'mock the client, and call sim.request() in the mock';

/** A blocked call, and what to use instead. */
export interface RefusedCall {
  /** The function's name as written in code, such as `Math.random` or `fs.promises.readFile`. */
  readonly label: string;
  /** The suggested fix, starting with a verb, such as `use sim.sleep`. */
  readonly instead: string;
  /** The suggested fix if a package made the call, because users cannot edit its code. */
  readonly insteadInPackage?: string;
}

/**
 * Thrown when code in a simulation uses the real network, child processes, a real peer or a real
 * timer. These calls are blocked because they could make two runs with the same seed behave
 * differently.
 */
export class RealWorldError extends Error {
  override readonly name = 'RealWorldError';
  /** A stable error code. Check this instead of the message, which may change. */
  readonly code = 'ERR_SIM_REAL_WORLD';
  /** Name of the function that was called, such as `net.connect`. */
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
  constructor(call: RefusedCall, callee: (...args: never[]) => unknown) {
    const { label } = call;
    const stack = stackOf(callee);
    const callSite = firstLocation(stack, isInLibrary);
    const name = packageOf(callSite ?? '');
    const instead = name === undefined ? call.instead : packageAdvice(call, name, stack);
    const place = callSite === null ? byNode : `called at ${callSite}`;
    super(`Cannot call ${label} in a simulation: ${instead} (${place})`);
    this.call = label;
    this.callSite = callSite;
    Error.captureStackTrace(this, callee);
  }
}

function packageAdvice(call: RefusedCall, name: string, stack: string): string {
  const needsEdit = /this call|at each call/.test(call.instead);
  const avoid = 'turn off the feature that needs it in the test, or mock the package';
  const advice = call.insteadInPackage ?? (needsEdit ? avoid : call.instead);
  const use = firstLocation(stack, isInPackage);
  return `${advice}. The package "${name}" made the call${use ? ` for your code at ${use}` : ''}`;
}

/** Shown if the stack has no user code, as when Node loads a module or invokes a callback. */
const byNode = 'the call came from Node itself, possibly while loading a dynamic import';

recognizeAcrossCopies({ RealWorldError });
