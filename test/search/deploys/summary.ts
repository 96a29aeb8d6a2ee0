/** Summarizes the runs of one row, so that two versions can be compared. */

import type { Outcome } from './deploy.ts';

export interface Summary {
  readonly runs: number;
  readonly runsWithLosses: number;
  readonly gapMsMax: number;
  readonly meanOneVoterMs: number;
  /** The number of runs with each type of warning. */
  readonly warnings: Readonly<Record<string, number>>;
}

/** Instances request a lock every 2 s, so a smaller difference between two gaps means nothing. */
const resolutionMs = 2_000;

export function summarize(outcomes: readonly Outcome[]): Summary {
  const warnings: Record<string, number> = {};
  for (const type of outcomes.flatMap((it) => [...it.warnings]).sort()) {
    warnings[type] = (warnings[type] ?? 0) + 1;
  }
  return {
    runs: outcomes.length,
    runsWithLosses: outcomes.filter(({ lostLocks }) => lostLocks > 0).length,
    gapMsMax: Math.max(...outcomes.map(({ gapMs }) => gapMs)),
    meanOneVoterMs: outcomes.reduce((sum, it) => sum + it.oneVoterMs, 0) / outcomes.length,
    warnings,
  };
}

/** Names the figures that are worse in `current`. */
export function regressionsOf(current: Summary, released: Summary): string[] {
  const worse: string[] = [];
  if (current.runsWithLosses > released.runsWithLosses) worse.push('lost locks');
  if (current.gapMsMax > released.gapMsMax + resolutionMs) worse.push('time without a grant');
  for (const [type, count] of Object.entries(current.warnings)) {
    if (count > (released.warnings[type] ?? 0)) worse.push(`${type} warnings`);
  }
  return worse;
}

export function describeSummary(summary: Summary): string {
  const seconds = (ms: number): string => `${Math.round(ms / 1_000)} s`;
  return [
    `lost ${summary.runsWithLosses}/${summary.runs}`,
    `gap ${seconds(summary.gapMsMax)}`,
    `one voter ${seconds(summary.meanOneVoterMs)}`,
    ...Object.entries(summary.warnings).map(([type, count]) => `${type} ${count}`),
  ].join(', ');
}
