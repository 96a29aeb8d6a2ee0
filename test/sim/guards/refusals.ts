/**
 * Helpers that check whether the guards of a simulated run block a call.
 */

import { RealWorldError } from '../../../src/sim/call-sites/real-world-error.ts';
import { runGuarded } from '../../../src/sim/guards/guards.ts';

/** Returns the error that the call throws inside a run. Throws if the call is allowed. */
export function refusal(call: () => unknown): RealWorldError {
  try {
    runGuarded(call);
  } catch (error) {
    if (error instanceof RealWorldError) return error;
    throw error;
  }
  throw new Error('The call was allowed');
}

/** Whether the call is allowed in the current context. */
export function outcomeOf(call: () => unknown): 'allowed' | 'refused' {
  try {
    call();
    return 'allowed';
  } catch (error) {
    if (error instanceof RealWorldError) return 'refused';
    throw error;
  }
}
