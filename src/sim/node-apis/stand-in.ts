/** The type of a simulated version of one of Node's functions. */

import type { Clock } from '../world/run-context.ts';

export interface StandInCall {
  readonly clock: Clock;
  /** The object whose method was called. */
  readonly self: unknown;
  /** Calls Node's own function, so that it validates the arguments. */
  real(...args: unknown[]): unknown;
}

/** Takes the arguments of the function that it replaces. */
export type StandIn = (call: StandInCall, ...args: never[]) => unknown;
