/**
 * Matches the calls of one peer with the runs of one job, if either has no due time. Each call
 * accounts for one recent run of another peer. A call that finds none is a new fire (rule 15.4).
 *
 *     runs in the record     1   2   3   4
 *     calls of this peer     ✓   ✓   ↑ the next call matches run 3, unless that run is too old
 */

import type { Pauses } from '../events/journal.ts';
import { mayHave } from './due-times.ts';
import { isRound, nowMsMax } from './fire.ts';
import { dayMs, type JobRecord, numberAt, type RecentRun } from './job-record.ts';

export interface TalliedCall {
  /** By the monotonic clock. */
  readonly at: number;
  readonly wall: number;
  readonly due: number | null;
  readonly rememberMs: number;
  /** The age of the record at the time of the call. */
  readonly recordAgeMs: number;
  readonly pauses: Pauses;
}

/** No cron expression fires more often. */
const secondMs = 1_000;

/** How late the winner's scheduler may have called. A later reading is of another fire. */
const lateMsMax = 10_000;

export class CallTally {
  /** Whether this peer has warned that the callers of this job pass different times. */
  hasWarned = false;
  /** The calls that wait for the end of a run, and have accounted for none yet. */
  waitingCalls = 0;
  /** The origin of the record that `#matched` counts in. */
  #origin = 0;
  /** The number of the latest run that a call has accounted for. */
  #matched = 0;
  /** So many runs have been unmatched after each call since `#lagSince`. */
  #lag = 0;
  #lagSince = 0;

  /** Accounts for all runs up to the one with this time, if the record still has that run. */
  matchTime(record: JobRecord, time: number): void {
    const at = record.runs.findLastIndex((run) => run[1] === time);
    if (at >= 0) this.matchUpTo(record, numberAt(record, at));
  }

  /** Accounts for the oldest recent run that no call has matched. @returns whether there was one */
  matchRecent(record: JobRecord, call: TalliedCall): boolean {
    const { due } = call;
    const isFirstCall = this.#origin !== record.origin;
    const at = record.runs.findIndex((run, index) => {
      const isUnmatched = isFirstCall || numberAt(record, index) > this.#matched;
      // The run is recent for a call that waits, so that call and this one may trade their runs.
      const isOpen = isUnmatched && (this.waitingCalls > 0 || isRecent(run, call));
      if (due === null) return isOpen;
      if (mayHave(record, run[1])) return isOpen && mayBeTwoReadings(run, due, call.wall);
      // A scheduler that passes no time has called for this fire when its clock had reached it.
      const lateMs = timeOf(run, call) - due;
      return (
        lateMs >= -nowMsMax && lateMs < (isOpen ? lateMsMax + pausedSince(run, call) : secondMs)
      );
    });
    if (at < 0) return false;
    // The record has dropped the older runs, which may be as recent as its oldest.
    const next = at === 0 && !isFirstCall ? this.#matched + 1 : Infinity;
    this.matchUpTo(record, Math.min(next, numberAt(record, at)));
    if (isFirstCall) this.matchUpTo(record, lastPastIn(record, call));
    this.#dropSteadyLag(record, call);
    return true;
  }

  matchUpTo({ count, origin }: JobRecord, number: number): void {
    if (this.#origin !== origin) {
      this.#origin = origin;
      this.#matched = 0;
      this.#lag = 0;
    }
    this.#matched = Math.max(this.#matched, number);
    if (this.#matched >= count) this.#lag = 0;
  }

  /**
   * A scheduler that makes up for missed fires lowers its lag. Any other has dropped them, and its
   * peer would skip as many fires once it is the last instance.
   */
  #dropSteadyLag(record: JobRecord, call: TalliedCall): void {
    const lag = Math.max(0, record.count - this.#matched - this.waitingCalls);
    if (this.#lag === 0 || lag < this.#lag) {
      this.#lag = lag;
      this.#lagSince = call.at;
    }
    const steadyMs = call.at - this.#lagSince - call.pauses.since(this.#lagSince);
    if (this.#lag === 0 || steadyMs < call.rememberMs) return;
    this.matchUpTo(record, Math.min(this.#matched + this.#lag, lastPastIn(record, call)));
    this.#lag = 0;
  }
}

/**
 * A cron scheduler calls when its own clock shows the due time, so the readings of one fire are
 * close however much the clocks differ. An interval ignores the clock, so the age counts too.
 */
function isRecent(run: RecentRun, call: TalliedCall): boolean {
  const limitMs = call.rememberMs + pausedSince(run, call);
  const byClocksMs = call.wall - timeOf(run, call);
  return call.recordAgeMs + run[0] < limitMs || (byClocksMs < limitMs && byClocksMs > -lateMsMax);
}

/** The time of a run counts for a day, as a due time does. */
function timeOf([ageMs, time]: RecentRun, { recordAgeMs }: TalliedCall): number {
  return recordAgeMs + ageMs < dayMs ? time : -Infinity;
}

/** Whether two instances may each have passed their own clock for one fire (rule 15.5). */
function mayBeTwoReadings([, time, isNow]: RecentRun, due: number, wall: number): boolean {
  if (isNow === 1) return Math.abs(due - wall) <= nowMsMax || Math.abs(due - time) < secondMs;
  return Math.abs(due - time) <= nowMsMax && !isRound(time) && !isRound(due);
}

/** A scheduler makes its late calls right after a pause. A pause before that excuses nothing. */
function pausedSince([ageMs]: RecentRun, call: TalliedCall): number {
  const { at, pauses, recordAgeMs, rememberMs } = call;
  return pauses.since(Math.max(at - recordAgeMs - ageMs, pauses.before(at, rememberMs)));
}

/**
 * The number of the latest run for which no later call of this peer can come. Such a call does come
 * if the winner's clock is ahead, or if the scheduler makes up for a pause.
 */
function lastPastIn(record: JobRecord, call: TalliedCall): number {
  const isPast = (run: RecentRun): boolean =>
    run[1] <= (call.due ?? call.wall) + nowMsMax - pausedSince(run, call);
  const at = record.runs.findLastIndex(isPast);
  return at < 0 ? 0 : numberAt(record, at);
}
