/** Decides how long a singleton call waits for a quorum (rule 15.36). */

import type { PeerContext } from '../../driver/peer-context.ts';
import type { JobCall } from './job-call.ts';

/** One lease to lose the old mesh, one to open the new one, and one to spare (rule 13.7). */
const bootstrapLeases = 3;

export function hasTimedOut(context: PeerContext, call: JobCall): boolean {
  const waitedMs = context.runtime.monotonic() - call.start.at;
  return waitedMs > Math.max(context.mesh.options.leaseMs, bootstrapWaitMs(context, call));
}

function bootstrapWaitMs({ mesh, options }: PeerContext, call: JobCall): number {
  if (options.discovery === null) return 0;
  const { job, occurrence, start, tally } = call;
  const bootstrapMs = options.discovery.delayMs + bootstrapLeases * mesh.options.leaseMs;
  // After `remember`, the voters may have dropped the record of a different instance's run.
  if (occurrence.kind === 'text') return Math.min(bootstrapMs, job.rememberMs);
  // Calls without a due time are only counted, against a limited number of recorded runs.
  const isCounted = occurrence.kind === 'untimed' || occurrence.isNow;
  return isCounted && start.at < tally.latestCallAt ? 0 : bootstrapMs;
}
