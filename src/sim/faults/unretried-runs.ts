/**
 * Counts the runs and writes of jobs without retries. They get no faults of their own, so an
 * ordinary fault can end a job's only run before its later writes have been tested.
 */

import type { WatchedAttempt } from '../../peer/runtime/runtime.ts';
import type { PointEvent } from '../world/point.ts';
import type { Process } from '../world/process.ts';

export interface JobWrites {
  /** The number of runs during which their process has written. */
  runs: number;
  /** The most kinds of writes that one run has made. */
  kindsMax: number;
  /** Whether a run that has written has also succeeded. */
  hasSucceeded: boolean;
}

interface Run {
  readonly process: Process;
  readonly kinds: Set<string>;
  /** Whether its process has written. A driver's queue may have done so for the job. */
  hasWritten: boolean;
}

export class UnretriedRuns {
  readonly writes: Map<string, JobWrites> = new Map();
  readonly #running = new Map<WatchedAttempt, Run>();

  async run(process: Process, attempt: WatchedAttempt, work: () => unknown): Promise<unknown> {
    const run: Run = { process, kinds: new Set(), hasWritten: false };
    this.#running.set(attempt, run);
    try {
      const result = await work();
      if (run.kinds.size > 0 && !attempt.signal.aborted) this.#of(attempt).hasSucceeded = true;
      return result;
    } finally {
      this.#running.delete(attempt);
    }
  }

  /** A run gets the writes in its async context, and the kinds that are new to the service. */
  addWrite({ attempt: writer, host }: PointEvent, kind: string, isNew: boolean): void {
    for (const [attempt, run] of this.#running) {
      if (run.process !== host.process) continue;
      const writes = this.#of(attempt);
      if (!run.hasWritten) writes.runs += 1;
      run.hasWritten = true;
      if (writer === attempt || (writer === undefined && isNew)) run.kinds.add(kind);
      writes.kindsMax = Math.max(writes.kindsMax, run.kinds.size);
    }
  }

  #of({ job }: WatchedAttempt): JobWrites {
    const writes = this.writes.get(job) ?? { runs: 0, kindsMax: 0, hasSucceeded: false };
    this.writes.set(job, writes);
    return writes;
  }
}
