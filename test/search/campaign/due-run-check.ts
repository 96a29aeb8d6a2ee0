/**
 * The `schedule-reported` check: each due run of a job has started, or a warning has reported it.
 * It sees only what an application sees, which is the calls of the work and the warnings.
 */

import type { SimProcess } from '../../../src/sim/index.ts';
import type { JudgedRun } from './judged-run.ts';

/** An instance waits this long for an older instance, before it reports a run (rule 15.31). */
export const reportMs = 10_000;

export class DueRunCheck {
  readonly #run: JudgedRun;
  readonly #name: string;
  readonly #started = new Set<number>();
  readonly #failed = new Set<number>();
  /** Each `job-skipped` warning covers the due times from `from` to just before `until`. */
  readonly #skipped: { readonly from: number; readonly until: number }[] = [];
  /** When a warning last said that the job may have been missed. */
  #suspectedAt = 0;

  constructor(run: JudgedRun, name: string) {
    this.#run = run;
    this.#name = name;
  }

  /** Collects the warnings of a process. */
  watch({ peer, wall }: SimProcess): void {
    peer.on('warning', ({ due, job, message, type }) => {
      if (type === 'job-skipped' && message.includes('may have been missed')) {
        if (message.includes(`"${this.#name}"`)) this.#suspectedAt = wall();
        return;
      }
      if (job !== this.#name || due === undefined) return;
      if (type === 'job-failed') this.#failed.add(+due);
      if (type !== 'job-skipped') return;
      // The run with which a job resumes is not skipped. Only the message names it.
      const resumed = /resumed with the run scheduled for (\S+Z)/.exec(message)?.[1];
      const last = /runs scheduled from \S+ to (\S+Z)/.exec(message)?.[1];
      const until = resumed ? Date.parse(resumed) : (last ? Date.parse(last) : +due) + 1;
      this.#skipped.push({ from: +due, until });
    });
  }

  onStart(due: number): void {
    this.#started.add(due);
  }

  hasStarted(due: number): boolean {
    return this.#started.has(due);
  }

  hasFailed(due: number): boolean {
    return this.#failed.has(due);
  }

  /** Whether an instance without history has warned that the run may have been missed. */
  isSuspected(due: number): boolean {
    return this.#suspectedAt >= due;
  }

  /** The number of warnings that have reported the run as skipped. */
  skipsOf(due: number): number {
    return this.#skipped.filter(({ from, until }) => from <= due && due < until).length;
  }

  isAccountedFor(due: number): boolean {
    return this.hasStarted(due) || this.hasFailed(due) || this.skipsOf(due) > 0;
  }

  require(due: number): void {
    const what = `Job ${this.#name}: the run due at ${due} has neither started nor been reported`;
    this.#run.check('schedule-reported', this.isAccountedFor(due), what);
  }
}
