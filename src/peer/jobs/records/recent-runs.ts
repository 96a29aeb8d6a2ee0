/** Lists a schedule's recent occurrences, for the monitoring tools only. */

import { healthAfter } from './job-health.ts';
import type { LastRun, RunOutcome } from './last-run.ts';

/**
 * - `overlap`: the previous run was still in progress.
 * - `unavailable`: no instance was running, or none could start the run in time.
 * - `unknown`: a different mesh may have run it.
 */
export type SkipReason = 'overlap' | 'unavailable' | 'unknown';

/** A due time that had at least one attempt. */
export interface StartedOccurrence {
  readonly due: number;
  /** The outcome of the last attempt; `null` if it has not reported its end. */
  readonly outcome: RunOutcome | null;
  readonly attempts: number;
  /** The duration of the last attempt; `null` if it is unknown, or the attempt has not ended. */
  readonly durationMs: number | null;
}

/** The consecutive due times from `firstDue` to `due`, which were skipped for the same reason. */
export interface SkippedOccurrences {
  readonly due: number;
  readonly outcome: 'skipped';
  readonly firstDue: number;
  readonly reason: SkipReason;
}

export type RecentOccurrence = StartedOccurrence | SkippedOccurrences;

export interface LatestError {
  /** The redacted and truncated message. */
  readonly message: string;
  /** End time of the failed attempt. */
  readonly at: number;
}

export interface RecentRuns {
  /** Up to ten entries, newest first. Empty unless a schedule wrote the run. */
  readonly occurrences: readonly RecentOccurrence[];
  /** The error of the latest failed attempt, even if later attempts have succeeded. */
  readonly latestError: LatestError | null;
}

/** Returns the recent occurrences, including the run itself. */
export function recentRuns(run: LastRun): RecentRuns {
  const { attempt, end, fire, startedAt } = run;
  if (attempt === undefined || typeof fire !== 'number') {
    return { occurrences: [], latestError: null };
  }
  const durationMs = end === null || end.isDurationUnknown ? null : end.afterMs;
  const message = end && healthAfter(run).lastError;
  return {
    occurrences: [{ due: fire, outcome: end?.outcome ?? null, attempts: attempt, durationMs }],
    latestError: message ? { message, at: startedAt + end.afterMs } : null,
  };
}
