/** Pure functions that choose a schedule's next step, such as an attempt, from its last run. */

import type { LastRun } from '../records/last-run.ts';
import { aheadMsMax } from '../singletons/occurrence.ts';
import type { CrashRetry } from './crash-retries.ts';

/** The last run, as a schedule writes it. */
export interface Attempt extends LastRun {
  readonly fire: number;
  readonly attempt: number;
  readonly retries: number;
  readonly next: number;
}

/** The options of a schedule that decide whether an attempt starts. */
export interface RunPolicy {
  /** `null` if the application did not set `catchUp`. */
  readonly catchUpMs: number | null;
  readonly retries: number;
  readonly retryDelayMs: number;
}

/** An instance's state after it has read the record. Times are on its wall clock. */
export interface Situation {
  readonly last: LastRun | null;
  /** The time since `last` was written. */
  readonly ageMs: number;
  readonly now: number;
  /** The latest due time. Only it can run, so that no burst follows an outage (rule 15.13). */
  readonly due: number;
  /** When the schedule began, or the later end of a period with unknown runs (rule 15.8). */
  readonly calledAt: number;
  readonly policy: RunPolicy;
  /** Whether `last` failed on this instance, and a different instance is connected. */
  readonly prefersOthers: boolean;
  /** Whether the application called `job.run()`. */
  readonly isManual: boolean;
  /** Whether the job's file still shows a running attempt, because its outcome was not saved. */
  readonly isUnsaved: boolean;
  /** Whether the run for `due` was expected, and has provably not started (rule 15.29). */
  readonly isOwed: boolean;
}

type Instance = Pick<Situation, 'calledAt' | 'policy'>;

export interface AttemptStep {
  readonly type: 'attempt';
  readonly due: number;
  readonly attempt: number;
  readonly retries: number;
  readonly interruptions: number;
  readonly hasExtraAttempt?: boolean;
  /** Set for an automatic retry after a crash. */
  readonly afterCrash?: CrashRetry;
}

export type Step =
  | AttemptStep
  | { readonly type: 'record-end'; readonly of: Attempt }
  /** An instance whose clock was ahead has already run a future due time. */
  | { readonly type: 'postponed'; readonly by: Attempt }
  /** The sleep lasts for `ms`, or until the next due time if that is earlier. */
  | { readonly type: 'sleep' | 'backoff'; readonly ms: number };

const untilNext: Step = { type: 'sleep', ms: Number.POSITIVE_INFINITY };

/** Delay before the first retry, which gives interrupted work time to stop (rule 15.15). */
export const defaultRetryDelayMs = 1_000;

/** The backoff, in multiples of `retryDelay`. */
const backoffFactors = [1, 4, 16];
const backoffFactorMax = 60;

/** Head start for other instances on a retry, because the fault may be local (rule 15.22). */
const headStartMs = 500;

/**
 * Maximum number of interruptions that do not count as failures. Without a limit, a crash handler
 * that calls `close()` would cause a crash loop (rule 15.21).
 */
const freeInterruptionsMax = 5;

/** Default `catchUp`, so that a restart does not lose a run (rule 15.16). */
export const graceMs = 600_000;

/** Minimum interval for rechecking a run that was due before `schedule()` was called. */
export const recheckMsMin = 10_000;

/** How far in the future a recorded due time may be, and still count as ordinary clock skew. */
const skewMsMax = 10_000;

/** Returns whether the application has opted out of at-most-once execution. */
export function mayRepeat({ catchUpMs, retries }: RunPolicy): boolean {
  return retries > 0 || (catchUpMs ?? 0) > 0;
}

export function nextStep(situation: Situation): Step {
  const { isManual, last: recorded, now } = situation;
  // Ignore a record from the far future, so that one wrong clock cannot stop the job (rule 15.18).
  const last = recorded !== null && isFarAhead(recorded, now) ? null : recorded;
  // This instance holds the job's lock, so an attempt without an outcome no longer holds it
  // (rule 15.14).
  if (isAttempt(last) && last.end === null) return { type: 'record-end', of: last };
  const step = scheduledStep(situation, last);
  return isManual && step.type !== 'attempt' ? manualStep(situation, last) : step;
}

