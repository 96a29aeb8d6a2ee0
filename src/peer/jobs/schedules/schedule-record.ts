/** Reads and writes a schedule's last run on the voters and, in single-host mode, in a file. */

import type { HeldLock } from '../../locks/held-lock.ts';
import type { LastRun } from '../records/last-run.ts';
import { keptMs } from '../records/record-access.ts';
import { recordName } from '../records/record-names.ts';
import { dayMs } from '../singletons/job-record.ts';
import { type Situation, supersedes } from './next-step.ts';
import { mayRecover, type RunLog } from './saved-runs.ts';
import { unreadableWarning } from './schedule-warnings.ts';
import type { ScheduleContext, ScheduledJob } from './scheduled-job.ts';

const oldVoters =
  'too many voters are running an older lockmesh version that does not store job history. ' +
  'Upgrade all instances';

const saveAgainMsMax = 600_000;
const readAgainMsMax = 10_000;

interface Reading extends Pick<Situation, 'ageMs' | 'last'> {
  /** Set if the voters have no record, and the file is unreadable for the moment. */
  readonly readAgainMs?: number | undefined;
}

export class ScheduleRecord {
  /** The run that this peer last read from the file, or saved. */
  saved: LastRun | null = null;
  /** Number of consecutive failed saves. */
  #failedSaves = 0;
  #failedReads = 0;
  readonly #context: ScheduleContext;
  readonly #job: ScheduledJob;
  readonly #name: string;
  readonly #hash: string;
  /** The result of the last file read, and the token of the lock that was held for it. */
  #lastRead: { readonly token: number; readonly log: RunLog } | null = null;

  constructor(context: ScheduleContext, job: ScheduledJob) {
    this.#context = context;
    this.#job = job;
    this.#name = recordName('last', job.name);
    this.#hash = context.savedRuns?.hashOf(job.name) ?? '';
  }

  /** Loads `saved` for monitoring, without the lock. @returns whether a file was unreadable */
  async preload(): Promise<boolean> {
    const { pacer, savedRuns } = this.#context;
    if (savedRuns === null) return false;
    await pacer.admit('claim');
    const { latest, unreadable } = await pacer.onDisk(savedRuns.read(this.#hash));
    this.saved ??= latest?.run ?? null;
    return unreadable !== null;
  }

  /**
   * Reads the last run. The voters' record takes precedence because a save can fail, unless the
   * file has a later attempt: a new mesh may have copied an outdated record (rule 15.20).
   */
  async read(lock: HeldLock, signal: AbortSignal): Promise<Reading> {
    const { pacer, records, runtime, savedRuns, warner } = this.#context;
    const log = savedRuns && (await pacer.onDisk(savedRuns.read(this.#hash)));
    // If the lock is still held, the log cannot contain a later holder's line.
    lock.throwIfLost();
    this.#lastRead = log && { token: lock.token, log };
    this.#failedReads = log?.unreadable ? this.#failedReads + 1 : 0;
    if (log?.unreadable) {
      const { error, path } = log.unreadable;
      warner.warnSeldom(unreadableWarning(this.#job.name, path, error), 'unreadable');
    }
    const file = log?.latest;
    this.saved = file?.run ?? null;
    const { outcome, record } = await records.read(lock, this.#name, signal);
    if (outcome !== 'ok') throw records.noQuorumError(lock, oldVoters);
    if (record !== null) {
      const last: LastRun | null = JSON.parse(record.value);
      const isOutdated = file?.run && supersedes(file.run, last, runtime.wall());
      if (!isOutdated) return { last, ageMs: record.ageMs };
    } else if (log && mayRecover(log, this.#failedReads)) {
      const readAgainMs = Math.min(500 * 2 ** this.#failedReads, readAgainMsMax);
      return { last: null, ageMs: 0, readAgainMs };
    }
    if (!file?.run) return { last: null, ageMs: 0 };
    // Use the absolute value, so that the backoff elapses even if the clock was set back.
    const ageMs = Math.abs(runtime.wall() - file.savedAt);
    return { last: { ...file.run, isRestored: true }, ageMs };
  }

  /** Writes the run. Voters keep it until a day after the next due time, and then as history. */
  async write(lock: HeldLock, run: LastRun | null): Promise<void> {
    const { records, runtime } = this.#context;
    const now = runtime.wall();
    const untilNextMs = Math.max(this.#job.timetable(now).next - now, run?.intervalMs ?? 0);
    const keepMs = keptMs(untilNextMs + dayMs);
    const content = { value: JSON.stringify(run), keepMs, isHistory: true };
    const { outcome } = await records.writeThroughClose(lock, this.#name, content);
    if (outcome !== 'ok') throw records.noQuorumError(lock, oldVoters);
  }

  /** Saves the run if it is not in the file. Call `read` first, under this lock. Never rejects. */
  async save(lock: HeldLock, run: LastRun | null): Promise<void> {
    const { pacer, savedRuns } = this.#context;
    if (savedRuns === null || this.#lastRead?.token !== lock.token) return;
    const { saved } = this;
    const isSameState = run?.end?.outcome === saved?.end?.outcome && run?.next === saved?.next;
    const hasRun = isSameAttempt(run, saved) && isSameState;
    if (hasRun || (await pacer.onDisk(savedRuns.save(this.#lastRead.log, lock, run)))) {
      this.saved = run;
      this.#failedSaves = 0;
    } else this.#failedSaves += 1;
  }

  /**
   * Delay before retrying a failed save, or `Infinity` if none has failed. Without the retry, a
   * brief disk error would leave the file outdated at the next restart.
   */
  get saveAgainMs(): number {
    return this.#failedSaves === 0
      ? Infinity
      : Math.min(500 * 2 ** this.#failedSaves, saveAgainMsMax);
  }

  /**
   * Returns whether the lock still allows writes. Unlike `lock.held`, this stays true while a
   * closing peer waits for the work (rule 15.17).
   */
  isWritable({ grant }: HeldLock): boolean {
    return grant.owner.held.has(grant.id) && this.#context.core.driver.holds(grant.claim);
  }
}

export function isSameAttempt(one: LastRun | null, other: LastRun | null): boolean {
  return one?.peer === other?.peer && one?.fire === other?.fire && one?.attempt === other?.attempt;
}
