/**
 * Runs what a lock is for, for as long as it is held.
 */

import type { Lock } from '../api/lock.ts';
import type { Log } from '../events/log.ts';
import { describeNames } from '../options/call-checks.ts';
import { runHolding } from '../runtime/reentrancy.ts';
import type { HeldLock, LockEnd } from './held-lock.ts';

/** Who runs it. */
export interface Holder {
  /** The peer that grants the locks. Reentrancy is detected for each peer separately. */
  readonly owner: { readonly id: string };
  /** A callback failed after its lock had ended, when its caller no longer waited for it. */
  onLateFailure(lock: Lock, error: unknown): void;
}

/** What fails late is logged. */
export function holderOf(owner: Holder['owner'], log: Log): Holder {
  return {
    owner,
    onLateFailure: (lock, error) => {
      const names = describeNames(lock.names);
      log.write('debug', `A callback failed after it lost ${names}`, { err: error });
    },
  };
}

/** As {@link runWhileHeld}, and then releases the lock. */
export async function hold<T>(
  holder: Holder,
  lock: HeldLock,
  callback: (lock: Lock) => T,
): Promise<Awaited<T>> {
  try {
    return await runWhileHeld(holder, lock, callback);
  } finally {
    await lock.release();
  }
}

/** Settles with the callback, or at the end of the lock if that comes first. Releases nothing. */
export function runWhileHeld<T>(
  { onLateFailure, owner }: Holder,
  lock: HeldLock,
  callback: (lock: Lock) => T,
): Promise<Awaited<T>> {
  return new Promise<Awaited<T>>((resolve, reject) => {
    let end: LockEnd | undefined;
    const stopListening = lock.whenEnded((error) => {
      end = error;
      reject(error);
    });
    const onSuccess = (value: Awaited<T>): void => {
      stopListening();
      resolve(value);
    };
    const onFailure = (error: unknown): void => {
      stopListening();
      if (end === undefined) reject(error);
      else if (error !== end) onLateFailure(lock, error);
    };
    runHolding(owner, lock, () => callback(lock)).then(onSuccess, onFailure);
  });
}
