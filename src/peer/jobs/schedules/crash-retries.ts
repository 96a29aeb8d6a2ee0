/**
 * Keeps the retries that follow a crash apart on one peer. Any of the interrupted jobs may have
 * caused the crash, and would otherwise use up the retries of all the others (rule 15.32).
 */

import { Table } from '../../../protocol/collections/table.ts';
import { Alarm } from '../../runtime/alarm.ts';
import type { Runtime } from '../../runtime/runtime.ts';

/** An `exclusive` retry runs alone. A `shared` one only waits for an exclusive one. */
export type CrashRetry = 'exclusive' | 'shared';

/** Maximum wait of a retry, because the running one may be long or hung. */
export const crashWaitMsMax = 300_000;

/** Interval for waking the next job. A different instance may have retried the previous one. */
const wakeMs = 10;

export class CrashRetries {
  readonly #runtime: Runtime;
  readonly #alarm: Alarm;
  readonly #running = { exclusive: 0, shared: 0 };
  /** The callbacks that wake the waiting jobs, by name. They wait without their locks. */
  readonly #waiting = new Table<string, () => void>();

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
    this.#alarm = new Alarm(runtime, () => this.#wakeNext());
  }

  admits(kind: CrashRetry): boolean {
    return this.#running.exclusive === 0 && (kind === 'shared' || this.#running.shared === 0);
  }

  enqueue(job: string, wake: () => void): void {
    this.#waiting.set(job, wake);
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
    this.#waiting.clear();
    this.#alarm.cancel();
  }

  #wakeNext(): void {
    const job = this.#waiting.firstKey();
    if (job === undefined || !this.admits('exclusive')) return;
    this.#waiting.delete(job)?.();
    this.#alarm.set(this.#runtime.monotonic() + wakeMs);
  }
}
