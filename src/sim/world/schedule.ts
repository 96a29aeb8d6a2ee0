/**
 * Keeps the simulator's pending tasks in a binary heap, ordered by true time, then by insertion.
 */

/** The kind of a simulated event, used in traces and in the run's hash. */
export type EventKind =
  | 'accept'
  | 'close'
  | 'deliver'
  | 'disk'
  | 'fault'
  | 'open'
  | 'operation'
  | 'resume'
  | 'sleep'
  | 'timer'
  | 'turn';

/** The process in which a task runs. Its machine may be paused, and it may crash. */
export interface Actor {
  readonly machine?: { whenAwake(send: () => void): void };
  readonly name: string;
  /** Whether the process is still running. If not, its tasks are dropped. */
  readonly isAlive: boolean;
  /** Whether the task may run now. If not, the actor queues it. */
  admits(task: Task): boolean;
  /** Runs `body` inside this actor, so that it reads the actor's clocks. */
  enter(body: () => void): void;
  /** Called after a task has run. */
  ran(): void;
}

export interface Task {
  /** When the task is due, in microseconds of true (simulated) time. */
  readonly atUs: number;
  readonly kind: EventKind;
  /** The process that runs the task, or `null` if the task runs outside all machines. */
  readonly actor: Actor | null;
  /** The delivered bytes, or a description. */
  readonly detail: Uint8Array | string;
  readonly run: () => void;
}

export interface Scheduled {
  readonly task: Task;
  readonly sequence: number;
  isCanceled: boolean;
}

export class Schedule {
  readonly #heap: Scheduled[] = [];
  #sequence = 0;

  add(task: Task): Scheduled {
    this.#sequence += 1;
    const scheduled: Scheduled = { task, sequence: this.#sequence, isCanceled: false };
    const heap = this.#heap;
    heap.push(scheduled);
    this.#siftUp(heap.length - 1);
    return scheduled;
  }

  /** The time of the next task; Infinity if there is none. */
  get nextAtUs(): number {
    for (let first = this.#heap[0]; first !== undefined; first = this.#heap[0]) {
      if (!first.isCanceled) return first.task.atUs;
      this.#takeFirst();
    }
    return Number.POSITIVE_INFINITY;
  }

  /** Removes and returns the next task that is not canceled, or `undefined` if there is none. */
  take(): Task | undefined {
    for (let first = this.#takeFirst(); first !== undefined; first = this.#takeFirst()) {
      if (!first.isCanceled) return first.task;
    }
    return undefined;
  }

  #takeFirst(): Scheduled | undefined {
    const heap = this.#heap;
    const first = heap[0];
    const last = heap.pop();
    if (last !== undefined && last !== first) {
      heap[0] = last;
      this.#siftDown();
    }
    return first;
  }

  #siftUp(from: number): void {
    const heap = this.#heap;
    const risen = heap[from];
    if (risen === undefined) return;
    let at = from;
    while (at > 0) {
      const up = (at - 1) >> 1;
      const parent = heap[up];
      if (parent === undefined || isBefore(parent, risen)) break;
      heap[at] = parent;
      at = up;
    }
    heap[at] = risen;
  }

  #siftDown(): void {
    const heap = this.#heap;
    const sunk = heap[0];
    if (sunk === undefined) return;
    let at = 0;
    for (;;) {
      let down = 2 * at + 1;
      let child = heap[down];
      const right = heap[down + 1];
      if (child !== undefined && right !== undefined && isBefore(right, child)) {
        child = right;
        down += 1;
      }
      if (child === undefined || isBefore(sunk, child)) break;
      heap[at] = child;
      at = down;
    }
    heap[at] = sunk;
  }
}

function isBefore(one: Scheduled, other: Scheduled): boolean {
  const { atUs } = one.task;
  return atUs < other.task.atUs || (atUs === other.task.atUs && one.sequence < other.sequence);
}

/** Calls `send` immediately, or when the actor's machine resumes if it is paused. */
export function whenAwake({ machine }: Actor, send: () => void): void {
  if (machine === undefined) send();
  else machine.whenAwake(send);
}
