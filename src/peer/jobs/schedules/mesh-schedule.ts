/**
 * Runs the loop of one schedule on one instance. At a due time, every instance waits for the lock
 * named after the job, so runs never overlap, and a waiter takes over after a crash (rule 15.12).
 *
 *     sleep ─▶ lock ─▶ one step of `ScheduleRunner` ─▶ unlock ─▶ sleep …
 */

import type { RunnableSchedule } from '../../api/schedule.ts';
import { describeNames } from '../../api/words.ts';
import { unawaited } from '../../events/unawaited.ts';
import type { HeldLock } from '../../locks/held-lock.ts';
import type { ClaimRequest } from '../../locks/lock-request.ts';
import { bindMethods } from '../../runtime/bind-methods.ts';
import { dateOf } from '../../runtime/iso-time.ts';
import { isWithin, runHoldingNothing } from '../../runtime/reentrancy.ts';
import { wait } from '../../runtime/wait.ts';
import type { LastRun } from '../records/last-run.ts';
import { mayRepeat } from './next-step.ts';
import { whileOverdue } from './overdue.ts';
import { ScheduleRecord } from './schedule-record.ts';
import { ScheduleRunner, type Sleep } from './schedule-runner.ts';
import { blockedWarning, waitingWarning } from './schedule-warnings.ts';
import type { ManualRun, ScheduleContext, ScheduledJob } from './scheduled-job.ts';
import type { Span } from './timetable.ts';

/** Maximum sleep. Timers stop during a suspension, and the wall clock may jump (rule 15.18). */
const sleepMsMax = 10_000;

/** The delay after a mesh error. */
const blockedMs = 1_000;

/** Maximum time that a job with `maxHold` waits for the disk thread to start. */
const diskStartMsMax = 1_000;

/** Maximum time that the first step of a default job waits for the peer to become ready. */
const readyMsMax = 30_000;

/** A starting process is busy, so a default job's first step may exceed a short `maxHold`. */
const quietErrorsMax = 3;

const never = Number.POSITIVE_INFINITY;

export class MeshSchedule implements RunnableSchedule {
  readonly name: string;
  readonly #context: ScheduleContext;
  readonly #job: ScheduledJob;
  readonly #record: ScheduleRecord;
  readonly #runner: ScheduleRunner;
  readonly #onStop: () => void;
  readonly #stop = new AbortController();
  /** The loop, and the pending calls of `run`. */
  readonly #tasks = new Set<Promise<unknown>>();
  #calledAt: number;
  #progress: Span;
  #lock: HeldLock | null = null;
  /** Callback that ends the loop's sleep early; `null` while the loop is awake. */
  #wake: (() => void) | null = null;

  constructor(context: ScheduleContext, job: ScheduledJob, onStop: () => void) {
    this.name = job.name;
    bindMethods<RunnableSchedule>(this, ['run', 'stop']);
    this.#context = context;
    this.#job = job;
    this.#record = new ScheduleRecord(context, job);
    this.#runner = new ScheduleRunner(context, job, this.#record);
    this.#onStop = onStop;
    this.#calledAt = context.runtime.wall();
    this.#progress = job.timetable(this.#calledAt);
    this.#tasks.add(runHoldingNothing(() => this.#loop()));
  }

