/** Decides how long a singleton call waits for a quorum (rule 15.36). */

import type { PeerContext } from '../../driver/peer-context.ts';
import type { CallStart } from '../records/record-access.ts';
import type { CallTally } from './call-tally.ts';
import type { Occurrence } from './occurrence.ts';

interface WaitingCall {
  readonly job: { readonly rememberMs: number };
  readonly occurrence: Occurrence;
  readonly start: CallStart;
  readonly tally: CallTally;
}

/** One lease to lose the old mesh, one to open the new one, and one to spare (rule 13.7). */
const bootstrapLeases = 3;

export function hasTimedOut(context: PeerContext, call: WaitingCall): boolean {
  const waitedMs = context.runtime.monotonic() - call.start.at;
  return waitedMs > Math.max(context.mesh.options.leaseMs, longWaitMs(context, call));
}

/**
 * Returns how long a call with a string ID may wait. The ID's record must outlast `remember` by
 * that time, so the limit of a tenth keeps such records from filling the voters.
 */
export function idWaitMs(context: PeerContext, rememberMs: number): number {
  return Math.min(bootstrapMs(context), rememberMs / 10);
}

function longWaitMs(context: PeerContext, { job, occurrence, start, tally }: WaitingCall): number {
  if (occurrence.kind === 'text') return idWaitMs(context, job.rememberMs);
  // Calls without a due time are only counted, against a limited number of recorded runs.
  const isCounted = occurrence.kind === 'untimed' || occurrence.isNow;
  return isCounted && start.at < tally.latestCallAt ? 0 : bootstrapMs(context);
}

function bootstrapMs({ mesh, options: { discovery } }: PeerContext): number {
  return discovery === null ? 0 : discovery.delayMs + bootstrapLeases * mesh.options.leaseMs;
}
