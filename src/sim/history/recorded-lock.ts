/** Wraps a lock, and records its downgrade, release or loss, and each read of `held`. */

import type { Lock, LockMode } from '../../peer/api/lock.ts';
import { bindMethods } from '../../peer/runtime/bind-methods.ts';
import type { HistoryName } from './operation.ts';
import type { HistoryRecorder, RecordedHold } from './recorder.ts';

/** The fields that all operations on one lock share. */
export interface HoldFields {
  readonly client: string;
  readonly names: readonly (string | HistoryName)[];
  readonly hold: string;
}

interface RequestedHold extends HoldFields {
  /** The time at which the lock was requested. */
  readonly calledAt: number;
}

export class RecordedLock implements Lock, RecordedHold {
  readonly client: string;
  readonly #lock: Lock;
  readonly #fields: HoldFields;
  readonly #recorder: HistoryRecorder;
  /** The last time at which the lock was certainly held or, failing that, the request time. */
  #heldAt: number;
  #isOver = false;

  constructor(lock: Lock, { calledAt, ...of }: RequestedHold, recorder: HistoryRecorder) {
    this.client = of.client;
    this.#lock = lock;
    this.#fields = of;
    this.#recorder = recorder;
    const before = recorder.now();
    // The lock may already have been lost by the time that its holder receives it.
    this.#heldAt = lock.held ? before : calledAt;
    bindMethods<Lock>(this, ['release', 'throwIfLost']);
    if (lock.signal.aborted) this.#recordLoss();
    else {
      recorder.begin(this);
      lock.signal.addEventListener('abort', () => this.#recordLoss(), { once: true });
    }
  }

  /** The wrapped lock. */
  get wrapped(): Lock {
    return this.#lock;
  }

  get acquiredAt(): number {
    return this.#lock.acquiredAt;
  }

  get contended(): AbortSignal {
    return this.#lock.contended;
  }

  get deadline(): number {
    return this.#lock.deadline;
  }

  get held(): boolean {
    if (this.#isOver) return this.#lock.held;
    const before = this.#recorder.now();
    const called = this.#recorder.call({ ...this.#fields, op: 'look' });
    const { held } = this.#lock;
    called.answer(held ? 'held' : 'gone');
    if (held) this.#heldAt = before;
    return held;
  }

  get mode(): LockMode {
    return this.#lock.mode;
  }

  get name(): string {
    return this.#lock.name;
  }

  get names(): readonly string[] {
    return this.#lock.names;
  }

  get signal(): AbortSignal {
    return this.#lock.signal;
  }

  get token(): number {
    return this.#lock.token;
  }

  async downgrade(): Promise<void> {
    if (this.#isOver || this.mode === 'shared') return await this.#lock.downgrade();
    const before = this.#recorder.now();
    const called = this.#recorder.call({ ...this.#fields, op: 'downgrade' });
    try {
      await this.#lock.downgrade();
      called.answer('ok');
      this.#heldAt = before;
    } catch (error) {
      called.answer('gone');
      this.#recordLoss();
      throw error;
    }
  }

  async release(): Promise<void> {
    await this.recordRelease(() => this.#lock.release());
  }

  /** Records a release, and calls `release` to perform it. Omit it if the peer will release. */
  recordRelease(release?: () => Promise<void>): Promise<void> | undefined {
    if (this.#isOver) return release?.();
    // Record the call before checking `held`. If the check passes, the lock was held at the
    // recorded call time, even if the process pauses between the two statements.
    const called = this.#recorder.call({ ...this.#fields, op: 'release' });
    // The lease may have expired even though the signal has not aborted yet.
    if (!this.#lock.held) {
      called.cancel();
      this.#recordLoss();
      return release?.();
    }
    this.#unregister();
    const released = release?.();
    called.answer('ok');
    return released;
  }

  throwIfLost(): void {
    this.#lock.throwIfLost();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.release();
  }

  /** Records whether the lock is still held. */
  look(): void {
    void this.held;
  }

  /** Records that the holder's process has exited. */
  die(): void {
    this.#recordLoss(false);
  }

  #recordLoss(isKnown = true): void {
    if (this.#isOver) return;
    this.#unregister();
    this.#recorder.lost(this.#fields, this.#heldAt, isKnown);
  }

  #unregister(): void {
    this.#isOver = true;
    this.#recorder.end(this);
  }
}
