/** The last run of each job, as a record that only people and monitoring read (rule 15.7). */

import type { RecordContent } from '../../protocol/model/record.ts';
import type { Driver } from '../driver/driver.ts';
import { anyOf, isAmount, isText, isTime, objectOf, oneOf, orNull } from '../options/shapes.ts';
import { prefixOf } from './record-names.ts';

/** `completed`: node-cron does not tell whether the work has thrown. */
export type RunOutcome = 'succeeded' | 'failed' | 'completed';

export interface LastRun {
  readonly peer: string;
  /** The due time or the start of the text; `null` for a fire without either. */
  readonly fire: number | string | null;
  /** By the wall clock of `peer`. */
  readonly startedAt: number;
  /** `null` until the run has reported its end. */
  readonly end: { readonly outcome: RunOutcome; readonly afterMs: number } | null;
  /** The name of the lock that is held while the work runs. */
  readonly lock: string;
  /** The longest of the recent times between two fires; `null` if it is not known. */
  readonly intervalMs: number | null;
}

/** A last run as one peer knows it. */
export interface KnownRun extends LastRun {
  readonly job: string;
  /** Of two runs, the one with the greater token is the later. */
  readonly token: number;
  /** The time since the start of the run. It needs no wall clock. */
  readonly ageMs: number;
  /** Whether this peer's voter has an entry for `lock`. Without any, a run has ended. */
  readonly isLocked: boolean;
}

export function contentOfLastRun(run: LastRun): RecordContent {
  return { value: JSON.stringify(run), keepMs: 0, isHistory: true };
}

/** A voter knows the jobs of its groups. A member knows only some runs of its own. */
export function knownRuns(driver: Pick<Driver, 'parts' | 'time'>, now: number): KnownRun[] {
  const { records, tables } = driver.parts.node;
  const prefix = prefixOf('last');
  const sinceMs = Math.max(0, Math.floor(now) - driver.time.now);
  return records.names().flatMap((name) => {
    const record = name.startsWith(prefix) ? records.get(name)?.record : null;
    const run = record && parse(record.value);
    if (!run) return [];
    const ageMs = record.ageMs + sinceMs + (run.end?.afterMs ?? 0);
    const isLocked = tables.queues.has(run.lock);
    const known = { job: name.slice(prefix.length), token: record.token, ageMs, isLocked };
    // In Node 20, a spread here doubles the time for all jobs.
    return Object.assign(run, known);
  });
}

const isLastRun = objectOf<LastRun>({
  peer: isText,
  fire: orNull(anyOf<number | string>(isAmount, isText)),
  startedAt: isTime,
  end: orNull(objectOf({ outcome: oneOf('succeeded', 'failed', 'completed'), afterMs: isAmount })),
  lock: isText,
  intervalMs: orNull(isAmount),
});

function parse(text: string): LastRun | null {
  try {
    const value: unknown = JSON.parse(text);
    return isLastRun(value) ? value : null;
  } catch {
    return null;
  }
}
