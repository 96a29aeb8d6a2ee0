/**
 * Searches jobs by name, for the CLI and the dashboard. A search ignores case and surrounding
 * spaces, and the job with exactly the given name is always listed first.
 */

import { listedName } from '../../peer/jobs/records/record-names.ts';
import type { JobsOptions } from '../observer/observer.ts';
import type { JobsReport } from '../observer/report.ts';
import { countJobs, hasRun, type ListedJob, listedJobs } from './job-rows.ts';

export interface FoundJobs {
  readonly report: JobsReport;
  /** The jobs in display order. */
  readonly listed: readonly ListedJob[];
}

export async function searchJobs(
  ask: (options: JobsOptions) => Promise<JobsReport>,
  text: string,
  limit: number,
): Promise<FoundJobs> {
  // A very long name is listed in a shortened form.
  const search = listedName(text.trim());
  const found = await ask({ search, limit });
  const listed = listedJobs(found);
  let exact = listed.find(({ name }) => name === search);
  if (exact === undefined && search !== '' && listed.length < countJobs(found))
    [exact] = listedJobs(await ask({ name: search }));
  exact ??= listed.find(({ name }) => name.toLowerCase() === search.toLowerCase());
  if (exact === undefined) return { report: found, listed };
  const report = hasRun(exact)
    ? { ...found, jobs: startingWith(exact, found.jobs) }
    : { ...found, planned: startingWith(exact, found.planned ?? []) };
  return { report, listed: startingWith(exact, listed) };
}

function startingWith<Job extends ListedJob>(first: Job, jobs: readonly Job[]): Job[] {
  return [first, ...jobs.filter(({ name }) => name !== first.name)];
}
