/**
 * The lock object of one untimed singleton run. Overlapping untimed runs share a grant, so each
 * needs its own signal: a run that throws must stop its own tasks, and no others (rule 15.25).
 */

import { HeldLock } from '../../locks/held-lock.ts';
import { createController, listen } from '../../runtime/abort-signals.ts';
import { runHoldingNothing } from '../../runtime/reentrancy.ts';

export class UntimedRunLock extends HeldLock {
  readonly #controller = createController();
  readonly #stopListening: (() => void) | null;

  constructor({ grant, signal }: HeldLock) {
    super(grant);
    if (signal.aborted) this.abortWork(signal.reason);
    this.#stopListening = listen(signal, (reason) => this.abortWork(reason));
    // The `lost` event must report an object that the application has received.
    grant.lock = () => this;
  }

  override get signal(): AbortSignal {
    return this.#controller.signal;
  }

  override abortWork(reason: unknown): void {
    runHoldingNothing(() => this.#controller.abort(reason));
  }

  override throwIfLost(): void {
    super.throwIfLost();
    if (this.signal.aborted) throw this.signal.reason;
  }

  /** Call this when the run has finished, because later runs may hold the grant indefinitely. */
  detach(): void {
    this.#stopListening?.();
  }
}
