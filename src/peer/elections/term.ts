/**
 * Tracks a leader's term, from the grant until its work finishes. A peer must never run the work
 * twice concurrently, so it waits for work that ignores its abort signal, and warns about it.
 */

import { LockLostError } from '../api/errors.ts';
import { describeMs, describeNames, messageOf } from '../api/words.ts';
import type { PeerContext } from '../driver/peer-context.ts';
import { Reminder } from '../events/reminder.ts';
import type { HeldLock } from '../locks/held-lock.ts';
import { createController } from '../runtime/listen.ts';
import { runHoldingNothing } from '../runtime/reentrancy.ts';
import { Waiters } from '../runtime/wait.ts';

export type CampaignKind = 'election' | 'singleton';

/** Delays before the first warnings about an ignored signal. */
const warnAfterMs = [1_000, 60_000, 600_000];

/** The calls that wait for the work, as named in the warning. `peer.close()` does not wait. */
const blockedCalls: Readonly<Record<CampaignKind, string>> = {
  election: "the election's current run() call and any outside call to resign() or close()",
  singleton: "any outside call to the singleton's stop() method",
};

export class Term {
  readonly lock: HeldLock;
  /** Resolves once the work has finished and the lock is released. */
  finished: Promise<unknown> = Promise.resolve();
  /** Campaigns for this name that are waiting for the work, because it has outlasted its lock. */
  readonly settled: Waiters = new Waiters();
  readonly #context: PeerContext;
  readonly #kind: CampaignKind;
  readonly #title: string;
  readonly #end = createController();
  #isWorking = true;
  #reminder: Reminder | null = null;

  constructor(context: PeerContext, lock: HeldLock, kind: CampaignKind) {
    this.lock = lock;
    this.#context = context;
    this.#kind = kind;
    this.#title = `the ${kind} ${describeNames(lock.names)}`;
    lock.grant.whenEnded((error) => {
      this.abort(error);
      if (!(error instanceof LockLostError)) return;
      context.log.write(
        'warn',
        `This peer is no longer the leader for ${this.#title}. ${error.message}`,
      );
    });
    lock.grant.onReleased = () => this.abort(resignedFrom(lock.name));
  }

  /** Signal that aborts if the term ends before the work finishes. */
  get signal(): AbortSignal {
    return this.#end.signal;
  }

  /**
   * Aborts the work's signal. Call this again when the peer closes. That call cancels the warning
   * timer, which would keep the process alive.
   */
  abort(reason: unknown): void {
    if (!this.#isWorking) return;
    const { life, runtime } = this.#context;
    const isBlocking = life.state === 'open' || (life.state === 'draining' && this.lock.held);
    if (!isBlocking) this.#reminder?.cancel();
    else if (!this.signal.aborted) {
      this.#reminder = new Reminder(runtime, warnAfterMs, (ms) => this.#warn(ms));
    }
    // The signal's listeners must not count as holders of the caller's locks.
    runHoldingNothing(() => this.#end.abort(reason));
  }

  /** Records that the work has settled. Its signal no longer aborts after this. */
  onSettled(): void {
    this.#isWorking = false;
    this.settled.resolve();
    this.#reminder?.cancel();
  }

  #warn(lastedMs: number): void {
    const { reason } = this.signal;
    const message =
      `The work function of ${this.#title} is still running ${describeMs(lastedMs)} after its ` +
      `signal was aborted (${messageOf(reason)}). Until the function returns, this peer cannot ` +
      `become the leader again, and ${blockedCalls[this.#kind]} will hang. ` +
      (this.lock.held
        ? 'This peer still holds the lock, so no other peer can become the leader. '
        : '') +
      'To make the function return promptly, pass the signal to every call it awaits. ' +
      'To recover now, restart this process.';
    this.#context.warner.warn({ type: 'ignored-signal', message });
  }
}

/** Returns the abort reason for a leader that resigns. */
export function resignedFrom(name: string): DOMException {
  return new DOMException(`Resigned from ${describeNames([name])}`, 'AbortError');
}
