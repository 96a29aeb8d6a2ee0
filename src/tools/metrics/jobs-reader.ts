/**
 * Fetches the last run of each job for a Prometheus scrape. The runs come from the voters' records,
 * so they survive a deploy, and this process needs no list of job names.
 */

import type { PeerParts } from '../../peer/peer-parts.ts';
import { wait } from '../../peer/runtime/wait.ts';
import { askInstances, type InstanceJobs } from '../observer/instance-jobs.ts';
import { reportJobs } from '../observer/jobs-report.ts';
import { listSchedules } from '../observer/own-schedules.ts';
import { defaultTimeoutMs, peerWaitMsFor, type Selection } from '../observer/queries.ts';
import type { QueryClient } from '../observer/query-client.ts';
import type { JobsReport } from '../observer/report.ts';
import { serviceOf } from '../observer/service.ts';
import { listWorkers } from '../observer/worker-runs.ts';

/**
 * Maximum number of jobs that get their own series. Failed and overdue jobs are listed first, so
 * healthy jobs cannot prevent an alert from firing.
 */
const jobsMax = 1_000;

const selection: Selection = { name: null, search: '', limit: jobsMax };

/** How long a scrape waits for the schedules and workers of other peers. */
const instancesMs = 100;

/**
 * Returns a function that fetches the jobs report, which all gauges of one scrape share. The report
 * is `null` on a member, if no job is known, or if the query fails.
 */
export function jobsReader(parts: PeerParts): () => Promise<JobsReport | null> {
  const { core, lifecycle, mesh, options } = parts;
  const client = serviceOf(parts).client(peerWaitMsFor(defaultTimeoutMs));
  const readInstances = instancesReader(client);
  let reading: Promise<JobsReport | null> | undefined;
  const read = async (): Promise<JobsReport | null> => {
    const report = await reportJobs(client, selection, readInstances());
    const { records } = core.driver.node;
    // Listing the names is slow, so it comes last. Only it includes the expired records.
    const isKnown = report.total || report.planned || records.size || records.names().length;
    return isKnown ? report : null;
  };
  return async () => {
    if (lifecycle.state === 'closed' || !mesh.options.voters.includes(options.id)) return null;
    reading ??= read()
      .catch(() => null)
      .finally(() => {
        reading = undefined;
      });
    return await reading;
  };
}

/**
 * Returns a function that fetches every peer's schedules and workers. While a peer is slow, it
 * returns the previous query's result instead of waiting. A later record takes precedence over it.
 */
function instancesReader(client: QueryClient): () => Promise<InstanceJobs> {
  const { parts } = client;
  const { runtime } = parts;
  let previous: InstanceJobs = { schedules: [], isComplete: false, workers: [] };
  let isSlow = false;
  return async () => {
    const deadline = runtime.monotonic() + instancesMs;
    const ms = isSlow ? 0 : instancesMs;
    const fresh = await wait<InstanceJobs>({ runtime, ms }, (resolve) => {
      const onResult = (received: InstanceJobs): void => {
        previous = received;
        isSlow = runtime.monotonic() > deadline;
        resolve(received);
      };
      askInstances(client, selection).then(onResult, () => resolve(previous));
      return undefined;
    });
    if (fresh !== undefined) return fresh;
    isSlow = true;
    return {
      schedules: [...previous.schedules, listSchedules(parts, selection)],
      isComplete: previous.isComplete,
      workers: [...previous.workers, ...listWorkers(parts, selection)],
    };
  };
}