function scheduledStep(situation: Situation, last: LastRun | null): Step {
  const { due, now } = situation;
  if (isAttempt(last) && last.fire > now + skewMsMax) return { type: 'postponed', by: last };
  const step = last === null || dueOf(last) < due ? firstStep(situation, last) : untilNext;
  if (step.type === 'attempt' || !isAttempt(last)) return step;
  return retryStep(situation, last) ?? step;
}

/** Returns `null` unless a retry is pending. */
function retryStep(situation: Situation, last: Attempt): Step | null {
  const { ageMs, due, now, policy, prefersOthers } = situation;
  // Retries outlast a change of the cron expression, until the recorded `next` (rule 15.15).
  const isCurrent = last.fire === due || (last.fire <= now && now < last.next);
  if (!isCurrent || last.end?.outcome !== 'failed') return null;
  const attemptsLeft = attemptsAllowed(last, situation) - last.attempt;
  if (attemptsLeft <= 0) return null;
  // If attempts cannot be counted on disk, a retry after a crash could loop forever (rule 15.20).
  if (last.isRestored && situation.isUnsaved) return { type: 'sleep', ms: recheckMsMin };
  const ms = backoffMs(last, policy.retryDelayMs) + (prefersOthers ? headStartMs : 0) - ageMs;
  if (ms > 0) return { type: 'backoff', ms };
  const step = attemptAfter(situation, last, policy.retries);
  if (situation.isManual || !mayHaveCrashed(last)) return step;
  // Few crashes repeat, so the first retry need not run alone unless it is the last (rule 15.32).
  return { ...step, afterCrash: last.attempt === 1 && attemptsLeft > 1 ? 'shared' : 'exclusive' };
}

/** A crash handler may call `close()`, so many interruptions also indicate a crash. */
export function mayHaveCrashed({ end, interruptions = 0 }: LastRun): boolean {
  return end?.isCrash === true || interruptions >= freeInterruptionsMax;
}

function firstStep(situation: Situation, last: LastRun | null): Step {
  const { calledAt, due, isOwed, now, policy } = situation;
  // A run under a wrong clock has replaced this due time's record. A due time that is not late
  // still runs, because it may have been the earlier clock that was wrong (rule 15.18).
  if (situation.last?.priorFire === due && now > due + skewMsMax) return untilNext;
  const { catchUpMs, retries } = policy;
  // A deploy at 5:00 that moves a job from 3:00 to 4:00 has missed nothing (rule 15.16).
  const wasExpected = (last?.next ?? due) <= due;
  // Without proof, the run may have started without being saved. That is acceptable with `retries`,
  // unless there is no earlier attempt: the job may then be new.
  const lateMsMax = catchUpMs ?? (isOwed || (retries > 0 && isAttempt(last)) ? graceMs : 0);
  const mayStart = due > calledAt || (wasExpected && calledAt - due < lateMsMax);
  if (mayStart) return firstAttempt(due, retries);
  if (retries === 0) return untilNext;
  // An instance that started earlier may still start this run, and exit before its retries. This
  // instance therefore checks again, at doubling intervals (rule 15.16).
  return { type: 'sleep', ms: Math.max(recheckMsMin, now - calledAt) };
}

/** Returns a manual attempt, which keeps pending retries but creates no new ones (rule 15.23). */
function manualStep(situation: Situation, last: LastRun | null): Step {
  const { due, policy } = situation;
  if (!isAttempt(last) || last.fire < due) return firstAttempt(due, 0);
  return attemptAfter(situation, last, last.end?.outcome === 'failed' ? policy.retries : 0);
}

function firstAttempt(due: number, retries: number): AttemptStep {
  return { type: 'attempt', due, attempt: 1, retries, interruptions: 0 };
}

function attemptAfter(instance: Instance, last: Attempt, retries: number): AttemptStep {
  return {
    type: 'attempt',
    due: last.fire,
    attempt: last.attempt + 1,
    retries: Math.min(last.retries, retries),
    interruptions: last.interruptions ?? 0,
    ...(hasExtraAttempt(last, instance) && { hasExtraAttempt: true }),
  };
}

