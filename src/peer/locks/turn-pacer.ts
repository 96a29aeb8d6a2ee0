/**
 * Keeps a burst or a loop of calls from blocking the event loop, which would let every lease expire
 * (rule 6.11). Grants arrive together, or need no I/O at all, so their callers would otherwise all
 * run in one turn.
 *
 * A short turn changes nothing. Once a turn is used up, the remaining callers are queued, and
 * continue in slices of later turns. Each *batch*, which is all the calls made in one turn, has its
 * own queue. A batch thus keeps its order, and other calls do not hold their locks behind it.
 */

import { AsyncResource } from 'node:async_hooks';
import { Table } from '../../protocol/collections/table.ts';
import type { Runtime } from '../runtime/runtime.ts';

/** Time after a turn's first caller at which the turn admits no more. */
const turnMsMax = 50;

type Queue = Table<number, () => void>;

export class TurnPacer {
  readonly #runtime: Runtime;
  /** The queue of each batch that has one, in the order in which they continue. */
  readonly #queues = new Table<number, Queue>();
  #lastId = 0;
  #batch = 0;
  /** The batch that went last. It also goes last in the next slice. */
  #lastContinued = 0;
  #isTurnOpen = false;
  #isSliceScheduled = false;
  /** When this turn stops admitting callers; `null` until it has admitted one. */
  #deadline: number | null = null;

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
  }

  /** Returns the batch of a call that is being made now. */
  joinBatch(): number {
    this.#openTurn();
    return this.#batch;
  }

  /** Resolves when the caller may continue. Returns `null` if it may continue now. */
  admit(batch: number = this.joinBatch()): Promise<void> | null {
    return this.admits(batch) ? null : this.defer(batch, () => {});
  }

  /** Calls `start` now if the turn has time left, and otherwise in a later turn. */
  run<T>(batch: number, start: () => T): T | Promise<Awaited<T>> {
    return this.admits(batch) ? start() : this.defer(batch, start);
  }

  /** Returns whether a caller may continue now. If not, it must use `defer`. */
  admits(batch: number): boolean {
    const runtime = this.#runtime;
    if (runtime.hasFakeTimers === undefined) return true;
    if (this.#queues.size > 0 && this.#queues.has(batch)) return false;
    const now = runtime.monotonic();
    if (this.#deadline !== null) {
      if (now < this.#deadline) return true;
      // A test that advances fake timers expects its callbacks to have started.
      if (!runtime.hasFakeTimers()) return false;
    }
    this.#deadline = now + turnMsMax;
    this.#openTurn();
    return true;
  }

  /**
   * Calls `start` in a later turn, in the caller's async context. A slice calls it directly, rather
   * than resolving a promise, so that the clock shows its work before the next caller starts.
   */
  defer<T>(batch: number, start: () => T): Promise<Awaited<T>> {
    const queue = this.#queues.get(batch) ?? new Table();
    if (queue.size === 0) this.#queues.set(batch, queue);
    this.#scheduleSlice();
    const context = new AsyncResource('lockmesh');
    return new Promise((resolve, reject) => {
      queue.set(++this.#lastId, () => {
        try {
          resolve(context.runInAsyncScope(start) as Awaited<T>);
        } catch (error) {
          reject(error);
        }
      });
    });
  }

  /** Continues all queued callers now. A closing peer's locks have ended, so their calls reject. */
  flush(): void {
    for (const [batch, queue] of [...this.#queues]) this.#continue(batch, queue, Infinity);
    // A caller may retry in a loop, which must still yield.
    if (this.#deadline === Infinity) this.#deadline = this.#runtime.monotonic() + turnMsMax;
  }

  #openTurn(): void {
    if (this.#isTurnOpen || this.#runtime.hasFakeTimers === undefined) return;
    this.#isTurnOpen = true;
    this.#runtime.endOfTurn(this.#onTurnEnd);
  }

  readonly #onTurnEnd = (): void => {
    this.#isTurnOpen = false;
    this.#deadline = null;
    this.#batch += 1;
  };

  /** Skips one turn, so that timers, sockets and the peer's own frames come first. */
  #scheduleSlice(): void {
    if (this.#isSliceScheduled) return;
    this.#isSliceScheduled = true;
    this.#runtime.endOfTurn(() => this.#planSlice());
  }

  /**
   * Gives each batch a step in the next turn. The callers' microtasks run between the steps, so a
   * quick callback has released its lock before a slow batch continues.
   */
  #planSlice(): void {
    const last = this.#queues.delete(this.#lastContinued);
    if (last !== undefined) this.#queues.set(this.#lastContinued, last);
    let deadline: number | undefined;
    for (const [batch, queue] of this.#queues) {
      this.#runtime.endOfTurn(() => {
        deadline ??= this.#runtime.monotonic() + turnMsMax;
        this.#continue(batch, queue, deadline);
      });
    }
    this.#runtime.endOfTurn(() => this.#endSlice());
  }

  #continue(batch: number, queue: Queue, deadline: number): void {
    this.#deadline = deadline;
    while (queue.size > 0 && this.#runtime.monotonic() < deadline) {
      const start = queue.delete(queue.firstKey() ?? 0);
      if (queue.size === 0) this.#queues.delete(batch);
      this.#lastContinued = batch;
      start?.();
    }
  }

  /** Gives the calls that follow a slice their own batch and their own time. */
  #endSlice(): void {
    this.#deadline = null;
    this.#batch += 1;
    this.#isSliceScheduled = false;
    if (this.#queues.size > 0) this.#scheduleSlice();
  }
}

/**
 * Returns whether a caller has canceled its call while it was queued. Like the `timeout` option,
 * `AbortSignal.timeout()` limits only the wait for the lock, which is over by then.
 */
export function isCanceled(signal: AbortSignal | undefined): boolean {
  return signal?.aborted === true && signal.reason?.name !== 'TimeoutError';
}

export function throwIfCanceled(signal: AbortSignal | undefined): void {
  if (isCanceled(signal)) throw signal?.reason;
}
