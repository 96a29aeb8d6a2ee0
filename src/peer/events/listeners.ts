/**
 * The listeners of one event. If a listener throws or rejects, the error is reported, and disturbs
 * neither the caller nor the other listeners.
 */

import { refuse } from '../options/call-checks.ts';
import { runHoldingNothing } from '../runtime/reentrancy.ts';

type Listener<Args extends readonly unknown[]> = (...args: Args) => void;

interface Entry<Args extends readonly unknown[]> {
  readonly listener: Listener<Args>;
  readonly once: boolean;
}

export class Listeners<Args extends readonly unknown[]> {
  readonly #event: string;
  readonly #onFault: (error: unknown) => void;
  #entries: readonly Entry<Args>[] = [];

  constructor(event: string, onFault: (error: unknown) => void) {
    this.#event = event;
    this.#onFault = onFault;
  }

  /** @throws `TypeError` if `listener` is not a function */
  add(listener: Listener<Args>, once: boolean): void {
    if (typeof listener !== 'function') {
      refuse(`listen for ${this.#event}`, 'the listener must be a function', listener);
    }
    this.#entries = [...this.#entries, { listener, once }];
  }

  /** Removes the latest registration of `listener`, as Node's emitters do. */
  remove(listener: Listener<Args>): void {
    const index = this.#entries.findLastIndex((entry) => entry.listener === listener);
    if (index >= 0) this.#entries = this.#entries.toSpliced(index, 1);
  }

  call(...args: Args): void {
    for (const { listener, once } of this.#entries) {
      if (once) this.remove(listener);
      try {
        const result: unknown = runHoldingNothing(() => listener(...args));
        // No other code awaits the promise of an async listener.
        Promise.resolve(result).catch(this.#onFault);
      } catch (error) {
        this.#onFault(error);
      }
    }
  }
}
