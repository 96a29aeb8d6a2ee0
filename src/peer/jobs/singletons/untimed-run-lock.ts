/**
 * The lock object of one untimed singleton run. Overlapping untimed runs share a grant, so each
 * needs its own signal: a run that throws must stop its own tasks, and no others (rule 15.25).
 */

import { workThrew } from '../../locks/abort-reasons.ts';
import { type Grant, HeldLock } from '../../locks/held-lock.ts';
import { abortWorkSignal, createController, listen } from '../../runtime/abort-signals.ts';

export class UntimedRunLock extends HeldLock {
  #controller: AbortController | undefined;
  #stopListening: (() => void) | null = null;
  #isDetached = false;

  constructor(grant: Grant) {
    super(grant);
    // The `lost` event must report an object that the application has received.
    grant.lock = () => this;
  }

  override get signal(): AbortSignal {
    return this.#ownController().signal;
  }

  override onWorkThrew(error: unknown): void {
    this.#abort(workThrew(this.names, error));
  }

  override throwIfLost(): void {
    super.throwIfLost();
    if (this.#controller?.signal.aborted) throw this.signal.reason;
  }

  /** Call this when the run has finished, because later runs may hold the grant indefinitely. */
  detach(): void {
    this.#isDetached = true;
    this.#stopListening?.();
  }

  /** Creates the controller on first use. It follows the grant's signal while the run lasts. */
  #ownController(): AbortController {
    if (this.#controller !== undefined) return this.#controller;
    this.#controller = createController();
    const shared = super.signal;
    if (shared.aborted) this.#abort(shared.reason);
    else if (!this.#isDetached) this.#stopListening = listen(shared, (it) => this.#abort(it));
    return this.#controller;
  }

  #abort(reason: unknown): void {
    abortWorkSignal(this.#ownController(), reason);
  }
}
