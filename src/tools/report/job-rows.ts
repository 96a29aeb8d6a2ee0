/** Formats the last runs of jobs for the CLI and the dashboard. Strings are escaped for display. */

import { printable, printableName } from '../../peer/api/printable.ts';
import { describeList } from '../../peer/api/words.ts';
import type { JobReport, JobsReport, PlannedJob } from '../observer/report.ts';
import { formatCount, formatDuration, formatMoment } from './text.ts';

export interface JobCells {
  readonly name: string;
  readonly fire: string;
  readonly started: string;
  readonly peer: string;
  /** The run's duration, or the elapsed time if it is still running. */
  readonly took: string;
  readonly outcome: string;
  readonly interval: string;
  readonly next: string;
  /** Error message; empty if there is none. */
  readonly error: string;
}

export const noResultExplanation = 'the process crashed or shut down, or the run lost its lock';

export type ListedJob = JobReport | PlannedJob;

export function hasRun(job: ListedJob): job is JobReport {
  return 'outcome' in job;
}

/**
 * Lists jobs with problems first. Jobs that have not run yet come before healthy ones, so that a
 * short list shows what was just deployed.
 */
export function listedJobs({ jobs, planned = [] }: JobsReport): ListedJob[] {
  return [...jobs.filter(isTroubled), ...planned, ...jobs.filter((job) => !isTroubled(job))];
}

export function countJobs({ total, plannedTotal = 0 }: JobsReport): number {
  return total + plannedTotal;
}

const noRun = {
  fire: '-',
  started: '-',
  peer: '-',
  took: '-',
  outcome: 'no run yet',
  interval: '-',
  error: '',
};

export function jobCells(job: ListedJob, at: number): JobCells {
  if (!hasRun(job))
    return { ...noRun, name: printableName(job.name), next: formatMoment(job.next, at) };
  const { fire, intervalMs, outcome, startedAt } = job;
  const tookMs = outcome === 'running' ? at - startedAt : job.tookMs;
  return {
    name: printableName(job.name),
    fire: typeof fire === 'number' ? formatMoment(fire, at) : printableName(fire ?? '-'),
    started: `${formatDuration(at - startedAt)} ago`,
    peer: printable(job.peer),
    took: tookMs === null ? '-' : formatDuration(tookMs),
    outcome: (outcome === 'unreported' ? 'no result' : outcome) + noteOnAttempt(job),
    interval: intervalMs === null ? '-' : formatDuration(roundInterval(intervalMs)),
    next: job.next === undefined ? '-' : formatMoment(job.next, at),
    error: printable(job.error ?? job.lastError ?? ''),
  };
}

function noteOnAttempt({ attempt = 1, failedBefore, failures = 0, retrying }: JobReport): string {
  const notes = [
    (retrying || attempt > 1) && `attempt ${attempt}`,
    retrying && 'will retry',
    failedBefore && (failures === 1 ? 'after a failure' : `${failures} failures in a row`),
  ].filter(Boolean);
  return notes.length > 0 ? ` (${notes.join(', ')})` : '';
}

/** Rounds a measured interval, so that an hour minus a few milliseconds is not shown as 59 min. */
function roundInterval(ms: number): number {
  return ms < 900 ? ms : Math.round(ms / 100) * 100;
}

export function isTroubled({ failedBefore, outcome, overdue }: JobReport): boolean {
  return overdue || failedBefore || outcome === 'failed' || outcome === 'unreported';
}

/** Returns whether an occurrence has failed with no retry left, and none has succeeded since. */
export function isFailing(job: JobReport): boolean {
  return job.failedBefore || hasFailed(job);
}

/** Returns whether the last run failed or has no result, and no retry is expected. */
export function hasFailed({ outcome, retrying }: JobReport): boolean {
  return !retrying && (outcome === 'failed' || outcome === 'unreported');
}

/**
 * Returns a sentence such as `1 job is overdue and 2 jobs have failed.`, or `null` if no job has a
 * problem.
 */
export function describeTrouble({ jobs, truncated }: JobsReport): string | null {
  const troubled = jobs.filter(isTroubled);
  if (troubled.length === 0) return null;
  const overdue = troubled.filter((job) => job.overdue).length;
  const failed = troubled.length - overdue;
  const counts = [
    overdue > 0 && `${formatCount(overdue, 'job is', 'jobs are')} overdue`,
    failed > 0 && `${formatCount(failed, 'job has', 'jobs have')} failed`,
  ];
  const least = truncated && troubled.length === jobs.length ? 'At least ' : '';
  return `${least}${counts.filter(Boolean).join(' and ')}.`;
}

/** Returns a summary such as `12 jobs: 1 overdue and 2 failed.` */
export function describeJobs(report: JobsReport): string {
  const { jobs, truncated } = report;
  const total = countJobs(report);
  const counts = {
    overdue: jobs.filter(({ overdue }) => overdue),
    failed: jobs.filter(({ failedBefore, outcome }) => failedBefore || outcome === 'failed'),
    'with no result': jobs.filter((job) => !job.failedBefore && job.outcome === 'unreported'),
  };
  // Jobs with problems come first. A truncated list that contains a healthy job therefore contains
  // every job with a problem, and the counts are exact.
  const least = truncated && jobs.every(isTroubled) ? 'at least ' : '';
  const troubles = Object.entries(counts)
    .filter(([, { length }]) => length > 0)
    .map(([words, { length }]) => `${least}${formatCount(length, words, words)}`);
  return `${formatCount(total, 'job')}${troubles.length > 0 ? `: ${describeList(troubles)}` : ''}.`;
}
