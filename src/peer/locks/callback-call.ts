/**
 * Acquires a lock, runs a callback and releases the lock. `peer.withLock`, `locks.request` and
 * semaphores use this, after they have validated their arguments.
 */

import type { Lock } from '../api/lock.ts';
import type { RunCall } from './callback-scope.ts';
import { type Calls, unlessAborted } from './calls.ts';
import { isMaxHoldExpiry } from './failures.ts';

export interface CallbackCall<T> extends RunCall {
  /** The caller's `holding` option, not yet validated. */
  readonly holding: unknown;
  readonly callback: (lock: Lock) => T;
  /** If set, it runs instead of `callback` when the claim finds the lock busy. */
  readonly ifBusy?: (() => T) | undefined;
}

export async function callWithLock<T>(calls: Calls, call: CallbackCall<T>): Promise<Awaited<T>> {
  const { callback, claim, holding, ifBusy } = call;
  const batch = calls.turns.joinBatch();
  for (let request = calls.scope.withHolding(claim, holding); ; ) {
    const lock = unlessAborted(claim, await calls.obtain(request, ifBusy !== undefined, true));
    if (lock === null) return await calls.turns.run(batch, () => ifBusy?.() as T);
    const mayExpireInQueue = claim.maxHoldMs !== Infinity && !calls.turns.admits(lock.grant.batch);
    // A drain must not end between the expiry and the next claim.
    const finish = mayExpireInQueue ? calls.drain.waitFor(lock.grant.resources) : null;
    const start = (held: Lock): T => {
      finish?.();
      return callback(held);
    };
    try {
      return await calls.scope.runAndRelease(lock, finish === null ? callback : start, call);
    } catch (error) {
      // Other code has used up `maxHold` while the callback waited for a turn (rule 6.11).
      if (!mayExpireInQueue || lock.grant.hasHadWork || !isMaxHoldExpiry(error)) throw error;
      request = { ...request, hasWaited: true };
    } finally {
      if (finish !== null) void Promise.resolve().then(finish);
    }
  }
}
