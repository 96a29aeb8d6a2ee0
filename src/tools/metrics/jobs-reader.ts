/**
 * Fetches the last run of each job for a Prometheus scrape. The runs come from the voters' records,
 * so they survive a deploy, and this process needs no list of job names.
 */

import type { PeerParts } from '../../peer/peer-parts.ts';
import { observePeer } from '../observer/observe-peer.ts';
import type { JobsReport } from '../observer/report.ts';

/**
 * Maximum number of jobs that get their own series. Overdue jobs are listed first, so this limit
 * cannot prevent an alert on overdue jobs from firing.
 */
const jobsMax = 1_000;

/**
 * Returns a function that fetches the jobs report, which all gauges of one scrape share. The report
 * is `null` on a member, if no run is known, or if the query fails.
 */
export function jobsReader({
  core,
  mesh,
  options,
  peer,
  runtime,
}: PeerParts): () => Promise<JobsReport | null> {
  let reading: Promise<JobsReport | null> | undefined;
  return async () => {
    const isVoter = mesh.options.voters.includes(options.id);
    const hasRecords = core.driver.node.records.names().length > 0;
    // In single-host mode, any peer may have a saved run from before a full shutdown.
    if (!isVoter || !(hasRecords || runtime.runDirectory)) return null;
    reading ??= observePeer(peer)
      .jobs({ limit: jobsMax })
      .catch(() => null)
      .finally(() => {
        reading = undefined;
      });
    const report = await reading;
    return hasRecords || report?.total ? report : null;
  };
}
