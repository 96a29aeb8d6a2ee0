/** Tracks a schedule's recent occurrences and latest error, for monitoring only (rule 15.39). */

import { redact } from '../../api/redact.ts';
import type { LastRun } from './last-run.ts';
import {
  formatOccurrences,
  parseOccurrences,
  type RecentOccurrence,
  recentOf,
  type SkippedOccurrences,
  type StoredRecent,
} from './recent-run-format.ts';

export interface LatestError {
  /** The redacted and truncated message. */
  readonly message: string;
  /** End time of the failed attempt, or its start time if its duration is unknown. */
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
  const error = errorAfter(run);
  return {
    occurrences: occurrencesOf(run),
    latestError: error && { message: redact(error.message), at: error.at },
  };
}

/** Returns the recent occurrences, newest first, including the run itself. */
export function occurrencesOf(run: LastRun | null): RecentOccurrence[] {
  if (run?.attempt === undefined || typeof run.fire !== 'number') return [];
  const { attempt: attempts, end, fire: due } = run;
  const durationMs = !end || end.isDurationUnknown ? null : end.afterMs;
  const others = parseOccurrences(recentOf(run).list);
  // Only the skips that were reported after the run are newer.
  const older = others.findIndex((it) => it.outcome !== 'skipped' || it.due < due);
  const own = { due, outcome: end?.outcome ?? null, attempts, durationMs };
  return others.toSpliced(older < 0 ? others.length : older, 0, own);
}

/**
 * Returns the value to store with an attempt that follows `last`.
 *
 * @param earlier the occurrences before the attempt's own
 */
export function recentAfter(
  last: LastRun | null,
  earlier: readonly RecentOccurrence[],
): StoredRecent | undefined {
  const error = last && errorAfter(last);
  if (earlier.length === 0 && error === null) return undefined;
  const isInPrior = last?.end?.outcome === 'failed';
  return {
    list: formatOccurrences(earlier),
    errorAt: error?.at,
    error: isInPrior ? undefined : error?.message,
  };
}

/** Returns the value to store with `run`, once later due times have been skipped. */
export function recentWithSkips(run: LastRun, skips: readonly SkippedOccurrences[]): StoredRecent {
  const recent = recentOf(run);
  const occurrences = withSkips(parseOccurrences(recent.list), skips, run);
  return { ...recent, list: formatOccurrences(occurrences) };
}

/** Adds skips, which are given oldest first. A series with one reason stays one entry. */
export function withSkips(
  occurrences: readonly RecentOccurrence[],
  skips: readonly SkippedOccurrences[],
  last: LastRun | null,
): readonly RecentOccurrence[] {
  const list = [...occurrences];
  for (const skip of skips) {
    const [newest] = list;
    // A series that precedes the last run has ended.
    const isSeries =
      newest?.outcome === 'skipped' &&
      newest.reason === skip.reason &&
      newest.due > Number(last?.fire);
    if (isSeries) list[0] = { ...skip, firstDue: newest.firstDue };
    else list.unshift(skip);
  }
  return list;
}

function errorAfter(run: LastRun): LatestError | null {
  const { attempt, end, prior, startedAt } = run;
  if (attempt === undefined) return null;
  if (end?.error) return { message: end.error, at: startedAt + end.afterMs };
  const { error: message = prior?.lastError, errorAt: at } = recentOf(run);
  return message === undefined || at === undefined ? null : { message, at };
}
