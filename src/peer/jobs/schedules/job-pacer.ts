/**
 * Spreads the schedules of one peer over event-loop turns. Otherwise, jobs that are due together
 * would block the application's requests and the peer's keep-alives (rule 15.24).
 */

import { Table } from '../../../protocol/collections/table.ts';
import type { Runtime, Timer } from '../../runtime/runtime.ts';

/**
 * The stages in priority order, which is the reverse of the order in which a job passes them. A job
 * that holds its lock thus spends little time in a queue. Flushes come last, because no job waits
 * for them.
 */
const stages = ['work', 'read', 'claim', 'flush'] as const;

const stagesPerJob = 3;

type Stage = (typeof stages)[number];

/** Maximum number of stages per turn. Stages share a turn so that their messages share a frame. */
const slotsMax = 48;

/** Time after which a turn admits no more stages. */
const turnMsMax = 10;

/**
 * No claims are admitted from when `max` reads and saves are pending until only `min` are left. The
 * gap lets claims start in batches, which share their frames.
 */
const diskTasks = { min: 8, max: 32 };

/** Maximum total time that one burst of claims waits for the disk (rule 15.26). */
const diskWaitMsMax = 250;

/** No claims are admitted while this many jobs wait at the `StartGate`. */
const atGateMax = 16;

export class JobPacer {
  readonly #runtime: Runtime;
  readonly #queues = stages.map(() => new Table<number, () => void>());
  #lastId = 0;
  #isScheduled = false;
  #atGate = 0;
  #diskTasks = 0;
  #isDiskBusy = false;
  #diskWaitLeftMs = diskWaitMsMax;
  /** Set while stages are waiting, but the disk keeps all of them from being admitted. */
  #diskWait: { readonly startedAt: number; readonly timer: Timer } | null = null;

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
  }

  /** Resolves when the caller may begin that stage. */
  admit(stage: Stage): Promise<void> {
    return new Promise((resolve) => {
      this.#queues[stages.indexOf(stage)]?.set(++this.#lastId, resolve);
      this.#scheduleTurn();
    });
  }

  /** Counts a read or save, so that jobs wait for a slow disk before they take their locks. */
  async onDisk<T>(task: Promise<T>): Promise<T> {
    if (++this.#diskTasks === diskTasks.max) this.#isDiskBusy = true;
    try {
      return await task;
    } finally {
      if (--this.#diskTasks === diskTasks.min) {
        this.#isDiskBusy = false;
        this.#scheduleTurn();
      }
    }
  }

  /** Counts a wait at the gate, so that the remaining jobs stay free for other instances. */
  async atGate<T>(waiting: Promise<T>): Promise<T> {
    this.#atGate += 1;
    try {
      return await waiting;
    } finally {
      if (this.#atGate-- === atGateMax) this.#scheduleTurn();
    }
  }

  /** The queues from which stages are admitted. */
  get #openQueues(): readonly Table<number, () => void>[] {
    const waitsForDisk = this.#isDiskBusy && this.#diskWaitLeftMs > 0;
    const holdsClaims = waitsForDisk || this.#atGate >= atGateMax;
    return holdsClaims ? this.#queues.slice(0, stages.indexOf('claim')) : this.#queues;
  }

  /**
   * Schedules a turn's slots, each of which admits one stage. Microtasks run between slots, so they
   * count toward `turnMsMax`.
   */
  #scheduleTurn(): void {
    if (this.#isScheduled) return;
    this.#endDiskWait();
    const waiting = this.#openQueues.reduce((sum, { size }) => sum + size, 0);
    const slots = Math.min(waiting * stagesPerJob, slotsMax);
    this.#isScheduled = slots > 0;
    if (slots === 0) return this.#onIdle();
    let deadline: number | undefined;
    for (let slot = 1; slot <= slots; slot++) {
      this.#runtime.endOfTurn(() => {
        const now = this.#runtime.monotonic();
        deadline ??= now + turnMsMax;
        if (now < deadline) this.#admitNext();
        if (slot < slots) return;
        this.#isScheduled = false;
        this.#scheduleTurn();
      });
    }
  }

  #onIdle(): void {
    if (this.#queues.every(({ size }) => size === 0)) {
      this.#diskWaitLeftMs = diskWaitMsMax;
      return;
    }
    if (!this.#isDiskBusy || this.#diskWaitLeftMs <= 0) return;
    const timer = this.#runtime.setTimer(Math.ceil(this.#diskWaitLeftMs), () =>
      this.#scheduleTurn(),
    );
    this.#diskWait = { startedAt: this.#runtime.monotonic(), timer };
  }

  #endDiskWait(): void {
    if (this.#diskWait === null) return;
    this.#diskWaitLeftMs -= this.#runtime.monotonic() - this.#diskWait.startedAt;
    this.#diskWait.timer.cancel();
    this.#diskWait = null;
  }

  #admitNext(): void {
    const queue = this.#openQueues.find(({ size }) => size > 0);
    const id = queue?.firstKey();
    if (id === undefined) return;
    queue?.delete(id)?.();
    // Notify the simulator that a promise has settled.
    this.#runtime.watcher?.onSent?.();
  }
}
