/** Counts what became of a scenario's runs, and checks the counts against fixed bounds. */

import type { Scenario } from './scenarios.ts';

/** A line of the log that all instances share. Jobs are numbered from 0. */
export type Event =
  | { type: 'run'; job: number; delayMs: number }
  /** A `job-failed` or `job-skipped` warning named the job, or its call rejected. */
  | { type: 'report'; job: number }
  | { type: 'fault'; worker: string };

export interface Counts {
  /** Jobs that never started. */
  readonly lost: number;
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
  const reported = new Set(events.filter((it) => it.type === 'report').map(({ job }) => job));
  return {
    lost: jobs - runsByJob.size,
    repeated: runs.length - runsByJob.size,
    unreported: jobs - reported.union(runsByJob).size,
    late: [...runsByJob.values()].filter((all) => all.every((it) => it.delayMs > lateMs)).length,
  };
}

/** Returns the bounds that the counts break. Late runs depend on the machine, and break none. */
export function brokenBounds(
  { fault, kind, workMs, workers }: Pick<Scenario, 'fault' | 'kind' | 'workMs' | 'workers'>,
  { lost, repeated, unreported }: Counts,
): string[] {
  // A scenario without a fault gets a window too, because a loaded machine can pause an instance.
  const lostMax = kind === 'singleton' && fault?.type === 'exit' ? 0 : windowOf(workMs);
  const hasSurvivor = workers > 1 || (fault?.type !== 'kill' && fault?.type !== 'exit');
  const broken: string[] = [];
  if (repeated > 0) broken.push(`${repeated} repeated`);
  if (lost > lostMax) broken.push(`${lost} lost, but the bound is ${lostMax}`);
  if (kind === 'schedule' && hasSurvivor && unreported > 0) {
    broken.push(`${unreported} unreported, although an instance survived`);
  }
  return broken;
}
