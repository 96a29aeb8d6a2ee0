/** Reads and writes a schedule's last run on the voters and, in single-host mode, in a file. */

import type { HeldLock } from '../../locks/held-lock.ts';
import { wait } from '../../runtime/wait.ts';
import type { LastRun } from '../records/last-run.ts';
import { keptMs } from '../records/record-access.ts';
import { recordName } from '../records/record-names.ts';
import { dayMs } from '../singletons/job-record.ts';
import { type Situation, supersedes } from './next-step.ts';
import { mayRecover, type RunLog, type SavedRuns } from './saved-runs.ts';
import { slowDiskError, unreadableWarning } from './schedule-warnings.ts';
import type { ScheduleContext, ScheduledJob } from './scheduled-job.ts';

const oldVoters =
  'too many voters are running an older lockmesh version that does not store job history. ' +
  'Upgrade all instances';

const saveAgainMsMax = 600_000;
const readAgainMsMax = 10_000;
const ticksMax = 5;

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
  #lastRead: { readonly token: number; log: RunLog } | null = null;
  #lastSave = Promise.resolve(true);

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
    const { records, runtime, savedRuns, warner } = this.#context;
    const log = savedRuns && (await this.#readLog(savedRuns));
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
    const lastRead = this.#lastRead;
    if (savedRuns === null || lastRead?.token !== lock.token) return;
    const append = async (): Promise<boolean> => {
      if (isSameState(run, this.saved)) return true;
      // The disk may have recovered during the work, and a closing peer gets no later chance.
      if (lastRead.log.target === null) {
        const log = await savedRuns.read(this.#hash);
        const latest = log.latest?.run;
        const isOutdated = latest && supersedes(latest, run, this.#context.runtime.wall());
        if (isOutdated || !this.isWritable(lock)) return false;
        lastRead.log = log;
      }
      return savedRuns.save(lastRead.log, lock, run);
    };
    // An earlier save may still be pending, and its line must come first.
    this.#lastSave = this.#lastSave.then(async () => {
      const isSaved = await pacer.onDisk(append());
      if (isSaved) this.saved = run;
      return isSaved;
    });
    const isSaved = await this.#withinMaxHold(this.#lastSave);
    if (isSaved === undefined) savedRuns.warnUnsaved(lock.name, slowDiskError());
    this.#failedSaves = isSaved ? 0 : this.#failedSaves + 1;
  }

  /**
   * Waits for a disk task, or returns `undefined` after a quarter of `maxHold`. A slow disk would
   * otherwise use up the attempt. As in `DiskQueue`, a pause counts as only one tick (rule 15.26).
   */
  async #withinMaxHold<T>(task: Promise<T>): Promise<T | undefined> {
    if (this.#job.maxHoldMs === Infinity) return await task;
    const tick = { runtime: this.#context.runtime, ms: this.#job.maxHoldMs / 4 / ticksMax };
    for (let ticks = 0; ticks < ticksMax; ticks++) {
      const result = await wait<T>(tick, (resolve) => void task.then(resolve));
      if (result !== undefined) return result;
    }
    return undefined;
  }

  async #readLog(savedRuns: SavedRuns): Promise<RunLog> {
    const reading = this.#context.pacer.onDisk(savedRuns.read(this.#hash));
    return (
      (await this.#withinMaxHold(reading)) ?? savedRuns.unreadableLog(this.#hash, slowDiskError())
    );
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

function isSameState(one: LastRun | null, other: LastRun | null): boolean {
  return (
    isSameAttempt(one, other) &&
    one?.end?.outcome === other?.end?.outcome &&
    one?.next === other?.next
  );
}
