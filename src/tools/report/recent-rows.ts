/** Formats a schedule's recent runs for the CLI and the dashboard. Strings are escaped. */

import { describeMs } from '../../peer/api/words.ts';
import type { JobReport, RecentRun } from '../observer/report.ts';
import { describeOutcome, printableError } from './job-rows.ts';
import { formatMoment } from './text.ts';

export interface RecentRow {
  /** Identifies the row, because `due` omits the milliseconds. */
  readonly fire: number;
  readonly due: string;
  readonly outcome: string;
  readonly attempts: string;
  readonly took: string;
  /** Why the occurrence was skipped; empty if it ran. */
  readonly reason: string;
}

export interface RecentRows {
  readonly rows: readonly RecentRow[];
  /** `null` if there is none, or if the job is failing, because its row then has the error. */
  readonly latestError: { readonly at: string; readonly message: string } | null;
}

const skipReasons: Readonly<Record<NonNullable<RecentRun['reason']>, string>> = {
  overlap: 'the previous run was still in progress',
  unavailable: 'no instance could start it in time',
  unknown: 'a different mesh may have run it',
};

export function recentRows(job: JobReport, at: number): RecentRows {
  const { failures, latestError, recent = [] } = job;
  const rows = recent.map((run) => describeRecent(run, at));
  if (latestError === undefined || failures) return { rows, latestError: null };
  const message = printableError(latestError.message);
  return { rows, latestError: { at: formatMoment(latestError.at, at), message } };
}

function describeRecent(run: RecentRun, at: number): RecentRow {
  const { attempts, fire, firstFire = fire, outcome, reason, tookMs } = run;
  const first = firstFire === fire ? '' : `${formatMoment(firstFire, at)} to `;
  return {
    fire,
    due: first + formatMoment(fire, at),
    outcome: describeOutcome(outcome),
    attempts: attempts === 0 ? '-' : String(attempts),
    took: tookMs === null ? '-' : describeMs(tookMs),
    reason: reason === undefined ? '' : skipReasons[reason],
  };
}
