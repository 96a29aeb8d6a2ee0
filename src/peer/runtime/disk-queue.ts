/**
 * Runs disk calls one at a time, so that a stalled disk occupies only one thread of libuv's pool,
 * and so that writes keep their order (rule 15.26).
 */

/**
 * A call has stalled once it has been pending for this many checks. Counting checks instead of time
 * keeps a blocked event loop from looking like a stalled disk.
 */
const checksMax = 10;
const checkMs = 100;

/**
 * Results are delivered in batches of up to this size, so that the jobs continue in the same turn
 * and their messages share a frame.
 */
const batchMax = 32;

type SetTimer = (ms: number, callback: () => void) => unknown;

interface QueuedCall {
  start(): Promise<unknown>;
  reject(error: Error): void;
}

export class DiskQueue {
  readonly #setTimer: SetTimer;
  /** The first call is in progress. */
  readonly #calls = new Set<QueuedCall>();
  /** Functions that deliver the results of finished calls. */
  readonly #results: (() => void)[] = [];
  /** Number of checks since a call last returned. */
  #checks = 0;
  #hasTimer = false;

  constructor(setTimer: SetTimer) {
    this.#setTimer = setTimer;
  }

  /**
   * Waits for as long as the queue advances. Once a call has stalled, all calls reject with
   * `ETIMEDOUT` until it returns. Of those calls, only the stalled one can still take effect.
   *
   * @param call must not throw synchronously
   */
  run<T>(call: () => Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      if (this.#checks === checksMax) return reject(stalledError());
      const start = () => call().then((value) => this.#results.push(() => resolve(value)), reject);
      this.#calls.add({ start, reject });
      if (this.#calls.size === 1) void this.#runAll();
    });
  }

  async #runAll(): Promise<void> {
    if (!this.#hasTimer) this.#scheduleCheck();
    for (const call of this.#calls) {
      await call.start();
      this.#calls.delete(call);
      this.#checks = 0;
      if (this.#calls.size === 0 || this.#results.length === batchMax) this.#deliver();
    }
  }

  #deliver(): void {
    for (const deliver of this.#results.splice(0)) deliver();
  }

  #scheduleCheck(): void {
    this.#hasTimer = true;
    this.#setTimer(checkMs, () => {
      this.#hasTimer = false;
      this.#deliver();
      if (this.#calls.size === 0) return;
      if (++this.#checks < checksMax) return this.#scheduleCheck();
      for (const { reject } of this.#calls) reject(stalledError());
      this.#calls.clear();
    });
  }
}

function stalledError(): Error {
  const message = "the disk has not responded for a second, or Node's thread pool is full";
  return Object.assign(new Error(message), { code: 'ETIMEDOUT' });
}
