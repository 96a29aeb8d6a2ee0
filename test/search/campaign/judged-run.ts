/** The base class of all campaign runs: a simulation that any check can fail immediately. */

import { type Sim, Violation } from '../../../src/sim/index.ts';

export class JudgedRun {
  readonly sim: Sim;
  protected readonly fail: (error: unknown) => void;

  constructor(sim: Sim, fail: (error: unknown) => void) {
    this.sim = sim;
    this.fail = fail;
  }

  /** Fails the run in the name of `check`, unless `isTrue`. */
  check(check: string, isTrue: boolean, message: string): void {
    const { now } = this.sim;
    if (!isTrue) this.fail(new Violation(check, `At ${now} ms: ${message}`, now));
  }
}
