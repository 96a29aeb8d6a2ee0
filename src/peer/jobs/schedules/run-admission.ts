/**
 * Takes one schedule's attempts through the `StartGate`. A schedule waits there with its lock, so
 * its `maxHold` is running. If the wait is long, it releases the lock and keeps its place. It then
 * claims the lock again when its turn has come (rule 15.37).
 */

import { wait } from '../../runtime/wait.ts';
import type { Ticket } from '../records/start-gate.ts';
import type { ScheduleContext, ScheduledJob } from './scheduled-job.ts';

/** Share of `maxHold` that an attempt may spend waiting for its group. */
const queuedShareMax = 0.1;

/**
 * How long a recorded attempt may wait for the other jobs of its group. Undoing the record takes
 * time too, and the run is lost if the lock expires meanwhile, so a short wait is the smaller risk.
 */
const recordedWait = { shareMax: 0.25, msMin: 100 };

/** All schedules form one batch. The batches of singleton calls are not negative. */
const batch = -1;

export class RunAdmission {
  readonly #context: ScheduleContext;
  readonly #maxHoldMs: number;
  /** A ticket that was admitted while the schedule had no lock. */
  #reserved: Ticket | null = null;

  constructor(context: ScheduleContext, job: ScheduledJob) {
    this.#context = context;
    this.#maxHoldMs = job.maxHoldMs;
  }

  /** Whether the gate is waiting for this schedule. */
  get isReserved(): boolean {
    return this.#reserved !== null;
  }

  enter(): Ticket {
    const reserved = this.#reserved;
    this.#reserved = null;
    return reserved ? { ...reserved, admitted: null } : this.#context.records.gate.enter(batch);
  }

  /** Waits with the lock. Returns `false` if the schedule must release it and call `reserve`. */
  async waitForGroup(admitted: Promise<void>, signal: AbortSignal): Promise<boolean> {
    const { pacer, runtime } = this.#context;
    const ms = Math.ceil(this.#maxHoldMs * queuedShareMax);
    const limits = ms === Infinity ? { signal } : { runtime, ms, signal };
    const waiting = wait<boolean>(limits, (resolve) => void admitted.then(() => resolve(true)));
    return (await pacer.atGate(waiting)) === true;
  }

  /** Waits for the work's turn. Returns `false` if the group's earlier jobs have taken too long. */
  async waitForWork(): Promise<boolean> {
    const { pacer, records, runtime } = this.#context;
    const { startCount } = records.gate;
    const waitMs = Math.max(recordedWait.msMin, this.#maxHoldMs * recordedWait.shareMax);
    const deadline = runtime.monotonic() + waitMs;
    await pacer.admit('work');
    // If no job has started, the application is busy, and a new lock would fare no better.
    return records.gate.startCount === startCount || runtime.monotonic() <= deadline;
  }

  /** Waits without the lock, and keeps the ticket for the next step. */
  async reserve(ticket: Ticket, signal: AbortSignal): Promise<void> {
    const admitted = ticket.admitted ?? Promise.resolve();
    try {
      await this.#context.pacer.atGate(
        wait<void>({ signal }, (resolve) => void admitted.then(resolve)),
      );
    } catch (error) {
      ticket.leave();
      throw error;
    }
    this.cancel();
    this.#reserved = ticket;
  }

  /** Gives up an unused reservation, for example because a different instance has run the job. */
  cancel(): void {
    this.#reserved?.leave();
    this.#reserved = null;
  }
}
