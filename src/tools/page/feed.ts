/** Builds the dashboard snapshots for all browser tabs. It queries the mesh only on request. */

import { setTimeout as sleep } from 'node:timers/promises';
import { nameBytesMax } from '../../protocol/model/resources.ts';
import type { MeshView } from '../observer/observer.ts';
import { parsePermitName } from '../observer/permit-names.ts';
import type { LocksReport, MeshReport } from '../observer/report.ts';
import { isActive, isBlocking, type LockRow, lockRows } from '../report/lock-rows.ts';
import { exactMatches, searchLocks } from '../report/lock-search.ts';
import { History } from './history.ts';
import { JobsFeed } from './jobs-feed.ts';
import { describeAbsent, describeChosen, describeRow, lockTableNote, rowsMax } from './locks.ts';
import { describeMesh } from './overview.ts';
import { SharedAnswers } from './shared-answers.ts';
import type { ChosenLock, Overview, Snapshot, ViewState } from './snapshot.ts';

/** Maximum number of locks per query. Handoffs are detected only among these locks. */
const limit = 200;
/** Head start for the mesh report, so the lock query does not inflate its round-trip times. */
const headStartMs = 200;

interface Sample {
  readonly report: MeshReport;
  readonly locks: LocksReport;
  readonly overview: Overview;
}

export class Feed {
  readonly #view: MeshView;
  readonly #jobs: JobsFeed;
  readonly #history = new History();
  readonly #samples = new SharedAnswers<Sample>();
  readonly #searches = new SharedAnswers<LocksReport>();

  constructor(view: MeshView) {
    this.#view = view;
    this.#jobs = new JobsFeed(view);
  }

  async snapshot({ search, lock, job = '', opened }: ViewState): Promise<Snapshot> {
    const sample = await this.#samples.get('', () => this.#sample());
    const [found, jobs] = await Promise.all([
      this.#search(search, sample.locks),
      this.#jobs.card(job, opened),
    ]);
    const matches = lockRows(found)
      .filter((row) => search !== '' || isActive(row))
      .sort((one, other) => Number(isBlocking(other)) - Number(isBlocking(one)));
    const exact = exactMatches(matches, search);
    const rows = [...new Set([...exact, ...matches])];
    // A search selects only the lock that it names. The holder of a similar name would mislead.
    const key = lock || (search === '' ? rows : exact)[0]?.lockName;
    return {
      ...sample.overview,
      rows: rows.slice(0, rowsMax).map((row) => describeRow(row, sample.report, found)),
      note: lockTableNote(found, rows.length, search),
      chosen: key === undefined ? null : await this.#choose(key, found, sample),
      jobs,
    };
  }

  async #sample(): Promise<Sample> {
    const reporting = this.#view.report();
    await Promise.race([reporting, sleep(headStartMs, null, { ref: false })]);
    const [report, locks] = await Promise.all([
      reporting,
      this.#view.locks({ limit, semaphores: true }),
      this.#jobs.refresh(),
    ]);
    this.#history.add(report, locks);
    return { report, locks, overview: describeMesh(report, locks, this.#history) };
  }

  async #search(text: string, all: LocksReport): Promise<LocksReport> {
    if (text === '') return all;
    // The voters reject a search that is longer than any name.
    if (all.truncated && text.trim().length <= nameBytesMax) {
      const ask = () => searchLocks(this.#view, text, limit);
      return this.#searches.get(JSON.stringify({ search: text }), ask);
    }
    const search = text.trim().toLowerCase();
    const locks = all.locks.filter(({ name }) => name.toLowerCase().includes(search));
    return { ...all, locks, total: locks.length, truncated: false };
  }

  async #choose(name: string, found: LocksReport, { report, locks }: Sample): Promise<ChosenLock> {
    const listed = findRow(name, found) ?? findRow(name, locks);
    const source = listed === undefined && locks.truncated ? await this.#find(name) : locks;
    const row = listed ?? findRow(name, source);
    return row ? describeChosen(row, report, locks) : describeAbsent(name, source);
  }

  async #find(name: string): Promise<LocksReport> {
    const semaphore = parsePermitName(name)?.semaphore;
    const whole = semaphore ? await this.#ask(semaphore) : undefined;
    return whole && findRow(name, whole) ? whole : this.#ask(name);
  }

  #ask(name: string): Promise<LocksReport> {
    return this.#searches.get(JSON.stringify({ name }), () =>
      this.#view.locks({ name, semaphores: true }),
    );
  }
}

/** Finds a lock's row. The name of any permit matches the row of its semaphore. */
function findRow(key: string, locks: LocksReport): LockRow | undefined {
  const rows = lockRows(locks);
  const semaphore = parsePermitName(key)?.semaphore;
  return (
    rows.find(({ lockName }) => lockName === key) ??
    rows.find(({ name }) => name === key) ??
    rows.find(({ name, permits }) => permits && name === semaphore)
  );
}
