/**
 * Reads the last runs of jobs for a scrape. The voters keep them, so they outlast a deploy, and
 * this process keeps no list of names.
 */

import type { PeerParts } from '../../peer/peer-parts.ts';
import { observePeer } from '../observer/observe-peer.ts';
import type { JobsReport } from '../observer/report.ts';

/** The most jobs with series. Overdue jobs come first, so the alert finds one among any number. */
const jobsMax = 1_000;

/** The gauges of one scrape share one report. It is `null` for a member, or without an answer. */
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