  get next(): RunnableSchedule['next'] {
    if (this.#stop.signal.aborted) return null;
    return dateOf(this.#job.timetable(this.#context.runtime.wall()).next);
  }

  get timing(): string {
    return this.#job.timing;
  }

  /**
   * The due times around this instance's last step, for the monitoring tools. They fall behind
   * while the instance waits for the lock or runs the job.
   */
  get progress(): Span {
    const now = this.#context.runtime.wall();
    // The wall clock may have been set back (rule 15.18).
    return now < this.#progress.due ? this.#job.timetable(now) : this.#progress;
  }

  /** The run that this peer last saw in the job's file, for the monitoring tools. */
  get saved(): LastRun | null {
    return this.#record.file?.saved ?? null;
  }

  run(): Promise<void> {
    return unawaited(() => {
      const task = this.#runManually();
      this.#tasks.add(task);
      return task.finally(() => this.#tasks.delete(task));
    });
  }

  async stop(): Promise<void> {
    if (!this.#stop.signal.aborted) this.#onStop();
    this.#stop.abort(null);
    if (this.#lock === null || !isWithin(this.#lock.grant)) await Promise.allSettled(this.#tasks);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
  }

  async #loop(): Promise<void> {
    const { pacer, runtime, warner } = this.#context;
    const { timetable } = this.#job;
    const until = this.#progress.next;
    // Keep `schedule()` cheap, because an application may call it thousands of times in one turn.
    if (!mayRepeat(this.#job)) await pacer.admit('claim');
    if (this.#stop.signal.aborted) return;
    // The first step looks for a run that was missed or interrupted (rule 15.16).
    let sleep: Sleep = { ms: this.#delayFirstStep(), until };
    let quietErrors = mayRepeat(this.#job) ? 0 : quietErrorsMax;
    while (!this.#stop.signal.aborted) {
      try {
        await this.#sleep(sleep);
        sleep = await this.#step(await this.#waitForLock(), null);
      } catch (error) {
        if (this.#stop.signal.aborted) return;
        const { due } = timetable(runtime.wall());
        if (due <= this.#calledAt && quietErrors > 0) quietErrors -= 1;
        else warner.warnThrottled(blockedWarning(this.name, due, error), 'blocked');
        sleep = { ms: blockedMs, until: never };
      }
    }
  }

  /** Returns the maximum delay of the first step, and wakes the loop as soon as possible. */
  #delayFirstStep(): number {
    const { savedRuns, whenReady } = this.#context;
    const starting = savedRuns?.start();
    // Do not spend `maxHold` on starting the disk thread.
    const disk = this.#job.maxHoldMs < never ? starting : undefined;
    // Let the application's startup code go first, because it may try to acquire the job's lock.
    const ready = mayRepeat(this.#job) ? undefined : whenReady();
    if (!disk && !ready) return 0;
    void Promise.all([disk, ready]).then(() => this.#wake?.());
    return ready ? readyMsMax : diskStartMsMax;
  }

  async #runManually(): Promise<void> {
    const { calls } = this.#context;
    const manual: ManualRun = {};
    try {
      // The first step may only record that an earlier attempt was interrupted.
      while (manual.result === undefined) {
        await this.#step(await calls.obtain(calls.scope.withHolding(this.#claim())), manual);
      }
    } catch (error) {
      // Once the work has run, the caller needs its result. The loop records the outcome later.
      if (manual.result === undefined)
        throw this.#stop.signal.aborted ? this.#stoppedError() : error;
    } finally {
      // Wake the loop, because the manual run may have left a retry pending.
      this.#wake?.();
    }
    await manual.result;
  }

  #stoppedError(): Error {
    const { lifecycle } = this.#context;
    const cannot = `Cannot run ${describeNames([this.name])}`;
    if (lifecycle.state !== 'open') return lifecycle.closedError(cannot);
    const message = `${cannot}: the job was stopped. Call peer.schedule() to restart it`;
    return new DOMException(message, 'InvalidStateError');
  }

  /** Sleeps until the next step is due. Rejects when the schedule stops. */
  async #sleep({ awaitsTurn, ms, until }: Sleep): Promise<void> {
    const { crashRetries, runtime } = this.#context;
    if (awaitsTurn) crashRetries.enqueue(awaitsTurn, this.name, () => this.#wake?.());
    let deadline = runtime.monotonic() + ms;
    for (let wakeAt = until; ; ) {
      const now = runtime.wall();
      // If the wall clock was set back, move both times back with it (rule 15.18).
      this.#calledAt = Math.min(this.#calledAt, now);
      wakeAt = Math.min(wakeAt, this.#job.timetable(now).next);
      const leftMs = Math.min(wakeAt - now, deadline - runtime.monotonic(), sleepMsMax);
      if (leftMs <= 0) return;
      await wait<void>({ runtime, ms: Math.ceil(leftMs), signal: this.#stop.signal }, (resolve) => {
        this.#wake = () => {
          deadline = -never;
          resolve();
        };
        return () => {
          this.#wake = null;
        };
      });
    }
  }

  async #waitForLock(): Promise<HeldLock> {
    const { calls, pacer, runtime, warner } = this.#context;
    await pacer.admit('claim');
    this.#stop.signal.throwIfAborted();
    const { due, next } = this.#job.timetable(runtime.wall());
    const reminder = whileOverdue(runtime, next, () => {
      warner.warnThrottled(waitingWarning(this.name, due), 'waiting');
    });
    try {
      return await calls.obtain(this.#claim());
    } finally {
      reminder.cancel();
    }
  }

  #claim(): ClaimRequest {
    return {
      resources: [{ name: this.name, mode: 'exclusive' }],
      patience: 'wait',
      timeoutMs: never,
      maxHoldMs: this.#job.maxHoldMs,
      lingerMs: 0,
      signal: this.#stop.signal,
      isBackground: true,
    };
  }

  /** Takes one step, and releases the lock. */
  async #step(lock: HeldLock, manual: ManualRun | null): Promise<Sleep> {
    this.#lock = lock;
    // This makes a closing peer keep the lock until the record is up to date (rule 15.17).
    lock.grant.beginWork();
    try {
      const stepContext = { lock, stop: this.#stop.signal, calledAt: this.#calledAt, manual };
      const span = this.#job.timetable(this.#context.runtime.wall());
      const sleep = await this.#runner.step(stepContext);
      // A due time may have passed while the step was reading the record.
      this.#progress = span.next === sleep.until ? span : this.#job.timetable(sleep.until - 1);
      return sleep;
    } finally {
      if (this.#lock === lock) this.#lock = null;
      lock.grant.endWork();
      void lock.release();
    }
  }
}
