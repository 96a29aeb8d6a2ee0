/** Formats and parses a schedule's recent occurrences (see docs/internals/formats.md). */

import { isTime } from '../../codec/shapes.ts';
import { errorMax } from './describe-failure.ts';
import type { LastRun, RunOutcome } from './last-run.ts';

/**
 * - `overlap`: the previous run was still in progress.
 * - `unavailable`: no instance was running, or none could start the run in time.
 * - `unknown`: a different mesh may have run it.
 */
export type SkipReason = 'overlap' | 'unavailable' | 'unknown';

/** A due time that had at least one attempt. */
export interface StartedOccurrence {
  readonly due: number;
  /** The outcome of the last attempt; `null` if it has not reported its end. */
  readonly outcome: RunOutcome | null;
  readonly attempts: number;
  /** The duration of the last attempt; `null` if it is unknown, or the attempt has not ended. */
  readonly durationMs: number | null;
}

/** The consecutive due times from `firstDue` to `due`, which were skipped for the same reason. */
export interface SkippedOccurrences {
  readonly due: number;
  readonly outcome: 'skipped';
  readonly firstDue: number;
  readonly reason: SkipReason;
}

export type RecentOccurrence = StartedOccurrence | SkippedOccurrences;

/** The value of `LastRun.recent`. It leaves out what the rest of the record shows. */
export interface StoredRecent {
  readonly list: string | undefined;
  readonly errorAt: number | undefined;
  /** Absent while `prior.lastError` has the message. */
  readonly error: string | undefined;
}

/** Maximum number of stored entries. The run that stores them is the tenth. */
const entriesMax = 9;

/** Maximum length of a string in `recent`. Redaction can lengthen a truncated message. */
const lengthMax = 2 * errorMax;

/** Stored entries refer to these lists by index, so their order must not change. */
const outcomes = ['succeeded', 'failed', 'completed', null] as const;
const reasons = ['overlap', 'unavailable', 'unknown'] as const;

/** Nine digits in base 36 are always a valid time. */
const startedEntry = /^r(\d),([\da-z]{1,9}),([\da-z]{1,9}),([\da-z]{0,9})$/;
const skippedEntry = /^s(\d),([\da-z]{1,9}),([\da-z]{1,9})$/;

/** Returns the valid fields of `recent`, which a file or a peer may have set to any value. */
export function recentOf({ recent }: LastRun): StoredRecent {
  const { error, errorAt, list } = Object(recent);
  return {
    list: shortText(list),
    errorAt: isTime(errorAt) ? errorAt : undefined,
    error: shortText(error),
  };
}

/** Returns the run to write. `JSON.stringify` would throw for a deeply nested `recent`. */
export function withValidRecent(run: LastRun | null): LastRun | null {
  return run?.recent === undefined ? run : { ...run, recent: recentOf(run) };
}

/** Formats the first entries, as many as are stored. */
export function formatOccurrences(occurrences: readonly RecentOccurrence[]): string {
  return occurrences.slice(0, entriesMax).map(formatEntry).join(' ');
}

/** Omits the entries that it cannot read. */
export function parseOccurrences(list = ''): RecentOccurrence[] {
  return list.split(' ', entriesMax).flatMap((it) => parseStarted(it) ?? parseSkipped(it) ?? []);
}

function formatEntry(entry: RecentOccurrence): string {
  const due = digitsOf(entry.due);
  if (entry.outcome === 'skipped') {
    return `s${reasons.indexOf(entry.reason)},${due},${digitsOf(entry.firstDue)}`;
  }
  const duration = entry.durationMs === null ? '' : digitsOf(entry.durationMs);
  return `r${outcomes.indexOf(entry.outcome)},${due},${digitsOf(entry.attempts)},${duration}`;
}

function parseStarted(entry: string): StartedOccurrence | null {
  const [, index, due = '', attempts = '', duration] = startedEntry.exec(entry) ?? [];
  const outcome = outcomes[Number(index)];
  if (outcome === undefined) return null;
  const durationMs = duration ? numberOf(duration) : null;
  return { due: numberOf(due), outcome, attempts: numberOf(attempts), durationMs };
}

function parseSkipped(entry: string): SkippedOccurrences | null {
  const [, index, due = '', firstDue = ''] = skippedEntry.exec(entry) ?? [];
  const reason = reasons[Number(index)];
  if (reason === undefined) return null;
  return { due: numberOf(due), outcome: 'skipped', firstDue: numberOf(firstDue), reason };
}

function shortText(value: unknown): string | undefined {
  return typeof value === 'string' && value.length <= lengthMax ? value : undefined;
}

function digitsOf(value: number): string {
  return Math.round(value).toString(36);
}

function numberOf(digits: string): number {
  return Number.parseInt(digits, 36);
}
