/**
 * Tracks which locks the current callback of `locks.request` holds. Only within such a callback can
 * the peer distinguish a reentrant request from an unrelated call.
 */

import { AsyncLocalStorage } from 'node:async_hooks';
import type { Resource } from '../../protocol/model/message.ts';

/** The part of a lock that matters for its holder's next request. */
export interface HeldByCaller {
  readonly held: boolean;
  readonly resources: readonly Resource[];
}

/** The lock of one callback, and those of the callbacks around it. */
interface Scope {
  readonly owner: object;
  /**
   * `null` once the callback has settled. Unawaited work retains this scope. It must not retain the
   * lock, because the lock retains the scope in which it was requested.
   */
  lock: HeldByCaller | null;
  outer: Scope | undefined;
}

const scopes = new AsyncLocalStorage<Scope | undefined>();

/** Runs `callback` as the holder of `lock`, which `owner`, a peer, has granted. */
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
 * The scope of the innermost callback around the caller that still runs. Removes the scopes that
 * are over from the chain: if each job starts the next one, the chain would grow without end.
 */
function innermost(): Scope | undefined {
  const head: Pick<Scope, 'outer'> = { outer: scopes.getStore() };
  for (let inner = head; inner.outer !== undefined; ) {
    if (inner.outer.lock === null) inner.outer = inner.outer.outer;
    else inner = inner.outer;
  }
  return head.outer;
}

/** Runs `callback` outside all scopes: a listener holds no lock of the code that triggered it. */
export function runHoldingNothing<T>(callback: () => T): T {
  return scopes.run(undefined, callback);
}

/** The locks of `owner` that the enclosing callbacks hold, innermost first. */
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

/** The first name in `resources` that conflicts with one of `locks`. */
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

/** Whether the caller runs within the callback of `lock`, even if the lock has ended. */
export function isWithin(lock: HeldByCaller): boolean {
  for (let scope = innermost(); scope !== undefined; scope = scope.outer) {
    if (scope.lock === lock) return true;
  }
  return false;
}
