/** Public types for `peer.locks`, which implements the W3C Web Locks API on top of the mesh. */

import type { AcquireOptions, Lock, LockMode } from './lock.ts';

/** Options for `locks.request()`. */
export interface LockRequestOptions extends AcquireOptions {
  /**
   * Whether to acquire the lock only if it is available. If it is not, the call does not wait, and
   * the callback receives `null`. Combining this option with a `signal` or a nonzero `timeout`
   * causes a `NotSupportedError`.
   *
   * @default false
   */
  readonly ifAvailable?: boolean | undefined;
  /**
   * Whether to take the lock from its current holder, whose request then rejects with a
   * {@link LockStolenError}.
   *
   * You cannot combine this option with `ifAvailable`, `signal`, `timeout: 0` or `mode: 'shared'`.
   * Doing so causes a `NotSupportedError`.
   *
   * The mesh must have `allowSteal` enabled. Otherwise, the call fails with a `NotSupportedError`.
   * If you make the call before the peer learns that `allowSteal` is disabled, the error is a
   * `TypeError`.
   *
   * @default false
   */
  readonly steal?: boolean | undefined;
}

/** Information about a held lock or a pending lock request. */
export interface LockInfo {
  /**
   * Time at which the lock was granted or requested, in milliseconds since the Unix epoch (local
   * clock). For another peer's pending request, the time is approximate, because it is derived from
   * the mesh's logical clock rather than read from the local clock.
   */
  since: number;
  /** The id of the peer that holds or requested the lock. */
  clientId: string;
  /** The mode in which the lock is held or requested. */
  mode: LockMode;
  /** The name of the lock. */
  name: string;
  /**
   * The fencing token. Absent for a pending request.
   *
   * For a lock held by another peer, this value can be higher than the holder's actual token. A
   * peer reserves a range of tokens when it uses `linger` or grants the lock to a batch of its
   * callers, and the query reports the highest token in that range.
   */
  token?: number;
}

/** The result of a lock query. */
export interface LocksSnapshot {
  /**
   * Held locks, with one entry per name. Includes locks that another peer has released but is still
   * caching (see `linger`).
   */
  held: LockInfo[];
  /**
   * Pending requests, with one entry per name. They are listed oldest first, or in queue order if
   * the scope is `mesh`.
   */
  pending: LockInfo[];
  /**
   * Whether a voter's response was truncated. A voter sends at most 10,000 names, or fewer if the
   * names are long.
   */
  truncated: boolean;
  /**
   * The ids of the voters that were unreachable or did not respond within `prepareTimeout`. Also
   * includes voters that started less than one lease period ago and do not have complete lock
   * information yet. Locks that are known only to these voters are missing from the result. If this
   * peer uses `discover` and has not joined a mesh yet, the list contains this peer's id.
   */
  unanswered: string[];
}

/** The scope of a query: this peer's locks (`local`) or the locks of all peers (`mesh`). */
export type QueryScope = 'local' | 'mesh';

/** Options for `peer.query()` and `locks.query()`. */
export interface QueryOptions {
  /** Lock name to filter the result by. @default all names */
  readonly name?: string | undefined;
  /**
   * Scope of the query. `local` returns the locks that this peer holds or is waiting for, without
   * sending any messages. `mesh` returns the same information for all peers. Both voters and
   * non-voting members can run a `mesh` query.
   *
   * A `mesh` query goes to all voters or, if `name` is set, to the voters responsible for that
   * name. It normally takes one round trip. If a voter is unresponsive, the query waits until
   * `prepareTimeout` expires. Each voter returns at most 10,000 names, so set `name` if you are
   * looking for a specific lock.
   *
   * The entries for this peer are exact, but those for other peers may have changed since the
   * voters responded. Some requests from other peers are not listed individually:
   *
   * - A request that uses `linger` is omitted while it is queued behind another request from the
   *   same peer.
   * - Requests that a peer has grouped into a batch appear as a single entry.
   *
   * @default the peer's `queryScope` option, which defaults to `'local'`
   */
  readonly scope?: QueryScope | undefined;
}

/**
 * An implementation of the Web Locks API, which you can use wherever a standard `LockManager`
 * (`navigator.locks`) is expected. Each lock is held while a callback runs. See
 * docs/internals/web-locks.md for the differences from browsers.
 */
export interface Locks {
  /**
   * Acquires the lock, passes it to `callback`, and releases it when the callback's promise
   * settles.
   *
   * The call behaves like {@link Peer.withLock}, except where the Web Locks standard differs:
   *
   * - It takes a single name, which must not start with `-`, as a random ID might.
   * - It ignores unknown options, and emits an `unknown-option` warning. `withLock` rejects them
   *   with a `TypeError`.
   *
   * Unlike the standard, it rejects with a `TypeError` if the callback returns a generator, an
   * iterator helper or an Observable, whose code would run without the lock.
   *
   * @returns the callback's return value
   * @throws any error thrown by the callback, or the abort reason if `options.signal` aborts
   * @throws any of {@link LockTimeoutError}, {@link NoQuorumError}, {@link LockLostError},
   * {@link OverloadedError}, {@link PeerClosedError}, {@link DeadlockError}, {@link ReentrantError}
   * and {@link InternalError}
   * @throws `TypeError` if the name, the mode or an option is invalid
   * @throws `NotSupportedError` if the name starts with `-`
   * @example
   * ```ts
   * const result = await peer.locks.request('invoice:42', async ({ signal, token }) => {
   *   await work({ signal, fence: token });
   *   return 'paid';
   * });
   * console.log(result); // => 'paid'
   * ```
   */
  request<T>(name: string, callback: (lock: Lock) => T): Promise<Awaited<T>>;
  /**
   * Acquires the lock with options such as `mode`, `timeout` and `signal`, and holds it while
   * `callback` runs.
   */
  request<T>(
    name: string,
    options: LockRequestOptions & { readonly ifAvailable?: false | undefined },
    callback: (lock: Lock) => T,
  ): Promise<Awaited<T>>;
  /**
   * With `ifAvailable: true`, acquires the lock only if it is available. If it is not, the call
   * does not wait, and `callback` receives `null` instead of a lock.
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
   * Lists held locks and pending requests on this peer or in the whole mesh, like `peer.query()`.
   * By default, it only covers this peer, whereas the Web Locks standard reports the locks of all
   * clients. If your code relies on the standard behavior, create the peer with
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
