/**
 * Keeps a burst or a loop of calls from blocking the event loop, which would let every lease expire
 * (rule 6.11). Grants arrive together, or need no I/O at all, so their callers would otherwise all
 * run in one turn.
 *
 * A short turn changes nothing. Once a turn is used up, the remaining callers are queued, and
 * continue in slices of later turns. Each *batch*, which is all the calls made by one event, has
 * its own queue. A batch thus keeps its order, and other calls do not hold their locks behind it.
 */

import { Table } from '../../protocol/collections/table.ts';
import type { Runtime } from '../runtime/runtime.ts';

/** Time after a turn's first caller at which the turn admits no more. */
const turnMsMax = 50;

/** Maximum number of callers in a slice. */
const stepsMax = 1_000;

/** The number of an event, or the name of a semaphore, whose calls keep their order. */
export type Batch = number | string;

export class TurnPacer {
  readonly #runtime: Runtime;
  /** The queue of each batch that has one, in the order in which they continue. */
  readonly #queues = new Table<Batch, Table<number, () => void>>();
  #queuedCount = 0;
  #lastId = 0;
  #batch = 0;
  #isBatchOpen = false;
  #isSliceScheduled = false;
  /** When this turn stops admitting callers; `null` until it has admitted one. */
  #deadline: number | null = null;

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
  }

  /** Returns the batch of a call that is being made now. */
  joinBatch(): number {
    if (!this.#isBatchOpen) this.#runtime.afterMicrotasks?.(this.#endBatch);
    this.#isBatchOpen = true;
    return this.#batch;
  }

  /** Resolves when the caller may continue. Returns `null` if it may continue now. */
  admit(batch: Batch = this.joinBatch()): Promise<void> | null {
    if (this.#admits(batch)) return null;
    const queue = this.#queues.get(batch) ?? new Table();
    if (queue.size === 0) this.#queues.set(batch, queue);
    this.#queuedCount += 1;
    this.#scheduleSlice();
    return new Promise((resolve) => queue.set(++this.#lastId, resolve));
  }

  /** Calls `start` now if the turn has time left, and otherwise in a later turn. */
  run<T>(batch: Batch, start: () => T): T | Promise<T> {
    const turn = this.admit(batch);
    return turn === null ? start() : turn.then(start);
  }

  /** Continues all queued callers now. A closing peer's locks have ended, so their calls reject. */
  flush(): void {
    while (this.#queuedCount > 0) this.#continueNext();
  }

  #admits(batch: Batch): boolean {
    const runtime = this.#runtime;
    if (runtime.hasFakeTimers === undefined) return true;
    if (this.#queuedCount > 0 && this.#queues.has(batch)) return false;
    const now = runtime.monotonic();
    // A test that advances fake timers expects its callbacks to have started.
    if (this.#deadline !== null) return now < this.#deadline || runtime.hasFakeTimers();
    this.#deadline = now + turnMsMax;
    runtime.endOfTurn(this.#endTurn);
    return true;
  }

  readonly #endBatch = (): void => {
    this.#isBatchOpen = false;
    this.#batch += 1;
  };

  readonly #endTurn = (): void => {
    this.#deadline = null;
  };

  /** Skips one turn, so that timers, sockets and the peer's own frames come first. */
  #scheduleSlice(): void {
    if (this.#isSliceScheduled) return;
    this.#isSliceScheduled = true;
    this.#runtime.endOfTurn(() => this.#planSlice());
  }

  /**
   * Gives each caller its own step in the next turn. Microtasks run between the steps, so the clock
   * shows a caller's work, and a quick callback has finished, before the next one starts.
   */
  #planSlice(): void {
    const runtime = this.#runtime;
    let deadline: number | undefined;
    const step = (): void => {
      const now = runtime.monotonic();
      deadline ??= now + turnMsMax;
      this.#deadline = deadline;
      if (now < deadline) this.#continueNext();
    };
    for (let left = Math.min(this.#queuedCount, stepsMax); left > 0; left--)
      runtime.endOfTurn(step);
    runtime.endOfTurn(() => {
      this.#endTurn();
      this.#isSliceScheduled = false;
      if (this.#queuedCount > 0) this.#scheduleSlice();
    });
  }

  /** Continues the first caller of the first batch, and moves that batch to the back. */
  #continueNext(): void {
    const batch = this.#queues.firstKey() ?? 0;
    const queue = this.#queues.delete(batch);
    if (queue === undefined) return;
    queue.delete(queue.firstKey() ?? 0)?.();
    this.#queuedCount -= 1;
    if (queue.size > 0) this.#queues.set(batch, queue);
  }
}
