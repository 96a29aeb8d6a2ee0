/**
 * Tracks which locks the current lock callback holds. Only within such a callback can
 * the peer distinguish a reentrant request from an unrelated call.
 */

import { AsyncLocalStorage } from 'node:async_hooks';
import type { Resource } from '../../protocol/model/message.ts';

/** The part of a lock that matters for its holder's next request. */
export interface HeldByCaller {
  readonly held: boolean;
  readonly resources: readonly Resource[];
}

/** One callback's lock, with a link to the scope of the enclosing callback. */
interface Scope {
  readonly owner: object;
  /**
   * The lock, or `null` once the callback has settled. Clearing it prevents a memory leak:
   * unawaited work retains this scope, and the lock would retain the scope in which it was
   * requested.
   */
  lock: HeldByCaller | null;
  outer: Scope | undefined;
}

const scopes = new AsyncLocalStorage<Scope | undefined>();

/** Runs `callback` as the holder of `lock`. `owner` identifies the peer that granted the lock. */
export async function runHolding<T>(
  owner: object,
  lock: HeldByCaller,
  callback: () => T,
): Promise<Awaited<T>> {
  const scope: Scope = { owner, lock, outer: innermost() };
  try {
    return await scopes.run(scope, callback);
  } finally {
    scope.lock = null;
  }
}

/**
 * Returns the scope of the innermost enclosing callback that is still running. Also unlinks
 * finished scopes, or the chain would grow without bound when each job starts the next one.
 */
function innermost(): Scope | undefined {
  const head: Pick<Scope, 'outer'> = { outer: scopes.getStore() };
  for (let inner = head; inner.outer !== undefined;) {
    if (inner.outer.lock === null) inner.outer = inner.outer.outer;
    else inner = inner.outer;
  }
  return head.outer;
}

/** Runs `callback` outside all scopes, so that a listener does not inherit its trigger's locks. */
export function runHoldingNothing<T>(callback: () => T): T {
  return scopes.run(undefined, callback);
}

/** Returns the locks from `owner` that the enclosing callbacks hold, innermost first. */
export function locksAround(owner: object): readonly HeldByCaller[] {
  let scope = innermost();
  if (scope === undefined) return none;
  const locks: HeldByCaller[] = [];
  for (; scope !== undefined; scope = scope.outer) {
    if (scope.owner === owner && scope.lock?.held) locks.push(scope.lock);
  }
  return locks;
}

const none: readonly HeldByCaller[] = [];

/** Returns the first name in `resources` that conflicts with one of `locks`. */
export function nameHeldBy(
  locks: readonly HeldByCaller[],
  resources: readonly Resource[],
): string | undefined {
  for (const lock of locks) {
    const found = resources.find(({ name, mode }) =>
      lock.resources.some((own) => {
        return own.name === name && (mode === 'exclusive' || own.mode === 'exclusive');
      }),
    );
    if (found !== undefined) return found.name;
  }
  return undefined;
}

/** Returns whether the caller runs within `lock`'s callback, even if the lock is no longer held. */
export function isWithin(lock: HeldByCaller): boolean {
  for (let scope = innermost(); scope !== undefined; scope = scope.outer) {
    if (scope.lock === lock) return true;
  }
  return false;
}
