/** One call of a job. It judges by the job's record whether its fire is new (section 15). */

import type { RecordContent, StoredRecord } from '../../protocol/model/record.ts';
import type { Pauses } from '../events/journal.ts';
import type { HeldLock } from '../locks/held-lock.ts';
import type { CallTally } from './call-tally.ts';
import { findInPages, hasTime, type Loss, type Pages, withRoom } from './due-times.ts';
import type { JobFire } from './fire.ts';
import {
  contentOf,
  dayMs,
  intervalOf,
  type JobRecord,
  numberAt,
  olderBy,
  readJobRecord,
  withRun,
} from './job-record.ts';
import { noRoomError } from './job-warnings.ts';
import type { CallStart, RecordAccess } from './record-access.ts';
import { recordName } from './record-names.ts';

export interface Job {
  readonly name: string;
  /** A safe integer. */
  readonly rememberMs: number;
  /** Whether a run may begin while another one works. */
  readonly overlap: boolean;
}

export interface FireOfJob {
  readonly job: Job;
  readonly fire: JobFire;
  /** The name of the lock that the work gets. Older peers remember the fire by this lock. */
  readonly lockName: string;
}

export interface CallSetup {
  readonly records: RecordAccess;
  readonly pauses: Pauses;
  readonly tally: CallTally;
  readonly wall: number;
}

/** `matched`: the fire has run, but with another time or with none (rule 15.4). */
export type Verdict = 'new' | 'done' | 'matched' | Loss;

export class JobCall implements FireOfJob {
  readonly job: Job;
  readonly fire: JobFire;
  readonly lockName: string;
  /** Each text has its own record, because a job may have any number of them at once. */
  readonly recordName: string;
  readonly start: CallStart;
  readonly #setup: CallSetup;
  /** The tokens under which this call has tried to record its fire. */
  readonly #tokens: number[] = [];
  /** The record with this call's run. */
  #written: JobRecord | null = null;
  /** The count of runs at each time that this call has found its fire new. */
  readonly #counts: number[] = [];

  constructor({ job, fire, lockName }: FireOfJob, setup: CallSetup) {
    this.job = job;
    this.fire = fire;
    this.lockName = lockName;
    this.recordName =
      fire.kind === 'text' ? recordName('fire', lockName) : recordName('job', job.name);
    this.#setup = setup;
    this.start = setup.records.start(this.recordName);
  }

  get intervalMs(): number | null {
    return this.#written && intervalOf(this.#written);
  }

  /** Whether a run has begun since this call first found its fire new. */
  get isOvertaken(): boolean {
    return this.#counts[0] !== this.#counts.at(-1);
  }

  /** This call will still account for a run, so its peer is not behind meanwhile (15.10). */
  whileWaiting<T>(wait: () => Promise<T>): Promise<T> {
    const { tally } = this.#setup;
    tally.waitingCalls += 1;
    return wait().finally(() => {
      tally.waitingCalls -= 1;
    });
  }

  /** Reads no page, so it may miss a run. @returns whether the record has a run of this fire */
  matchIn(stored: StoredRecord): boolean {
    const { fire, job } = this;
    const ageMs = this.#setup.records.ageAt(this.start, stored);
    if (fire.kind === 'text') {
      const { length } = job.name;
      return textRunsOf(stored, ageMs).some((run) => (run[0] ?? length) === length && run[2] > 0);
    }
    const record = readJobRecord(stored);
    if (fire.kind === 'untimed') return this.#matchRecent(record, ageMs);
    const hasRun = hasTime(record.series, fire.value);
    if (hasRun) this.#setup.tally.matchTime(record, fire.value);
    return hasRun;
  }

  async judge(stored: StoredRecord | null, lock: HeldLock): Promise<Verdict> {
    const { fire } = this;
    if (stored === null || this.#isOwn(stored)) return 'new';
    if (this.matchIn(stored)) return 'done';
    if (fire.kind === 'text') return 'new';
    const record = readJobRecord(stored);
    if (fire.kind === 'untimed') {
      // These runs are too old, also if this call has to wait now.
      this.#setup.tally.matchUpTo(record, record.count);
      this.#counts.push(record.count);
      return 'new';
    }
    const ageMs = this.#setup.records.ageAt(this.start, stored);
    const found = await findInPages(
      olderBy(record, Math.max(0, ageMs)),
      fire.value,
      this.#pages(lock),
    );
    return found !== 'done' && this.#matchRecent(record, ageMs) ? 'matched' : found;
  }

  #matchRecent(record: JobRecord, recordAgeMs: number): boolean {
    const { fire, job, start } = this;
    const { rememberMs } = job;
    const { pauses, tally, wall } = this.#setup;
    const due = fire.kind === 'time' && !fire.isNow ? fire.value : null;
    return tally.matchRecent(record, { at: start.at, wall, due, rememberMs, recordAgeMs, pauses });
  }

