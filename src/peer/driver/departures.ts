/** Tells the callers of `release()` when their messages have left. */

import type { Runtime } from '../runtime/runtime.ts';

/** The releases of one turn, which leave at its end. */
interface Departure {
  readonly resolve: () => void;
  /** Whether older messages were waiting. They may take long, so `sent` waits only one turn. */
  readonly isBehind: boolean;
}

export class Departures {
  /** The promise of the latest departure. */
  sent: Promise<void> = Promise.resolve();
  readonly #runtime: Runtime;
  /** `null` while no release waits to be sent. */
  #open: Departure | null = null;

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
  }

  get isOpen(): boolean {
    return this.#open !== null;
  }

  get isBehind(): boolean {
    return this.#open?.isBehind ?? false;
  }

  /** A release waits to be sent. */
  add(isBehind: boolean): void {
    if (this.#open !== null) return;
    this.sent = new Promise((resolve) => {
      this.#open = { resolve, isBehind };
    });
  }

  /** Resolves `sent`. */
  depart(when: 'now' | 'next-turn'): void {
    const departure = this.#open;
    if (departure === null) return;
    this.#open = null;
    const resolve = (): void => {
      departure.resolve();
      this.#runtime.watcher?.onSent?.();
    };
    if (when === 'now') resolve();
    else this.#runtime.endOfTurn(resolve);
  }
}
