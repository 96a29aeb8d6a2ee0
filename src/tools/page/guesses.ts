/**
 * Throttles password guessing on the dashboard. After a wrong password, further attempts from the
 * same IP address wait in a queue, which pauses for a second after each wrong password.
 *
 * Correct passwords wait in the same queue. If they skipped it, a client would know that any
 * delayed attempt is wrong, and could keep guessing without waiting for the responses.
 */

export const pauseMs = 1_000;
/** Maximum number of queued requests per address. */
export const queueMax = 32;
/** Maximum number of addresses with their own queue. All further addresses share one queue. */
export const addressesMax = 256;

interface Attempt {
  readonly isRight: boolean;
  readonly resolve: (hadTurn: true) => void;
}

export class Guesses {
  /** Queued attempts by address. An address has a queue only while it is being delayed. */
  readonly #queues = new Map<string, Attempt[]>();

  /** Resolves to `true` on the attempt's turn, or immediately to `false` if the queue is full. */
  async turn(address: string, isRight: boolean): Promise<boolean> {
    const key = this.#queues.has(address) || this.#queues.size < addressesMax ? address : 'others';
    const queue = this.#queues.get(key);
    if (queue !== undefined && queue.length >= queueMax) return false;
    return await new Promise((resolve) => {
      if (queue === undefined) this.#advance(key, [{ isRight, resolve }]);
      else queue.push({ isRight, resolve });
    });
  }

  /** Resolves the queued attempts up to and including the first wrong one, and then pauses. */
  #advance(key: string, queue: Attempt[]): void {
    for (let next = queue.shift(); next !== undefined; next = queue.shift()) {
      next.resolve(true);
      if (next.isRight) continue;
      this.#queues.set(key, queue);
      // In jsdom, a timer is a number and has no `unref`.
      setTimeout(() => this.#advance(key, queue), pauseMs).unref?.();
      return;
    }
    this.#queues.delete(key);
  }
}
