/**
 * Fetches the last run of each job for a Prometheus scrape. The runs come from the voters' records,
 * so they survive a deploy, and this process needs no list of job names.
 */

import type { PeerParts } from '../../peer/peer-parts.ts';
import { wait } from '../../peer/runtime/wait.ts';
import type { Asker } from '../observer/asker.ts';
import { reportJobs } from '../observer/jobs-report.ts';
import { listSchedules, type OwnSchedules } from '../observer/own-schedules.ts';
import { defaultTimeoutMs, peerWaitMsFor, type Selection } from '../observer/questions.ts';
import type { JobsReport } from '../observer/report.ts';
import { askForSchedules } from '../observer/schedules-report.ts';
import { serviceOf } from '../observer/service.ts';

/**
 * Maximum number of jobs that get their own series. Overdue jobs are listed first, so this limit
 * cannot prevent an alert on overdue jobs from firing.
 */
const jobsMax = 1_000;

const selection: Selection = { name: null, search: '', limit: jobsMax };

/** How long a scrape waits for the saved runs of other peers. */
const savedRunsMs = 100;

/**
 * Returns a function that fetches the jobs report, which all gauges of one scrape share. The report
 * is `null` on a member, if no run is known, or if the query fails.
 */
export function jobsReader(parts: PeerParts): () => Promise<JobsReport | null> {
  const { core, life, mesh, options, runtime } = parts;
  const asker = serviceOf(parts).asker(peerWaitMsFor(defaultTimeoutMs));
  // In single-host mode, any peer may have a saved run from before a full shutdown.
  const readSavedRuns = runtime.runDirectory ? savedRunsReader(asker) : async () => [];
  let reading: Promise<JobsReport | null> | undefined;
  return async () => {
    const isVoter = life.state !== 'closed' && mesh.options.voters.includes(options.id);
    const hasRecords = core.driver.node.records.names().length > 0;
    if (!isVoter || !(hasRecords || runtime.runDirectory)) return null;
    reading ??= reportJobs(asker, selection, readSavedRuns())
      .catch(() => null)
      .finally(() => {
        reading = undefined;
      });
    const report = await reading;
    return hasRecords || report?.total ? report : null;
  };
}

/**
 * Returns a function that fetches every peer's saved runs. While a peer is slow, it returns the
 * previous query's result instead of waiting. That result stays valid, because a saved run is
 * reported only until the job runs again.
 */
function savedRunsReader(asker: Asker): () => Promise<readonly OwnSchedules[]> {
  const { parts } = asker;
  const { runtime } = parts;
  let previous: readonly OwnSchedules[] = [];
  let isSlow = false;
  return async () => {
    const deadline = runtime.monotonic() + savedRunsMs;
    const ms = isSlow ? 0 : savedRunsMs;
    const lists = await wait<readonly OwnSchedules[]>({ runtime, ms }, (resolve) => {
      const onLists = (received: readonly OwnSchedules[]): void => {
        previous = received;
        isSlow = runtime.monotonic() > deadline;
        resolve(received);
      };
      askForSchedules(asker, selection).then(onLists, () => resolve(previous));
      return undefined;
    });
    if (lists !== undefined) return lists;
    isSlow = true;
    return [...previous, listSchedules(parts, selection)];
  };
}
