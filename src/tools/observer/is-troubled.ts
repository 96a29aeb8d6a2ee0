/** Decides whether a job needs attention. */

import type { JobReport, PlannedJob } from './report.ts';

export function isTroubled(job: JobReport | PlannedJob): boolean {
  if (job.overdue) return true;
  if (!('outcome' in job)) return false;
  return job.failedBefore || job.outcome === 'failed' || job.outcome === 'unreported';
}
