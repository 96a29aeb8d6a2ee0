/**
 * Tracks which locks the current callback of `locks.request` holds. Only within such a callback can
 * the peer distinguish a reentrant request from an unrelated call.
 */

import { AsyncLocalStorage } from 'node:async_hooks';
import type { Resource } from '../../protocol/model/message.ts';
import { nodeTimers } from './node-timers.ts';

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

/**
 * Before Node 24, a storage that is on hooks every promise of the process, and makes each `await`
 * of the application dearer. Only that kind of storage has this field.
 */
const hooksPromises = 'kResourceStore' in scopes;

/** A switch takes as long as several locks, so a loop of locks must not switch for each lock. */
const switchOffMs = 20;

let runningCallbacks = 0;
let isSwitchDue = false;

/** The next callback switches the storage on again. All scopes that it forgets are over. */
function switchOffSoon(): void {
  if (!hooksPromises || isSwitchDue) return;
  isSwitchDue = true;
  const switchOff = (): void => {
    isSwitchDue = false;
    if (runningCallbacks === 0) scopes.disable();
  };
  nodeTimers.setTimeout(switchOff, switchOffMs).unref();
}

/** Runs `callback` as the holder of `lock`, which `owner`, a peer, has granted. */
export async function runHolding<T>(
  owner: object,
  lock: HeldByCaller,
  callback: () => T,
): Promise<Awaited<T>> {
  const scope: Scope = { owner, lock, outer: innermost() };
  runningCallbacks++;
  try {
    return await scopes.run(scope, callback);
  } finally {
    scope.lock = null;
    if (--runningCallbacks === 0) switchOffSoon();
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
