/** Makes the card of jobs. A failure here does not take the rest of the page with it. */

import { printable } from '../../peer/api/printable.ts';
import { messageOf } from '../../peer/api/words.ts';
import type { MeshView } from '../observer/observer.ts';
import type { JobReport, JobsReport } from '../observer/report.ts';
import { describeJobs, describeTrouble, jobCells, noEndMeans } from '../report/job-rows.ts';
import { describeUnanswered } from '../report/summary.ts';
import { formatCount } from '../report/text.ts';
import { SharedAnswers } from './shared-answers.ts';
import type { Health, JobRow, Jobs } from './snapshot.ts';

const limit = 200;
const rowsMax = 20;

/** Each voter reads all its jobs for an answer. So each job delays the next question by 1 ms. */
const restMsMax = 10_000;

export class JobsFeed {
  readonly #view: MeshView;
  readonly #searches = new SharedAnswers<JobsReport>();
  #all: JobsReport | null = null;
  #restsUntil = 0;
  /** Why `#all` is out of date. */
  #failure: string | null = null;

  constructor(view: MeshView) {
    this.#view = view;
  }

  /** Never rejects. */
  async refresh(): Promise<void> {
    if (performance.now() < this.#restsUntil) return;
    try {
      this.#all = await this.#view.jobs({ limit });
      this.#restsUntil = performance.now() + Math.min(restMsMax, this.#all.total);
      this.#failure = null;
    } catch (error) {
      this.#failure = `This list is out of date. ${messageOf(error)}`;
    }
  }

  /** `null` if no job is known. */
  async card(search: string): Promise<Jobs | null> {
    const all = this.#all;
    if (all === null || all.total === 0) return null;
    const head = { summary: describeJobs(all), alarm: describeTrouble(all) };
    try {
      const found = await this.#search(search.toLowerCase(), all);
      const shown = found.jobs.slice(0, rowsMax);
      const note = [
        found.total === 0 && `No known job has "${search}" in its name.`,
        found.total > shown.length &&
          `${shown.length} of ${formatCount(found.total, 'job')}, those in trouble first. ` +
            'Search for the rest.',
        shown.some(({ outcome }) => outcome === 'unreported') && `No end: ${noEndMeans}.`,
        this.#failure ?? describeUnanswered(found, 'jobs'),
      ];
      const rows = shown.map((job) => describeRow(job, found.at));
      return { ...head, rows, note: printable(note.filter(Boolean).join(' ')) };
    } catch (error) {
      return { ...head, rows: [], note: printable(messageOf(error)) };
    }
  }

  async #search(search: string, all: JobsReport): Promise<JobsReport> {
    if (search === '') return all;
    if (all.truncated) return this.#searches.get(search, () => this.#view.jobs({ search, limit }));
    const jobs = all.jobs.filter(({ name }) => name.toLowerCase().includes(search));
    return { ...all, jobs, total: jobs.length };
  }
}

function describeRow(job: JobReport, at: number): JobRow {
  const health = job.retrying ? 'warning' : healthOf[job.outcome];
  return { ...jobCells(job, at), health, isOverdue: job.overdue };
}

const healthOf: Readonly<Record<JobReport['outcome'], Health | null>> = {
  running: null,
  succeeded: 'good',
  completed: 'good',
  failed: 'bad',
  unreported: 'warning',
};
