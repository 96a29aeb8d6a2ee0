/**
 * Throttles password guessing on the dashboard. After a wrong password, the next response to that
 * address is delayed by a second. Correct passwords wait in the same queue, because a delay would
 * otherwise reveal that a password is wrong.
 */

export const pauseMs = 1_000;
/** Maximum number of queued requests per address. */
export const lineMax = 32;
/** Maximum number of addresses with their own queue. All further addresses share one queue. */
export const addressesMax = 256;

interface Attempt {
  readonly isRight: boolean;
  readonly resolve: (hadTurn: true) => void;
}

export class Guesses {
  /** Queued attempts by address. An address has a queue only while it is being delayed. */
  readonly #lines = new Map<string, Attempt[]>();

  /** Resolves to `true` on the attempt's turn, or immediately to `false` if the queue is full. */
  async turn(address: string, isRight: boolean): Promise<boolean> {
    const key = this.#lines.has(address) || this.#lines.size < addressesMax ? address : 'others';
    const line = this.#lines.get(key);
    if (line !== undefined && line.length >= lineMax) return false;
    return await new Promise((resolve) => {
      if (line === undefined) this.#advance(key, [{ isRight, resolve }]);
      else line.push({ isRight, resolve });
    });
  }

  /** Resolves the queued attempts up to and including the first wrong one, and then pauses. */
  #advance(key: string, line: Attempt[]): void {
    for (let next = line.shift(); next !== undefined; next = line.shift()) {
      next.resolve(true);
      if (next.isRight) continue;
      this.#lines.set(key, line);
      // In jsdom, a timer is a number and has no `unref`.
      setTimeout(() => this.#advance(key, line), pauseMs).unref?.();
      return;
    }
    this.#lines.delete(key);
  }
}
