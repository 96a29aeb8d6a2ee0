/**
 * Checks jobs for `lockmesh doctor`. A failed job is not a mesh problem, so it does not affect the
 * exit code.
 */

import { messageOf } from '../../peer/api/words.ts';
import type { MeshView } from '../observer/observer.ts';
import type { JobReport } from '../observer/report.ts';
import { describeTrouble, isTroubled, jobCells } from '../report/job-rows.ts';
import type { Lines } from './output.ts';

export interface JobCheck {
  /** The failed and overdue jobs; `null` if the jobs could not be read. */
  readonly jobs: readonly JobReport[] | null;
  readonly alarm: string | null;
  readonly lines: Lines;
}

const shownMax = 5;

export async function checkJobs(view: Pick<MeshView, 'jobs'>): Promise<JobCheck> {
  try {
    const report = await view.jobs();
    const jobs = report.jobs.filter(isTroubled);
    const lines = jobs.slice(0, shownMax).flatMap((job) => describeJob(job, report.at));
    if (jobs.length > 0) lines.push('To list all jobs: npx lockmesh jobs', '');
    return { jobs, alarm: describeTrouble(report), lines };
  } catch (error) {
    return { jobs: null, alarm: null, lines: [`? Jobs were not checked. ${messageOf(error)}`] };
  }
}

function describeJob(job: JobReport, at: number): Lines {
  const { error, name, outcome, peer, started } = jobCells(job, at);
  const trouble = job.overdue ? 'is overdue' : 'has failed';
  const kind = job.worker ? 'Worker' : 'Job';
  const text = `! ${kind} ${name} ${trouble}. Last run: ${outcome}, started ${started} on ${peer}.`;
  return [{ text, tone: 'warning' }, ...(error === '' ? [] : [`  Error: ${error}`])];
}
