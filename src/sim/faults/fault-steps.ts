/** Begins each drawn fault at its time, or at its point of the protocol. */

import type { Host } from '../world/host.ts';
import type { Kernel } from '../world/kernel.ts';
import type { Passing, Points } from '../world/point.ts';
import type { Fault, FaultStep, When } from './fault.ts';
import type { Faults } from './faults.ts';

interface FaultStepsSetup {
  readonly kernel: Kernel;
  readonly hosts: readonly Host[];
  readonly faults: Faults;
  readonly points: Points;
}

export class FaultSteps {
  /** A fault is left out if this returns `false` at its time. */
  admits: (fault: Fault) => boolean = () => true;
  readonly #setup: FaultStepsSetup;
  #isOver = false;

  constructor(setup: FaultStepsSetup) {
    this.#setup = setup;
  }

  /** Schedules the faults. Their times count from now. */
  arm(steps: readonly FaultStep[]): void {
    for (const [index, step] of steps.entries()) this.#armOne(step, index);
  }

  /** No further fault begins. Active faults continue. */
  stop(): void {
    this.#isOver = true;
  }

  #armOne({ when, act }: FaultStep, index: number): void {
    const { kernel, points } = this.#setup;
    const run = (): void => {
      if (this.#isOver || !this.admits(act)) return;
      kernel.hash.word(index);
      this.#setup.faults.apply(act);
    };
    if ('atMs' in when) {
      kernel.after(when.atMs * 1_000, { kind: 'fault', actor: null, detail: act.do, run });
      return;
    }
    let left = when.nth;
    points.listen((passing) => {
      if (this.#isOver) return true;
      if (!this.#isMeant(when, passing)) return false;
      left -= 1;
      if (left === 0) run();
      return left === 0;
    });
  }

  #isMeant(when: Exclude<When, { atMs: number }>, { point, host }: Passing): boolean {
    if (point !== when.point) return false;
    return when.host === null || this.#setup.hosts[when.host] === host;
  }
}
