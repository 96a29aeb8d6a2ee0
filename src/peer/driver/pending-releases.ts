/** Notifies the callers of `release()` once their messages have been sent. */

import type { Runtime } from '../runtime/runtime.ts';

/** The releases of one event loop turn, which are sent at its end. */
interface ReleaseBatch {
  readonly resolve: () => void;
  /**
   * Whether messages from earlier turns were still queued when the batch began. Sending them may
   * take many turns, so `sent` then resolves without waiting for the queue to empty.
   */
  readonly isBehind: boolean;
}

export class PendingReleases {
  /** Promise that resolves once the latest batch of releases has been sent. */
  sent: Promise<void> = Promise.resolve();
  readonly #runtime: Runtime;
  /** The pending batch, or `null` if no release is waiting to be sent. */
  #open: ReleaseBatch | null = null;

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
  }

  get isOpen(): boolean {
    return this.#open !== null;
  }

  get isBehind(): boolean {
    return this.#open?.isBehind ?? false;
  }

  /** Records that a release is waiting to be sent. */
  add(isBehind: boolean): void {
    if (this.#open !== null) return;
    this.sent = new Promise((resolve) => {
      this.#open = { resolve, isBehind };
    });
  }

  /** Resolves `sent`. */
  resolveSent(when: 'now' | 'next-turn'): void {
    const batch = this.#open;
    if (batch === null) return;
    this.#open = null;
    const resolve = (): void => {
      batch.resolve();
      this.#runtime.watcher?.onSent?.();
    };
    if (when === 'now') resolve();
    else this.#runtime.endOfTurn(resolve);
  }
}
