/** Counts what became of a scenario's runs, and checks the counts against fixed bounds. */

import type { Scenario } from './scenarios.ts';

/** A line of the log that all instances share. Jobs are numbered from 0. */
export type Event =
  | { type: 'run'; job: number; delayMs: number }
  /** A `job-failed` or `job-skipped` warning named the job, or its call rejected. */
  | { type: 'report'; job: number; isSkip?: boolean }
  | { type: 'fault'; worker: string };

export interface Counts {
  /** Jobs that never started. */
  readonly lost: number;
  /** Lost jobs that were reported as skipped, so that no attempt had been recorded. */
  readonly skipped: number;
  /** Starts after a job's first. */
  readonly repeated: number;
  /** Lost jobs without a report. */
  readonly unreported: number;
  /** Jobs that first started more than `lateMs` after the batch was due. */
  readonly late: number;
}

const lateMs = 3_000;

/**
 * Returns the most runs that a peer may have recorded but not started (rule 15.37). A loaded
 * machine makes the work take longer, which only shrinks the real window.
 */
export function windowOf(workMs: number): number {
  return Math.min(64, 1 + Math.floor(50 / workMs));
}

export function countRuns(jobs: number, events: readonly Event[]): Counts {
  const runs = events.filter((it) => it.type === 'run');
  const runsByJob = Map.groupBy(runs, ({ job }) => job);
  const reports = events.filter((it) => it.type === 'report');
  const reported = new Set(reports.map(({ job }) => job));
  const skipped = new Set(reports.filter(({ isSkip }) => isSkip).map(({ job }) => job));
  return {
    lost: jobs - runsByJob.size,
    skipped: skipped.difference(runsByJob).size,
    repeated: runs.length - runsByJob.size,
    unreported: jobs - reported.union(runsByJob).size,
    late: [...runsByJob.values()].filter((all) => all.every((it) => it.delayMs > lateMs)).length,
  };
}

/** Returns the bounds that the counts break. Late runs depend on the machine, and break none. */
export function brokenBounds(
  { fault, kind, workMs, workers }: Pick<Scenario, 'fault' | 'kind' | 'workMs' | 'workers'>,
  { lost, repeated, skipped, unreported }: Counts,
): string[] {
  // A scenario without a fault gets a window too, because a loaded machine can pause an instance.
  const lostMax = kind === 'singleton' && fault?.type === 'exit' ? 0 : windowOf(workMs);
  const hasSurvivor = workers > 1 || (fault?.type !== 'kill' && fault?.type !== 'exit');
  // After a crash of all instances, nothing proves that the rest of a batch has not started. Those
  // runs were never in the window, and must be reported instead (rule 15.29).
  const fromWindow = kind === 'schedule' && !hasSurvivor ? lost - skipped : lost;
  const broken: string[] = [];
  if (repeated > 0) broken.push(`${repeated} repeated`);
  if (fromWindow > lostMax) broken.push(`${fromWindow} lost, but the bound is ${lostMax}`);
  if (kind === 'schedule' && unreported > 0) broken.push(`${unreported} unreported`);
  return broken;
}
