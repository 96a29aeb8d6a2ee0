/**
 * The simulator's event loop. It completes one task's turn before it takes the next task:
 *
 *     take ──▶ run ──▶ microtasks, if any ──▶ end-of-turn callbacks ──▶ afterTurn ──▶ take …
 *                          ▲                          │
 *                          └──────────────────────────┘
 *
 * "True time" is the simulation's reference clock, an integer number of microseconds. It advances
 * only by jumping to the next task.
 */

import { microtasks } from './drain.ts';
import { wallAtZeroMs } from './machine-clock.ts';
import { RollingHash } from './rolling-hash.ts';
import { type Actor, type EventKind, Schedule, type Scheduled, type Task } from './schedule.ts';

/** Number of recent tasks that are kept for failure reports. */
const recentMax = 1_024;

/** Number of tasks between hash checkpoints, which locate where two runs diverge. */
export const checkpointTasks = 1_000;

/** Maximum number of tasks in a run. A longer run is assumed never to finish. */
export const tasksMax: number = 20_000_000;

/**
 * Maximum number of tasks at one instant. No legitimate burst is this large, so exceeding the limit
 * indicates an infinite loop.
 */
export const tasksPerInstantMax: number = 1_000_000;

/** Maximum length of a chain of Node's own immediates. A longer one is assumed never to end. */
const immediatesMax = 10_000;

interface TurnEnd {
  readonly actor: Actor;
  callback(): void;
}

type RealWork = (done: () => void) => void;

/** The reason why a run cannot continue. */
export type Halt = 'time-limit' | 'task-limit' | 'standstill' | 'nothing-left';

export class Kernel {
  /** The current true time. */
  nowUs = 0;
  /** The wall time at true time 0. It must be set before any machine is created. */
  wallAtZeroMs: number = wallAtZeroMs;
  /** Number of tasks that have run. */
  taskCount = 0;
  readonly hash: RollingHash = new RollingHash();
  /** The hash after every `checkpointTasks` tasks. */
  readonly checkpoints: string[] = [];
  /** Called when a turn is over, before the next task. */
  afterTurn: () => void = () => {};
  /** Called with each task that runs, to compare runs. */
  onTask: ((task: Task, count: number) => void) | null = null;
  readonly #schedule = new Schedule();
  readonly #recent: Task[] = [];
  /** The value of `taskCount` when true time last advanced. */
  #tasksBefore = 0;
  #turnEnds: TurnEnd[] = [];
  #hasMicrotasks = false;
  /** How often the current turn has waited for Node's own immediates. */
  #immediateCount = 0;
  readonly #realWork: RealWork[] = [];

  /** Schedules a task. If its time has passed, it runs after the current task. */
  add(task: Task): Scheduled {
    return this.#schedule.add(task);
  }

  /** Schedules a task `delayUs` from now. */
  after(delayUs: number, what: Omit<Task, 'atUs'>): Scheduled {
    const { kind, actor, detail, run } = what;
    return this.#schedule.add({ atUs: this.nowUs + delayUs, kind, actor, detail, run });
  }

  /** Calls `callback` when the current turn, including its microtasks, is complete. */
  atEndOfTurn(actor: Actor, callback: () => void): void {
    this.#turnEnds.push({ actor, callback });
  }

  /** Runs real asynchronous work within the current turn, one piece at a time. */
  waitFor(work: RealWork): void {
    this.#realWork.push(work);
    this.#hasMicrotasks = true;
  }

  /** Notes that a promise may have settled, so that microtasks run before anything else. */
  noteMicrotasks(): void {
    this.#hasMicrotasks = true;
  }

  /**
   * Lets one of Node's own immediates run within the current turn. After an endless chain, such as
   * a loop that reads blobs until a timer fires, the run no longer waits for them.
   */
  noteImmediate(): void {
    if (this.#hasMicrotasks || this.#immediateCount === immediatesMax) return;
    this.#immediateCount += 1;
    this.#hasMicrotasks = true;
  }

  /**
   * Runs until `isOver` returns true after a turn.
   *
   * @returns why the run cannot continue, or `null` if it has ended normally
   */
  async run(isOver: () => boolean, limitUs: number): Promise<Halt | null> {
    for (;;) {
      while (this.#hasMicrotasks || this.#turnEnds.length > 0) {
        if (this.#hasMicrotasks) {
          this.#hasMicrotasks = false;
          await microtasks();
          const work = this.#realWork.shift();
          if (work === undefined) continue;
          await new Promise<void>(work);
          this.#hasMicrotasks = true;
        } else this.#endTurns();
      }
      this.afterTurn();
      if (this.#hasMicrotasks || this.#turnEnds.length > 0) continue;
      if (isOver()) return null;
      if (this.#immediateCount < immediatesMax) this.#immediateCount = 0;
      const { nextAtUs } = this.#schedule;
      if (nextAtUs > limitUs && nextAtUs < Number.POSITIVE_INFINITY) return 'time-limit';
      const task = this.#schedule.take();
      if (task === undefined) return 'nothing-left';
      if (this.taskCount >= tasksMax) return 'task-limit';
      if (task.atUs > this.nowUs) {
        this.nowUs = task.atUs;
        this.#tasksBefore = this.taskCount;
      } else if (this.taskCount - this.#tasksBefore >= tasksPerInstantMax) return 'standstill';
      this.perform(task);
    }
  }

  /** Runs a task now, unless its process has exited or its machine is paused or busy. */
  perform(task: Task): void {
    const { actor } = task;
    if (actor !== null && !(actor.isAlive && actor.admits(task))) return;
    this.#record(task);
    if (actor === null) task.run();
    else actor.enter(task.run);
    actor?.ran();
  }

  /** Returns the most recent tasks, oldest first. */
  recent(): readonly Task[] {
    const cut = this.taskCount % recentMax;
    return [...this.#recent.slice(cut), ...this.#recent.slice(0, cut)];
  }

  #endTurns(): void {
    const ends = this.#turnEnds;
    this.#turnEnds = [];
    for (const { actor, callback } of ends) {
      if (!actor.isAlive) continue;
      const detail = 'end of turn';
      const task = { atUs: this.nowUs, kind: 'turn', actor, detail, run: callback } as const;
      if (actor.admits(task)) actor.enter(callback);
    }
  }

  #record(task: Task): void {
    this.#recent[this.taskCount % recentMax] = task;
    this.taskCount += 1;
    const { hash } = this;
    hash.word(this.nowUs);
    hash.word(codes[task.kind]);
    if (typeof task.detail === 'string') hash.text(task.detail);
    else hash.bytes(task.detail);
    if (task.actor !== null) hash.text(task.actor.name);
    if (this.taskCount % checkpointTasks === 0) this.checkpoints.push(hash.digest);
    this.onTask?.(task, this.taskCount);
  }
}

const codes: Readonly<Record<EventKind, number>> = {
  accept: 1,
  close: 2,
  deliver: 3,
  disk: 4,
  fault: 5,
  open: 6,
  operation: 7,
  resume: 8,
  sleep: 9,
  timer: 10,
  turn: 11,
};
