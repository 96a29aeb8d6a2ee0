/**
 * Acquires a lock, runs a callback and releases the lock. `peer.withLock`, `locks.request` and
 * semaphores use this, after they have validated their arguments.
 */

import type { Lock } from '../api/lock.ts';
import type { RunCall } from './callback-scope.ts';
import { type Calls, unlessAborted } from './calls.ts';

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
  // The callback enforces its own `maxHold`. As with `acquire`, such a lock is never cached.
  const unlimited =
    claim.maxHoldMs === Infinity ? claim : { ...claim, maxHoldMs: Infinity, lingerMs: 0 };
  const request = calls.scope.withHolding(unlimited, holding);
  const lock = unlessAborted(claim, await calls.obtain(request, ifBusy !== undefined, true));
  if (lock !== null) return await calls.scope.runAndRelease(lock, callback, call);
  return await calls.turns.run(batch, () => ifBusy?.() as T);
}
