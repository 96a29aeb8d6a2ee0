/** Defines and validates the record that describes a job's last run (rule 15.7). */

import {
  anyOf,
  isAmount,
  isFlag,
  isText,
  isTime,
  objectOf,
  oneOf,
  orAbsent,
  orNull,
  type Shape,
} from '../../codec/shapes.ts';

/** `completed` is for node-cron, which does not report whether the work threw. */
export type RunOutcome = 'succeeded' | 'failed' | 'completed';

export interface RunEnd {
  readonly outcome: RunOutcome;
  readonly afterMs: number;
  /** The truncated error message, if a schedule's attempt or a worker failed. */
  readonly error?: string | undefined;
  /** Set if a full shutdown interrupted the attempt. `afterMs` is then 0. */
  readonly isDurationUnknown?: boolean | undefined;
  /** Whether the attempt's process seems to have crashed (rule 15.32). */
  readonly isCrash?: boolean | undefined;
}

export interface JobHealth {
  /** Number of failed attempts since the last success. */
  readonly failures: number;
  readonly lastError?: string | undefined;
  /** End time of the last successful attempt. */
  readonly lastSuccessAt?: number | undefined;
  /** Whether an earlier attempt failed with no retry left, and none has succeeded since. */
  readonly failedBefore?: boolean | undefined;
}

export interface LastRun {
  readonly peer: string;
  /** The due time or the truncated string ID; `null` for a worker, or a run of 0.9.0. */
  readonly fire: number | string | null;
  /** Start time, on the wall clock of `peer`. */
  readonly startedAt: number;
  /** `null` until the run has reported its end. */
  readonly end: RunEnd | null;
  /** The name of the lock that is held while the work runs. */
  readonly lock: string;
  /** The longest recent gap between two occurrences; `null` if unknown. */
  readonly intervalMs: number | null;
  /** The health of a schedule or worker before this run (rule 15.27). */
  readonly prior?: JobHealth | undefined;
  /** Whether this is a failed run of a singleton with `per: 'always'` (rule 15.28). */
  readonly isWorker?: boolean | undefined;
  /** The recent time between a worker's failures, or 0 after its first (rule 15.28). */
  readonly gapMs?: number | undefined;
  /** Only a schedule writes the remaining fields. `next` is the due time after `fire`. */
  readonly attempt?: number | undefined;
  readonly retries?: number | undefined;
  readonly next?: number | undefined;
  readonly retryDelayMs?: number | undefined;
  /** Number of attempts for this due time that `close()` has interrupted (rule 15.21). */
  readonly interruptions?: number | undefined;
  /** Whether this attempt was restored from the job's file after a full shutdown (rule 15.20). */
  readonly isRestored?: boolean | undefined;
  /** Whether a full shutdown has earned this due time its extra attempt (rule 15.20). */
  readonly hasExtraAttempt?: boolean | undefined;
  /** The last other due time that succeeded or used up its retries (rule 15.18). */
  readonly priorFire?: number | undefined;
  /** The latest due time after this run that was reported as missed (rule 15.31). */
  readonly missed?: number | undefined;
  /** Earlier occurrences and the latest error. No value makes a record invalid (rule 15.39). */
  readonly recent?: unknown;
}

export const isLastRun: Shape<LastRun> = objectOf<LastRun>({
  peer: isText,
  fire: orNull(anyOf<number | string>(isAmount, isText)),
  startedAt: isTime,
  end: orNull(
    objectOf<RunEnd>({
      outcome: oneOf('succeeded', 'failed', 'completed'),
      afterMs: isAmount,
      error: orAbsent(isText),
      isDurationUnknown: orAbsent(isFlag),
      isCrash: orAbsent(isFlag),
    }),
  ),
  lock: isText,
  intervalMs: orNull(isAmount),
  prior: orAbsent(
    objectOf<JobHealth>({
      failures: isAmount,
      lastError: orAbsent(isText),
      lastSuccessAt: orAbsent(isTime),
      failedBefore: orAbsent(isFlag),
    }),
  ),
  isWorker: orAbsent(isFlag),
  gapMs: orAbsent(isAmount),
  attempt: orAbsent(isAmount),
  retries: orAbsent(isAmount),
  next: orAbsent(isAmount),
  retryDelayMs: orAbsent(isAmount),
  interruptions: orAbsent(isAmount),
  isRestored: orAbsent(isFlag),
  hasExtraAttempt: orAbsent(isFlag),
  priorFire: orAbsent(isAmount),
  missed: orAbsent(isAmount),
  recent: (_): _ is unknown => true,
});