/** Returns the total number of automatic attempts that this instance allows for the due time. */
export function attemptsAllowed(run: Attempt, instance: Instance): number {
  // A deploy that raises `retries` must not revive last night's failure (rule 15.15).
  const retries = Math.min(run.retries, instance.policy.retries);
  const catchesUp = hasExtraAttempt(run, instance);
  return 1 + retries + (retries > 0 ? freeInterruptionsOf(run) : 0) + (catchesUp ? 1 : 0);
}

/** Returns whether no retry would follow if `close()` interrupted the attempt (rule 15.21). */
export function isFinalAttempt(run: Attempt, instance: Instance): boolean {
  const interrupted = { ...run, interruptions: (run.interruptions ?? 0) + 1 };
  return run.attempt >= attemptsAllowed(interrupted, instance);
}

/** After a full shutdown, `catchUp` reruns an unsuccessful run, but only once (rule 15.20). */
function hasExtraAttempt(run: Attempt, { calledAt, policy }: Instance): boolean {
  const isInWindow = Math.max(0, calledAt - run.fire) < (policy.catchUpMs ?? 0);
  return run.hasExtraAttempt ?? (run.isRestored === true && isInWindow);
}

/**
 * Returns the run with an earlier `next`, if this instance's cron expression is due before the
 * recorded time. A restart over that due time then counts as having missed it (rule 15.16).
 */
export function withNext(run: LastRun | null, next: number): LastRun | null {
  if (!isAttempt(run) || next <= run.fire || next >= run.next) return run;
  return { ...run, next, intervalMs: next - run.fire };
}

/** Returns the `priorFire` of an attempt for `due` that follows `last` (rule 15.18). */
export function priorFireAfter(last: LastRun | null, due: number): number | undefined {
  const isFinished = isAttempt(last) && last.fire !== due && retryDelayOf(last) === null;
  return isFinished ? last.fire : last?.priorFire;
}

/**
 * Returns whether the file's run is a later attempt than the voters' run. Tokens cannot order the
 * two, because a read rewrites a copied record with the reader's token (rule 15.20).
 */
export function supersedes(saved: LastRun, voted: LastRun | null, now: number): boolean {
  if (isFarAhead(saved, now)) return false;
  if (voted === null) return true;
  return (dueOf(saved) - dueOf(voted) || (saved.attempt ?? 0) - (voted.attempt ?? 0)) > 0;
}

export function isSameAttempt(one: LastRun | null, other: LastRun | null): boolean {
  return one?.peer === other?.peer && one?.fire === other?.fire && one?.attempt === other?.attempt;
}

function isFarAhead(run: LastRun, now: number): boolean {
  return dueOf(run) > now + aheadMsMax;
}

/** Returns the backoff before the run's retry, using only the record; `null` if it has no retry. */
export function retryDelayOf(run: LastRun): number | null {
  if (!isAttempt(run) || run.end?.outcome === 'succeeded') return null;
  const { retries, retryDelayMs = defaultRetryDelayMs, startedAt: calledAt } = run;
  const policy = { catchUpMs: null, retries, retryDelayMs };
  const hasRetry = run.attempt < attemptsAllowed(run, { calledAt, policy });
  return hasRetry ? backoffMs(run, retryDelayMs) : null;
}

function backoffMs(run: Attempt, retryDelayMs: number): number {
  const failures = Math.max(1, run.attempt - freeInterruptionsOf(run));
  return retryDelayMs * (backoffFactors[failures - 1] ?? backoffFactorMax);
}

function freeInterruptionsOf({ interruptions = 0 }: Attempt): number {
  return Math.min(interruptions, freeInterruptionsMax);
}

/** Returns whether a schedule wrote the run. A singleton's run counts as finished. */
function isAttempt(run: LastRun | null): run is Attempt {
  return run?.attempt !== undefined;
}

export function dueOf({ fire, startedAt }: LastRun): number {
  return typeof fire === 'number' ? fire : startedAt;
}