  /** The record with this call's run, which is written under `lock`. May write a page. */
  async contentFor(stored: StoredRecord | null, lock: HeldLock): Promise<RecordContent> {
    const { token } = lock;
    const { fire, job } = this;
    const isOwn = stored !== null && this.#isOwn(stored);
    this.#tokens.push(token);
    if (fire.kind === 'text') {
      const others = textRunsOf(stored).filter(([length]) => length !== job.name.length);
      return contentOfTextRuns([...others, [job.name.length, token, job.rememberMs]]);
    }
    const before = olderBy(readJobRecord(stored), stored?.ageMs ?? 0);
    const run = { fire, token, wall: this.#setup.wall };
    const addsTime = fire.kind === 'time' && !isOwn;
    const times = addsTime ? await withRoom(before, fire.value, this.#pages(lock)) : before;
    if (times === null) throw noRoomError(job.name, fire);
    this.#written = isOwn ? before : withRun({ ...before, ...times }, run);
    return contentOf(this.#written, job.rememberMs);
  }

  /** The record as it was before this call's write; `null` if it had this call's run already. */
  undoFor(stored: StoredRecord | null): RecordContent | null {
    if (stored !== null && this.#isOwn(stored)) return null;
    if (this.fire.kind === 'text') return contentOfTextRuns(textRunsOf(stored));
    return contentOf(olderBy(readJobRecord(stored), stored?.ageMs ?? 0), this.job.rememberMs);
  }

  onWritten(): void {
    const record = this.#written;
    if (record !== null) this.#setup.tally.matchUpTo(record, numberAt(record, this.#ownIn(record)));
  }

  #pages(lock: HeldLock): Pages {
    const { records, wall } = this.#setup;
    const ask: Pages['ask'] = async (page, content) => {
      const name = recordName('times', `${page}:${this.job.name}`);
      const asked = content ? records.write(lock, name, content) : records.read(lock, name);
      const { outcome, record } = await asked;
      if (outcome !== 'ok') throw records.noQuorumError(lock, 'a voter has left');
      return record?.value ?? '';
    };
    return { ask, wall, keepMs: Math.max(dayMs, this.job.rememberMs) };
  }

  /** Whether an earlier attempt of this call has recorded the fire, and did not learn it (15.1). */
  #isOwn(stored: StoredRecord): boolean {
    if (this.#tokens.length === 0) return false;
    if (this.fire.kind === 'text')
      return textRunsOf(stored).some(([, token]) => this.#tokens.includes(token));
    return this.#ownIn(readJobRecord(stored)) >= 0;
  }

  #ownIn({ runs }: JobRecord): number {
    return runs.findIndex(([, , , token]) => this.#tokens.includes(token));
  }
}

/** The length of its name tells the job; `null` stands for all. `keepMs` counts from the write. */
export type TextRun = readonly [nameLength: number | null, token: number, keepMs: number];

/** @param ms how long after the record's write `keepMs` begins */
export function textRunsOf(
  stored: StoredRecord | null,
  ms: number = stored?.ageMs ?? 0,
): TextRun[] {
  if (!stored?.value) return [];
  const value: number | TextRun[] = JSON.parse(stored.value);
  // The third release writes only the token, and skips the text if the record has any value.
  const runs: TextRun[] = typeof value === 'number' ? [[null, value, stored.keepMs]] : value;
  return runs.map(([nameLength, token, keepMs]) => [nameLength, token, keepMs - ms]);
}

export function contentOfTextRuns(runs: readonly TextRun[]): RecordContent {
  const keepMs = Math.max(0, ...runs.map((run) => run[2]));
  return { value: runs.length === 0 ? '' : JSON.stringify(runs), keepMs, isHistory: false };
}
