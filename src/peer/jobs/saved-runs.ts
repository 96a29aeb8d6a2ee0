/**
 * Keeps the last run of each schedule through a full shutdown, as `runs/HASH/NUMBER`. The highest
 * readable number counts. No file is ever overwritten, so neither a crash nor a paused writer can
 * damage a later run. A disk error causes a warning, and never stops a job (rule 15.20).
 */

import { createHash } from 'node:crypto';
import { codeOf } from '../api/words.ts';
import type { PeerContext } from '../driver/peer-context.ts';
import type { Directory } from '../runtime/runtime.ts';
import { dayMs } from './job-record.ts';
import type { LastRun } from './last-run.ts';
import { formatSavedRun, parseSavedRun, type SavedRun } from './saved-run-format.ts';
import { unreadableWarning, unsavedWarning } from './schedule-warnings.ts';

/** A job that is overdue by this time counts as removed. */
const removedAfterMs = 35 * dayMs;

/** A paused writer may take the next number first. */
const savesMax = 5;

/** A file, and the older files that it replaces once it is flushed. */
interface Unflushed {
  readonly job: string;
  readonly number: number;
  readonly older: readonly number[];
}

type OnUnreadable = (file: string, error: unknown) => void;

export class SavedRuns {
  readonly #context: PeerContext;
  readonly #directory: Directory;
  /** By hash. A later save replaces one that still waits. */
  readonly #unflushed = new Map<string, Unflushed>();
  #isFlushing = false;
  #unswept: string[] = [];

  constructor(context: PeerContext, directory: Directory) {
    this.#context = context;
    this.#directory = directory;
  }

  /** @param onUnreadable replaces the warning. Without the lock, a save may be in progress */
  load(job: string, onUnreadable?: OnUnreadable): Promise<SavedRun | null> {
    const warn: OnUnreadable = (file, error) => {
      const warning = unreadableWarning(job, `${this.#directory.path}/${file}`, error);
      this.#context.warner.warnSeldom(warning, 'unreadable');
    };
    return this.#read(this.#hashOf(job), onUnreadable ?? warn);
  }

  /** @param isHeld whether this peer still holds the job's lock */
  async save(job: string, run: LastRun | null, isHeld: () => boolean): Promise<void> {
    const hash = this.#hashOf(job);
    const text = formatSavedRun({ savedAt: Math.floor(this.#context.runtime.wall()), run });
    try {
      for (let count = 0; count < savesMax; count++) {
        const older = await this.#numbersIn(hash);
        // The lock is checked after the listing, which therefore has no file of a later holder.
        // However long this process pauses now, that holder's number will be the highest.
        if (!isHeld()) return;
        const number = (older[0] ?? 0) + 1;
        if (!(await this.#directory.create(`${hash}/${number}`, text))) continue;
        this.#unflushed.set(hash, { job, number, older });
        if (!this.#isFlushing) void this.#flushAll();
        if (older.length === 0) this.#sweep().catch(ignore);
        return;
      }
      throw new Error(`the next file in ${hash} already exists. Delete that directory`);
    } catch (error) {
      this.#warnUnsaved(job, error);
    }
  }

  async #read(hash: string, onUnreadable: OnUnreadable): Promise<SavedRun | null> {
    const numbers = await this.#numbersIn(hash).catch((error) => onUnreadable(hash, error));
    for (const number of numbers ?? []) {
      try {
        return parseSavedRun(await this.#directory.read(`${hash}/${number}`));
      } catch (error) {
        onUnreadable(`${hash}/${number}`, error);
      }
    }
    return null;
  }

  /**
   * Flushes one file at a time, to leave the thread pool to the application. A closed peer leaves
   * the rest to the operating system, so that a slow disk does not delay the exit.
   */
  async #flushAll(): Promise<void> {
    this.#isFlushing = true;
    for (const [hash, { job, number, older }] of this.#unflushed) {
      if (this.#context.life.state === 'closed') break;
      this.#unflushed.delete(hash);
      try {
        await this.#directory.flush(`${hash}/${number}`);
        await this.#remove(hash, older);
      } catch (error) {
        // A later holder has already replaced the file.
        if (codeOf(error) === 'ENOENT') continue;
        this.#warnUnsaved(job, error);
        // The oldest file is the one that was flushed last.
        await this.#remove(hash, older.slice(0, -1));
      }
    }
    this.#isFlushing = false;
  }

  /** Each new job checks two others, so the files of removed jobs cannot pile up. */
  async #sweep(): Promise<void> {
    const { runtime } = this.#context;
    if (this.#unswept.length === 0) {
      const hashes = (await this.#directory.list('')).filter((name) => /^[\da-f]{32}$/.test(name));
      // Short-lived processes must not all check the same two.
      const start = Math.floor(runtime.random() * hashes.length);
      this.#unswept = [...hashes.slice(start), ...hashes.slice(0, start)];
    }
    for (const hash of this.#unswept.splice(-2)) {
      // Listed before the read, so that a run that is saved meanwhile stays.
      const numbers = await this.#numbersIn(hash);
      const saved = await this.#read(hash, ignore);
      if (!saved || runtime.wall() < (saved.run?.next ?? saved.savedAt) + removedAfterMs) continue;
      await this.#remove(hash, numbers);
      await this.#directory.removeDirectory(hash);
    }
  }

  /** A file may be in use, for example by a virus scanner. The next save tries again. */
  async #remove(hash: string, numbers: readonly number[]): Promise<void> {
    for (const number of numbers) await this.#directory.remove(`${hash}/${number}`).catch(ignore);
  }

  /** In descending order. */
  async #numbersIn(hash: string): Promise<number[]> {
    const names = (await this.#directory.list(hash)).filter((name) => /^[1-9]\d{0,14}$/.test(name));
    return names.map(Number).sort((one, other) => other - one);
  }

  #hashOf(job: string): string {
    const names = JSON.stringify([this.#context.options.mesh.name, job]);
    return createHash('sha256').update(names).digest('hex').slice(0, 32);
  }

  #warnUnsaved(job: string, error: unknown): void {
    this.#context.warner.warnSeldom(unsavedWarning(job, this.#directory.path, error), 'unsaved');
  }
}

function ignore(): void {}
