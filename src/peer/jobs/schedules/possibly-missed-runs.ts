/** Collects the runs that a cold start may have missed into a single warning (rule 15.31). */

import type { PeerContext } from '../../driver/peer-context.ts';
import type { Timer } from '../../runtime/runtime.ts';
import { type DueRun, possiblyMissedWarning } from './schedule-warnings.ts';

/** The warning is emitted once no job has been added for this long. */
const quietMs = 1_000;

export class PossiblyMissedRuns {
  readonly #context: PeerContext;
  readonly #runs: DueRun[] = [];
  #timer: Timer | undefined;

  constructor(context: PeerContext) {
    this.#context = context;
  }

  add(run: DueRun): void {
    this.#runs.push(run);
    this.#timer?.cancel();
    this.#timer = this.#context.runtime.setTimer(quietMs, () => this.flush());
  }

  flush(): void {
    this.#timer?.cancel();
    if (this.#runs.length > 0)
      this.#context.warnings.warn(possiblyMissedWarning(this.#runs.splice(0)));
  }
}
