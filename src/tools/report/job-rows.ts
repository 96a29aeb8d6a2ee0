/** Describes the last runs of jobs, for the command and the page. All texts are printable. */

import { printable, printableName } from '../../peer/api/printable.ts';
import { describeList } from '../../peer/api/words.ts';
import type { JobReport, JobsReport, PlannedJob } from '../observer/report.ts';
import { formatCount, formatDuration, formatMoment } from './text.ts';

export interface JobCells {
  readonly name: string;
  readonly fire: string;
  readonly started: string;
  readonly peer: string;
  /** For a running job, the time so far. */
  readonly took: string;
  readonly outcome: string;
  readonly interval: string;
  readonly next: string;
  /** Empty without an error. */
  readonly error: string;
}

export const noEndMeans = 'the process crashed or shut down, or the run lost its lock';

export type ListedJob = JobReport | PlannedJob;

export function hasRun(job: ListedJob): job is JobReport {
  return 'outcome' in job;
}

/** New jobs come before healthy ones, so that a short list shows what was just deployed. */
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
    error: printable(job.error ?? ''),
  };
}

function noteOnAttempt({ attempt = 1, retrying }: JobReport): string {
  if (retrying) return ` (attempt ${attempt}, will retry)`;
  return attempt > 1 ? ` (attempt ${attempt})` : '';
}

/** A measured hour may be a few milliseconds short, and must not read as 59 minutes. */
function roundInterval(ms: number): number {
  return ms < 900 ? ms : Math.round(ms / 100) * 100;
}

export function isTroubled({ outcome, overdue }: JobReport): boolean {
  return overdue || outcome === 'failed' || outcome === 'unreported';
}

/** Whether the last run went wrong, and no retry is expected to mend it. */
export function hasFailed({ outcome, retrying }: JobReport): boolean {
  return !retrying && (outcome === 'failed' || outcome === 'unreported');
}

/** `1 job is overdue and 2 jobs have failed.`; `null` if no job is in trouble. */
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

/** `12 jobs: 1 overdue and 2 failed.` */
export function describeJobs(report: JobsReport): string {
  const { jobs, truncated } = report;
  const total = countJobs(report);
  const counts = {
    overdue: jobs.filter(({ overdue }) => overdue),
    failed: jobs.filter(({ outcome }) => outcome === 'failed'),
    'with no result': jobs.filter(({ outcome }) => outcome === 'unreported'),
  };
  // Jobs in trouble come first, so a cut list has all of them unless it has nothing else.
  const least = truncated && jobs.every(isTroubled) ? 'at least ' : '';
  const troubles = Object.entries(counts)
    .filter(([, { length }]) => length > 0)
    .map(([words, { length }]) => `${least}${formatCount(length, words, words)}`);
  return `${formatCount(total, 'job')}${troubles.length > 0 ? `: ${describeList(troubles)}` : ''}.`;
}
