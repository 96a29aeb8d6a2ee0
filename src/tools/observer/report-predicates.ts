/** Evaluates the conditions in a report on which all tools must agree. */

import type { PeerStatus } from '../../peer/api/status.ts';
import type { JobReport, PlannedJob } from './report.ts';

/**
 * Returns whether the peer has a quorum. With `discover`, it can have one while still `starting`,
 * because it becomes ready only when the mesh is settled (rule 13.11).
 */
export function hasQuorum({ discovery, groups, state, voters }: PeerStatus): boolean {
  if (state !== 'starting' || discovery === null) return state === 'ready';
  return voters.length > 0 && groups.quorate > 0;
}

/** Returns whether a job needs attention. */
export function isTroubled(job: JobReport | PlannedJob): boolean {
  if (job.overdue) return true;
  if (!('outcome' in job)) return false;
  return job.failedBefore || job.outcome === 'failed' || job.outcome === 'unreported';
}
