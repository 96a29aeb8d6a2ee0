/**
 * Keeps the retries that follow a crash apart on one peer. Any of the interrupted jobs may have
 * caused the crash, and would otherwise use up the retries of all the others (rule 15.32).
 */

import { Table } from '../../../protocol/collections/table.ts';
import { Alarm } from '../../runtime/alarm.ts';
import type { Runtime } from '../../runtime/runtime.ts';

/** An `exclusive` retry runs alone. A `shared` one only waits for an exclusive one. */
export type CrashRetry = 'exclusive' | 'shared';

/**
 * Returns how long the retry of an attempt may wait, because the running one may be hung. A
 * repeated crash justifies waiting for a long job.
 */
export function crashWaitMsMax(attempt = 1): number {
  return attempt === 1 ? 300_000 : 3_600_000;
}

/** Interval for waking the next job. A different instance may have retried the previous one. */
const wakeMs = 10;

export class CrashRetries {
  readonly #runtime: Runtime;
  readonly #alarm: Alarm;
  readonly #running = { exclusive: 0, shared: 0 };
  /** The callbacks that wake the waiting jobs, by name. They wait without their locks. */
  readonly #waiting = {
    exclusive: new Table<string, () => void>(),
    shared: new Table<string, () => void>(),
  };

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
    this.#alarm = new Alarm(runtime, () => this.#wakeNext());
  }

  admits(kind: CrashRetry): boolean {
    return this.#running.exclusive === 0 && (kind === 'shared' || this.#running.shared === 0);
  }

  enqueue(kind: CrashRetry, job: string, wake: () => void): void {
    this.#waiting[kind].set(job, wake);
    // The running retry may have finished since `admits` was called.
    this.#alarm.set(this.#runtime.monotonic() + wakeMs);
  }

  async run<T>(kind: CrashRetry, attempt: () => Promise<T>): Promise<T> {
    this.#running[kind] += 1;
    try {
      return await attempt();
    } finally {
      this.#running[kind] -= 1;
      this.#wakeNext();
    }
  }

  close(): void {
    for (const queue of Object.values(this.#waiting)) queue.clear();
    this.#alarm.cancel();
  }

  #wakeNext(): void {
    const kind = this.#waiting.shared.size > 0 ? 'shared' : 'exclusive';
    const job = this.#waiting[kind].firstKey();
    if (job === undefined || !this.admits(kind)) return;
    this.#waiting[kind].delete(job)?.();
    this.#alarm.set(this.#runtime.monotonic() + wakeMs);
  }
}
