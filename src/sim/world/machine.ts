/** Simulates one machine. While it is paused or busy, its tasks queue up to run in order later. */

import type { Kernel } from './kernel.ts';
import { type ClockSetting, MachineClock } from './machine-clock.ts';
import type { Task } from './schedule.ts';

export class Machine {
  /** The machine's name. Unlike a peer id, it is unique. */
  readonly name: string;
  readonly clock: MachineClock;
  /** CPU time that each turn takes, in microseconds. */
  turnCostUs = 0;
  readonly #kernel: Kernel;
  readonly #queue: Task[] = [];
  /** The queued timers that have already moved to the end of the queue once. */
  readonly #deferredTimers = new Set<Task>();
  /** The causes of the active pauses. */
  readonly #pauses = new Set<object>();
  readonly #unsent: (() => void)[] = [];
  #busyUntilUs = 0;
  #isResumeScheduled = false;

  constructor(kernel: Kernel, name: string, clock: ClockSetting & { readonly startUs: number }) {
    this.#kernel = kernel;
    this.name = name;
    this.clock = new MachineClock(clock, clock.startUs, kernel.wallAtZeroMs);
  }

  get isPaused(): boolean {
    return this.#pauses.size > 0;
  }

  /** Whether the machine runs tasks immediately: it is not paused or slow, and has no queue. */
  get isPrompt(): boolean {
    return !this.isPaused && this.turnCostUs === 0 && this.#queue.length === 0;
  }

  monotonicMs(): number {
    return this.clock.monotonicUs(this.#kernel.nowUs) / 1_000;
  }

  wallMs(): number {
    return this.clock.wallMs(this.#kernel.nowUs);
  }

  /** Pauses the machine. No task runs on it until every pause has ended. */
  pause(cause: object = this): void {
    this.#pauses.add(cause);
  }

  /** Ends the pause with this cause, or all pauses if `cause` is omitted. */
  resume(cause?: object): void {
    if (cause === undefined) this.#pauses.clear();
    else this.#pauses.delete(cause);
    if (!this.isPaused) for (const send of this.#unsent.splice(0)) send();
    this.#resumeLater();
  }

  /**
   * Calls `send` now, or when the machine resumes. A scenario can call into a paused process, as
   * `stop()` does, and the resulting output must wait.
   */
  whenAwake(send: () => void): void {
    if (this.isPaused) this.#unsent.push(send);
    else send();
  }

  /** Drops the queued tasks, because the machine is switched off. */
  reset(): void {
    this.#queue.length = 0;
    this.#unsent.length = 0;
    this.#deferredTimers.clear();
    this.#pauses.clear();
    this.#busyUntilUs = 0;
  }

  admits(task: Task): boolean {
    if (this.#queue.length === 0 && !this.#isHeldUp) return true;
    this.#queue.push(task);
    this.#resumeLater();
    return false;
  }

  ran(): void {
    if (this.turnCostUs > 0) this.#busyUntilUs = this.#kernel.nowUs + this.turnCostUs;
  }

  get #isHeldUp(): boolean {
    return this.isPaused || this.#busyUntilUs > this.#kernel.nowUs;
  }

  #resumeLater(): void {
    if (this.#isResumeScheduled || this.#queue.length === 0 || this.isPaused) return;
    this.#isResumeScheduled = true;
    const atUs = Math.max(this.#kernel.nowUs, this.#busyUntilUs);
    const detail = this.name;
    const run = (): void => this.#resumeOne();
    this.#kernel.add({ atUs, kind: 'resume', actor: null, detail, run });
  }

  /** Dequeues the next task. As in the Node runtime, a timer fires after any pending input. */
  #takeNext(): Task | undefined {
    for (let next = this.#queue.shift(); next !== undefined; next = this.#queue.shift()) {
      const isDue = next.kind !== 'timer' || this.#queue.length === 0;
      if (isDue || this.#deferredTimers.delete(next)) return next;
      this.#deferredTimers.add(next);
      this.#queue.push(next);
    }
    return undefined;
  }

  #resumeOne(): void {
    this.#isResumeScheduled = false;
    if (!this.#isHeldUp) {
      const next = this.#takeNext();
      // `admits` accepts a task only if the queue is empty, so empty it for this call.
      const rest = this.#queue.splice(0);
      if (next !== undefined) this.#kernel.perform(next);
      this.#queue.unshift(...rest);
    }
    this.#resumeLater();
  }
}
