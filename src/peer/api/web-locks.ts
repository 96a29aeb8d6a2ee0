/**
 * The W3C Web Locks shape over the mesh: the lock is held for as long as a callback runs.
 */

import type { AcquireOptions, Lock, LockMode } from './lock.ts';

/** Options of `locks.request`. */
export interface LockRequestOptions extends AcquireOptions {
  /**
   * Does not wait. If the lock is not free, the callback gets `null`. Causes a `NotSupportedError`
   * together with a `signal`, or with a `timeout` other than 0.
   *
   * @default false
   */
  readonly ifAvailable?: boolean | undefined;
  /**
   * Takes the lock from its holder, whose request rejects with a {@link LockStolenError}. Causes a
   * `NotSupportedError` if the mesh does not have `allowSteal`, and together with `ifAvailable`, a
   * `signal`, a `timeout` of 0 or the mode `shared`. If the peer learns only after the call that
   * its mesh forbids stealing, the error is a `TypeError`.
   *
   * @default false
   */
  readonly steal?: boolean | undefined;
}

/** A held or requested lock. */
export interface LockInfo {
  /**
   * When the lock was granted or requested, in milliseconds since 1970 by this machine's clock. For
   * a waiting claim of another peer, by the clocks of all peers.
   */
  since: number;
  /** The id of the peer. */
  clientId: string;
  /** The mode in which the lock is held or requested. */
  mode: LockMode;
  /** The name of the lock. */
  name: string;
  /**
   * The fencing token; absent for a waiting claim. If another peer holds the lock with `linger`, or
   * got it for a batch of its callers: the greatest token that it may be granted with.
   */
  token?: number;
}

/** The answer of a query. */
export interface LocksSnapshot {
  /**
   * The held locks, one entry for each name. Includes locks that another peer caches after their
   * release (`linger`).
   */
  held: LockInfo[];
  /** The waiting claims, one entry for each name, oldest first, or for `mesh` in queue order. */
  pending: LockInfo[];
  /** Whether a voter knows more than it sends: 10,000 names, or fewer if they are long. */
  truncated: boolean;
  /**
   * The ids of the voters that did not answer: they are unreachable, or were silent for
   * `prepareTimeout`. Also those that started less than one lease ago and do not know all locks
   * yet. Locks that only these voters know are missing. A peer with `discover` and without a mesh
   * gives its own id.
   */
  unanswered: string[];
}

/** The locks that a query covers: those of this peer, or those of all peers. */
export type QueryScope = 'local' | 'mesh';

/** Options of a query. */
export interface QueryOptions {
  /** Only this name. @default all names */
  readonly name?: string | undefined;
  /**
   * `local`: what this peer holds and waits for. No message is sent. `mesh`: what all peers hold
   * and wait for. A peer that does not vote can ask, too.
   *
   * For `mesh`, the peer asks all voters, or with `name` those that decide on the name. The answer
   * takes a round trip, or `prepareTimeout` if a voter is silent. Each voter sends up to 10,000
   * names, so set `name` if you need one of them. The locks and claims of this peer are exact.
   * Those of other peers may have changed since the voters answered. Claims of other peers are
   * missing if they have a `linger` and wait behind a claim of their own peer. A batch of another
   * peer's callers is listed as one claim.
   *
   * @default the `queryScope` of the peer, `'local'` unless it is set
   */
  readonly scope?: QueryScope | undefined;
}

/**
 * Locks in the shape of the standard `LockManager` (`navigator.locks`), to which this can be
 * assigned. Each lock is held while a callback runs. See docs/internals/web-locks.md for the
 * differences from browsers.
 */
export interface Locks {
  /**
   * Waits for the lock, calls `callback` with it, and releases it once the promise that the
   * callback returns has settled. If the lock is lost before that, `lock.signal` aborts, and the
   * call rejects at once, even if the callback still runs. The same happens if `close()` ends the
   * lock. The outcome is then unknown: the callback may still commit, even behind a fence. Repeat
   * the work only if that is safe, for example with an idempotency key.
   *
   * A request for the same name within the callback waits until the callback has ended, and causes
   * a `reentrant` warning. After one lease or more, it fails with a {@link ReentrantError}, except
   * with `holding: []` or `deadlockProbeAfter: Infinity`.
   *
   * A *nested reader* is a shared call within the callback of a shared lock that has all its names.
   * It passes a waiting writer, because that writer waits for the callback. `acquireAny` and
   * `tryAcquireAny` never do. If a writer waits:
   *
   * - The nested reader gets the `token` of the outer lock. It is lost with the outer lock, also by
   *   the outer `maxHold`.
   * - All names of the outer lock stay held until both locks are released.
   * - After the outermost reader has released, readers may nest three levels deeper. The next level
   *   waits, so that the writer gets its turn.
   *
   * @returns what the callback returns
   * @throws what the callback throws; the reason of `options.signal`; {@link LockTimeoutError},
   * {@link NoQuorumError}, {@link LockLostError}, {@link OverloadedError}, {@link PeerClosedError},
   * {@link DeadlockError}, {@link ReentrantError}, {@link InternalError}; a `TypeError` for an
   * invalid name, mode or option; a `NotSupportedError` for a name that begins with `-`
   * @example
   * ```ts
   * const result = await peer.locks.request('invoice:42', async (lock) => {
   *   await work({ signal: lock.signal, fence: lock.token });
   *   return 'paid';
   * });
   * console.log(result); // => 'paid'
   * ```
   */
  request<T>(name: string, callback: (lock: Lock) => T): Promise<Awaited<T>>;
  /** The same, with options such as `mode`, `timeout` and `signal`. */
  request<T>(
    name: string,
    options: LockRequestOptions & { readonly ifAvailable?: false | undefined },
    callback: (lock: Lock) => T,
  ): Promise<Awaited<T>>;
  /**
   * With `ifAvailable: true`, the call does not wait. The callback gets `null` if the lock is not
   * free.
   *
   * @example
   * ```ts
   * await peer.locks.request('report', { ifAvailable: true }, async (lock) => {
   *   if (lock !== null) await work({ signal: lock.signal });
   * });
   * ```
   */
  request<T>(
    name: string,
    options: LockRequestOptions,
    callback: (lock: Lock | null) => T,
  ): Promise<Awaited<T>>;
  /**
   * Lists what this peer, or the whole mesh, holds and waits for: see `peer.query`. The standard
   * answers for all clients. For code that relies on that, create the peer with
   * `queryScope: 'mesh'`.
   *
   * @example
   * ```ts
   * await peer.locks.request('invoice:42', async () => {
   *   const { held } = await peer.locks.query();
   *   console.log(held.map(({ name }) => name)); // => ['invoice:42']
   * });
   * ```
   */
  query(options?: QueryOptions): Promise<LocksSnapshot>;
}
