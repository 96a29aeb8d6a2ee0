/** Matchers for simulations. They work with vitest's `expect` and with compatible libraries. */

import { throwInvalid } from '../input/argument-checks.ts';
import { Sim } from '../scenario/sim.ts';
import { SimTimeoutError } from '../state/sim-errors.ts';
import type { SimReport } from './run-sim.ts';

/** The matchers that `lockmesh/sim/vitest` adds. */
export interface SimMatchers {
  /**
   * Heals all faults in a `Sim`, then asserts that the mesh converges within `ms` milliseconds of
   * virtual time. The mesh has converged when every node is up, and every peer is ready and reports
   * each voter's state as `voting`. This matcher is asynchronous, so you must await it.
   *
   * @example
   * ```ts
   * import 'lockmesh/sim/vitest';
   * import { expect } from 'vitest';
   *
   * sim.node('a').crash();
   * await expect(sim).toConvergeWithin(30_000);
   * ```
   */
  toConvergeWithin(ms: number): Promise<void>;
  /**
   * Asserts that a `Sim` or a `SimReport` has reached the given goal.
   *
   * @example
   * ```ts
   * import 'lockmesh/sim/vitest';
   * import { expect } from 'vitest';
   *
   * sim.node('a').crash();
   * sim.sometimes('a is down', !sim.node('a').isUp);
   * expect(sim).toHaveWitnessed('a is down');
   * ```
   */
  toHaveWitnessed(goal: string): void;
}

/** The result of a matcher. */
export interface SimVerdict {
  /** Whether the value matches. */
  readonly pass: boolean;
  /** Returns the message to show if the assertion fails. */
  readonly message: () => string;
}

/** The simulator's custom matchers, ready to be passed to `expect.extend`. */
export const simMatchers = {
  async toConvergeWithin(received: unknown, ms: number): Promise<SimVerdict> {
    if (!(received instanceof Sim))
      return throwInvalid('run the matcher', 'toConvergeWithin expects a Sim', received);
    try {
      await received.converge(ms);
      return { pass: true, message: () => `The mesh converged within ${ms} ms` };
    } catch (error) {
      if (!(error instanceof SimTimeoutError)) throw error;
      return { pass: false, message: () => `The mesh did not converge: ${error.message}` };
    }
  },

  toHaveWitnessed(received: unknown, goal: string): SimVerdict {
    if (!hasWitnessed(received)) {
      return throwInvalid(
        'run the matcher',
        'toHaveWitnessed expects a Sim or a SimReport',
        received,
      );
    }
    const { witnessed } = received;
    const known = witnessed.map((each) => JSON.stringify(each)).join(', ') || 'none';
    const pass = witnessed.includes(goal);
    const outcome = pass ? 'not to be reached' : 'to be reached';
    return {
      pass,
      message: () =>
        `Expected the goal ${JSON.stringify(goal)} ${outcome}. Goals reached: ${known}`,
    };
  },
};

function hasWitnessed(value: unknown): value is Pick<SimReport, 'witnessed'> {
  const isObject = typeof value === 'object' && value !== null;
  return isObject && 'witnessed' in value && Array.isArray(value.witnessed);
}
