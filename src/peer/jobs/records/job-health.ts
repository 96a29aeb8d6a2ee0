/** Tracks a job's successes and failures across runs, for the monitoring tools (rule 15.27). */

import { redact } from '../../api/redact.ts';
import type { JobHealth, LastRun } from './last-run.ts';

/** Returns the job's health including this run. The record itself stores the health before it. */
export function healthAfter({ end, prior, startedAt }: LastRun): JobHealth {
  // A run that an earlier release saved or sent may have an unredacted error.
  if (end === null && prior?.lastError) return { ...prior, lastError: redact(prior.lastError) };
  if (end === null) return prior ?? { failures: 0 };
  if (end.outcome !== 'failed') return { failures: 0, lastSuccessAt: startedAt + end.afterMs };
  const lastError = end.error && redact(end.error);
  return { ...prior, failures: (prior?.failures ?? 0) + 1, lastError };
}

/**
 * Returns the health to store with the run that follows `last`.
 *
 * @param isRetry whether that run is one of the retries that `last` had left
 */
export function priorHealth(last: LastRun | null, isRetry: boolean): JobHealth | undefined {
  if (last === null) return undefined;
  const health = healthAfter(last);
  return health.failures > 0 && !isRetry ? { ...health, failedBefore: true } : health;
}
