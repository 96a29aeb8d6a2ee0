/**
 * Tracks the conditions that a scenario waits for. Each condition is tested immediately, and again
 * after every simulated event-loop turn.
 */

import { types } from 'node:util';
import type { Kernel } from '../world/kernel.ts';

interface Waiting {
  readonly isMet: () => unknown;
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

export class Conditions {
  readonly #kernel: Kernel;
  readonly #waiting = new Set<Waiting>();

  constructor(kernel: Kernel) {
    this.#kernel = kernel;
  }

  /**
   * Waits until `isMet` returns a truthy value.
   *
   * @returns `met`, which rejects if `isMet` throws, and `giveUp`, which rejects `met`
   */
  until(isMet: () => unknown): { readonly met: Promise<void>; giveUp(error: unknown): void } {
    const { promise: met, resolve, reject } = Promise.withResolvers<void>();
    const waiting: Waiting = { isMet, resolve, reject };
    if (!this.#test(waiting)) this.#waiting.add(waiting);
    return {
      met,
      giveUp: (error) => {
        this.#waiting.delete(waiting);
        reject(error);
      },
    };
  }

  onTurn(): void {
    if (this.#waiting.size === 0) return;
    for (const waiting of [...this.#waiting]) {
      if (!this.#test(waiting)) continue;
      this.#waiting.delete(waiting);
      this.#kernel.noteMicrotasks();
    }
  }

  /** Tests a condition. Returns whether its promise has settled. */
  #test({ isMet, resolve, reject }: Waiting): boolean {
    try {
      const answer = isMet();
      if (types.isPromise(answer))
        throw new TypeError('Cannot wait: the condition must be synchronous, received a promise');
      if (!answer) return false;
      resolve();
    } catch (error) {
      reject(error);
    }
    return true;
  }
}
