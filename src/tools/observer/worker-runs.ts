/**
 * Reports running workers. The voters record only a worker's failures, so its current run comes
 * from the instance that runs it (rule 15.28).
 */

import { listedName } from '../../peer/jobs/records/record-names.ts';
import type { PeerParts } from '../../peer/peer-parts.ts';
import type { Selection } from './queries.ts';
import type { JobReport } from './report.ts';
import { type ListedRun, matcherOf, withinBytes } from './voter-runs.ts';

export function listWorkers({ options, workers }: PeerParts, selection: Selection): ListedRun[] {
  const isWanted = matcherOf(selection);
  const runs = [...workers].flatMap(({ currentRun, name: lock }) => {
    const name = listedName(lock);
    if (currentRun === null || !isWanted(name)) return [];
    const { startedAt, token, tookMs } = currentRun;
    const job: JobReport = {
      name,
      fire: null,
      startedAt,
      peer: options.id,
      outcome: tookMs === null ? 'running' : 'succeeded',
      tookMs,
      lock,
      intervalMs: null,
      overdue: false,
      failures: 0,
      worker: true,
    };
    return { job, token, startedAt };
  });
  return withinBytes(runs);
}

/** Adds each worker's latest run. A worker keeps its recorded failures until it has recovered. */
export function withWorkers(
  runs: readonly ListedRun[],
  workers: readonly ListedRun[],
): ListedRun[] {
  const byName = new Map(runs.map((run) => [run.job.name, run]));
  for (const run of workers) {
    const known = byName.get(run.job.name);
    if (known && (known.token >= run.token || known.job.scheduled)) continue;
    const { failures, lastError, worker } = known?.job ?? run.job;
    const health = worker && failures ? { failures, lastError, failedBefore: true } : {};
    byName.set(run.job.name, { ...run, job: { ...run.job, ...health } });
  }
  return [...byName.values()];
}
