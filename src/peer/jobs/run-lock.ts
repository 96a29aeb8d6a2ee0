/**
 * A lock that is held while runs of a job work. While older peers are in the mesh, it is then held
 * for `remember`, because they know of a fire only by this lock (rule 15.8).
 */

import type { HeldLock } from '../locks/held-lock.ts';
import { Alarm } from '../runtime/alarm.ts';
import type { Runtime } from '../runtime/runtime.ts';

export class RunLock {
  readonly lock: HeldLock;
  readonly #runtime: Runtime;
  readonly #onOver: () => void;
  readonly #alarm: Alarm;
  #running = 0;
  /** By the monotonic clock. */
  #until = 0;

  /** @param onOver called when the lock is released, or has ended */
  constructor(runtime: Runtime, lock: HeldLock, onOver: () => void = () => {}) {
    this.lock = lock;
    this.#runtime = runtime;
    this.#onOver = onOver;
    this.#alarm = new Alarm(runtime, () => this.#review());
    lock.grant.whenEnded(() => {
      this.#alarm.cancel();
      onOver();
    });
  }

  /** A closing peer keeps the lock until `end`. */
  begin(): this {
    this.#running += 1;
    this.lock.grant.isRemembered = false;
    this.lock.grant.beginWork();
    return this;
  }

  rememberFor(ms: number): void {
    this.#until = this.#runtime.monotonic() + ms;
  }

  end(): void {
    this.#running -= 1;
    this.lock.grant.endWork();
    this.#review();
  }

  #review(): void {
    if (this.#running > 0) return;
    if (this.lock.held && this.#runtime.monotonic() < this.#until) {
      this.#alarm.set(this.#until);
      return this.lock.grant.remember();
    }
    this.#alarm.cancel();
    void this.lock.release();
    this.#onOver();
  }
}
