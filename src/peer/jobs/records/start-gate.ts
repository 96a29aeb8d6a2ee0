/**
 * Admits one peer's runs to their recording step in groups. A crash loses each run that is recorded
 * but has not started, so a group has only as many runs as can start right away (rule 15.37).
 *
 *     enter ─▶ wait in the batch's queue ─▶ record the run ─▶ start ─▶ the next group
 */

import { Table } from '../../../protocol/collections/table.ts';
import { Alarm } from '../../runtime/alarm.ts';
import type { Runtime } from '../../runtime/runtime.ts';

const groupMax = 64;

/** Work that a group may always contain. Its runs share frames, so tiny groups cost CPU time. */
const workMsMin = 10;

/** Maximum time that a group keeps the next one waiting for a slow disk or voter. */
const waitMsMax = 40;

/** A run's place in the gate. */
export interface Ticket {
  /** Resolves when the run may be recorded. `null` if it did not have to wait. */
  readonly admitted: Promise<void> | null;
  /** Call this just before the work starts. It includes `leave`. */
  start(): void;
  /** Gives up the place, in the queue or in the group. Only the first call counts. */
  leave(): void;
}

/** Lets a waiting run continue. It also identifies that run. */
type Admit = () => void;

interface Group {
  readonly admittedAt: number;
  readonly size: number;
  /** The runs that have neither started nor left. */
  readonly pending: Set<Admit>;
  /** How many runs have started since `admittedAt`, and how long they kept the event loop busy. */
  starts: number;
  workMs: number;
}

export class StartGate {
  readonly #runtime: Runtime;
  readonly #alarm: Alarm;
  /** The waiting runs of each batch. Batches alternate, so that none holds up the others. */
  readonly #queues = new Table<number, Set<Admit>>();
  /** The latest group, or `null` if the gate is idle. */
  #group: Group | null = null;
  /** Work per run, as last measured since the gate was idle. */
  #msPerRun = 0;
  /** When this turn's first run started, until the turn ends. */
  #workingSince: number | null = null;
  #isCheckScheduled = false;

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
    this.#alarm = new Alarm(runtime, () => this.#scheduleCheck());
  }

  /** @param batch identifies the runs that must keep their order */
  enter(batch: number): Ticket {
    let admit: Admit = () => {};
    let admitted: Promise<void> | null = null;
    // A run may never start, and the long wait for it would make the next group too large.
    if (this.#group === null || (this.#queues.size === 0 && this.#isOverdue(this.#group))) {
      this.#msPerRun = 0;
      this.#open([admit]);
    } else if (!this.#runtime.hasFakeTimers?.()) {
      // A test that advances fake timers expects its jobs to have started, so they never wait.
      admitted = new Promise((resolve) => {
        admit = resolve;
      });
      if (this.#queues.size === 0) this.#setAlarm(this.#group);
      this.#queues.set(batch, (this.#queues.get(batch) ?? new Set()).add(admit));
    }
    const leave = (): void => this.#leave(batch, admit);
    const start = (): void => {
      leave();
      this.#measure();
    };
    return { admitted, start, leave };
  }

  #leave(batch: number, admit: Admit): void {
    const queue = this.#queues.get(batch);
    if (queue?.delete(admit) && queue.size === 0) this.#queues.delete(batch);
    this.#group?.pending.delete(admit);
    if (this.#queues.size === 0) this.#alarm.cancel();
    if (this.#group?.pending.size !== 0) return;
    if (this.#queues.size === 0) this.#group = null;
    else this.#scheduleCheck();
  }

  /** Counts the rest of the turn as work, because a job may block only after its first `await`. */
  #measure(): void {
    if (this.#group === null) return;
    this.#group.starts += 1;
    if (this.#workingSince !== null) return;
    this.#workingSince = this.#runtime.monotonic();
    this.#runtime.endOfTurn(() => this.#endMeasurement());
  }

  #endMeasurement(): void {
    if (this.#group !== null && this.#workingSince !== null)
      this.#group.workMs += this.#runtime.monotonic() - this.#workingSince;
    this.#workingSince = null;
  }

  /**
   * Skips one turn, so that timers and signal handlers run between two groups. If one of them exits
   * the process, it then finds no run recorded.
   */
  #scheduleCheck(): void {
    if (this.#isCheckScheduled) return;
    this.#isCheckScheduled = true;
    const runtime = this.#runtime;
    runtime.endOfTurn(() => runtime.endOfTurn(() => this.#check()));
  }

  /** Admits the next group, if the last one has started or has waited too long. */
  #check(): void {
    this.#isCheckScheduled = false;
    this.#endMeasurement();
    const group = this.#group;
    if (group === null || this.#queues.size === 0) return;
    if (group.pending.size > 0 && !this.#isOverdue(group)) return this.#setAlarm(group);
    if (group.starts > 0) this.#msPerRun = group.workMs / group.starts;
    // With as much work as waiting, a batch takes about twice as long as its work.
    const fitting = Math.ceil(Math.max(this.#waitMsOf(group), workMsMin) / this.#msPerRun);
    // A few quick runs say little about the others, and runs that have not started say nothing.
    const grown = group.size * (group.starts > 0 ? 8 : 2);
    const runs = this.#dequeue(Math.min(fitting, grown, groupMax));
    this.#open(runs);
    for (const admit of runs) admit();
    // Notify the simulator that a promise has settled.
    this.#runtime.watcher?.onSent?.();
  }

  #waitMsOf({ admittedAt, workMs }: Group): number {
    return this.#runtime.monotonic() - admittedAt - workMs;
  }

  #isOverdue(group: Group): boolean {
    return this.#waitMsOf(group) >= waitMsMax;
  }

  #dequeue(countMax: number): Admit[] {
    const runs: Admit[] = [];
    while (runs.length < countMax) {
      const batch = this.#queues.firstKey();
      if (batch === undefined) break;
      const queue = this.#queues.delete(batch) ?? new Set();
      const [admit] = queue;
      if (admit !== undefined && queue.delete(admit)) runs.push(admit);
      if (queue.size > 0) this.#queues.set(batch, queue);
    }
    return runs;
  }

  #open(runs: readonly Admit[]): void {
    const admittedAt = this.#runtime.monotonic();
    this.#group = { admittedAt, size: runs.length, pending: new Set(runs), starts: 0, workMs: 0 };
    if (this.#queues.size > 0) this.#setAlarm(this.#group);
    else this.#alarm.cancel();
  }

  #setAlarm({ admittedAt, workMs }: Group): void {
    this.#alarm.set(admittedAt + workMs + waitMsMax);
  }
}
