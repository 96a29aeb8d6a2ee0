/**
 * Takes one schedule's attempts through the `StartGate`. An attempt that must be planned again
 * keeps its place, or a frequent job on a busy peer would never start (rule 15.37).
 */

import { wait } from '../../runtime/wait.ts';
import type { Ticket } from '../records/start-gate.ts';
import type { ScheduleContext } from './scheduled-job.ts';

/** All schedules form one batch. The batches of singleton calls are not negative. */
const batch = -1;

export class RunAdmission {
  readonly #context: ScheduleContext;
  /** An admitted ticket that the previous step has left for the next one. */
  #reserved: Ticket | null = null;

  constructor(context: ScheduleContext) {
    this.#context = context;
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

  async waitForGroup(admitted: Promise<void>, signal: AbortSignal): Promise<void> {
    await this.#context.pacer.atGate(wait({ signal }, (resolve) => void admitted.then(resolve)));
  }

  /** Keeps an admitted ticket for the next step. */
  reserve(ticket: Ticket): void {
    this.#reserved = ticket;
  }

  /** Gives up an unused reservation, for example because a different instance has run the job. */
  cancel(): void {
    this.#reserved?.leave();
    this.#reserved = null;
  }
}
