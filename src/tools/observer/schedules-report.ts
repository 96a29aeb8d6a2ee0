/**
 * Combines the instances' schedules with the recorded runs. A schedule may have changed since its
 * last run, or have no record because it is new or follows a full shutdown.
 */

import { isText, listOf } from '../../peer/codec/shapes.ts';
import type { InstanceJobs } from './instance-jobs.ts';
import type { OwnSchedules } from './own-schedules.ts';
import type { QueryClient } from './query-client.ts';
import { isOverdue, type ListedRun } from './voter-runs.ts';

/** Updates `next`, `overdue` and `scheduled`, unless some peer's schedules are unknown. */
export function withCurrentSchedules(
  runs: readonly ListedRun[],
  { isComplete, schedules }: InstanceJobs,
  wall: number,
): readonly ListedRun[] {
  if (!isComplete) return runs;
  const registrations = schedules.flatMap(({ registered = [] }) => registered);
  const byName = Map.groupBy(registrations, ({ name }) => name);
  return runs.map((run) => {
    const { fire, name, next: recorded } = run.job;
    if (recorded === undefined) return run;
    const times = byName.get(name)?.map(({ due, next }) => {
      // The recorded time stands if an instance has passed it without a run, as after downtime, or
      // is still at the recorded run.
      return due >= recorded || next <= Number(fire) ? recorded : next;
    });
    const next = times ? Math.min(...times) : recorded;
    const current = { next, overdue: isOverdue(next, wall), scheduled: times !== undefined };
    return { ...run, job: Object.assign({}, run.job, current) };
  });
}

/**
 * Merges the lists so that each job appears once. A job with a record is omitted, and a saved run
 * takes precedence over a planned one.
 */
export function mergeSchedules(
  lists: readonly OwnSchedules[],
  hasRecord: (job: string) => boolean,
): OwnSchedules {
  const saved = new Set(lists.flatMap((list) => list.saved).filter((name) => !hasRecord(name)));
  const runs = lists
    .flatMap((list) => list.runs)
    .filter(({ job }) => saved.has(job.name))
    .sort((one, other) => one.startedAt - other.startedAt);
  const planned = lists
    .flatMap((list) => list.planned)
    .filter(({ name }) => !hasRecord(name) && !saved.has(name))
    .sort((one, other) => other.next - one.next);
  return {
    planned: [...new Map(planned.map((job) => [job.name, job])).values()].sort((one, other) => {
      return Number(!one.overdue) - Number(!other.overdue) || (one.name < other.name ? -1 : 1);
    }),
    saved: [...saved],
    runs: [...new Map(runs.map((run) => [run.job.name, run])).values()],
  };
}

export async function askForJobNames(
  { ask }: QueryClient,
  voters: readonly string[],
): Promise<string[]> {
  const asking = voters.map((voter) => ask(voter, { type: 'job-names' }, listOf(isText)));
  return (await Promise.all(asking)).flatMap((answer) => answer?.value ?? []);
}
