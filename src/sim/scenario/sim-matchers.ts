/** Matchers for simulations. They work with vitest's `expect` and with compatible libraries. */

import { refuse } from '../refusals.ts';
import type { SimReport } from '../run/run-sim.ts';
import { SimTimeoutError } from '../run/sim-errors.ts';
import { Sim } from './sim.ts';

/** The matchers that `lockmesh/sim/vitest` adds. */
export interface SimMatchers {
  /**
   * Ends all faults of a `Sim`. Expects that within `ms` of virtual time every node is up, is
   * ready, and sees every voter vote. Await the result.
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
   * Expects that a `Sim` or a `SimReport` has reached the goal.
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
  /** Returns the text to show if the expectation fails. */
  readonly message: () => string;
}

/** The matchers, in the form that `expect.extend` takes. */
export const simMatchers = {
  async toConvergeWithin(received: unknown, ms: number): Promise<SimVerdict> {
    if (!(received instanceof Sim))
      return refuse('expect', 'toConvergeWithin takes a Sim', received);
    try {
      await received.converge(ms);
      return { pass: true, message: () => `The mesh converges within ${ms} ms` };
    } catch (error) {
      if (!(error instanceof SimTimeoutError)) throw error;
      return { pass: false, message: () => `The mesh does not converge: ${error.message}` };
    }
  },

  toHaveWitnessed(received: unknown, goal: string): SimVerdict {
    if (!hasWitnessed(received)) {
      return refuse('expect', 'toHaveWitnessed takes a Sim or a SimReport', received);
    }
    const { witnessed } = received;
    const known = witnessed.map((each) => JSON.stringify(each)).join(', ') || 'nothing';
    return {
      pass: witnessed.includes(goal),
      message: () => `${JSON.stringify(goal)} is expected; witnessed: ${known}`,
    };
  },
};

function hasWitnessed(value: unknown): value is Pick<SimReport, 'witnessed'> {
  const isObject = typeof value === 'object' && value !== null;
  return isObject && 'witnessed' in value && Array.isArray(value.witnessed);
}
