/**
 * The public types of a lock and of the calls that request one. held-lock.ts implements the lock.
 */

/** `exclusive`: one holder. `shared`: any number of shared holders, and no exclusive one. */
export type LockMode = 'exclusive' | 'shared';

/** A name to lock, and its mode. */
export interface NamedLock {
  /** The name: 1 to 1,024 bytes of UTF-8, without lone surrogates. */
  readonly name: string;
  /**
   * The mode.
   *
   * @default 'exclusive', or the mode in the options of the call
   */
  readonly mode?: LockMode | undefined;
}

/** The locks of one call: a name (exclusive), a name with a mode, or up to 256 of them. */
export type LockRequest = string | NamedLock | readonly (string | NamedLock)[];

/** The locks of which a call gets one: 1 to 32 names (exclusive), or names with a mode. */
export type Alternatives = readonly (string | NamedLock)[];

/** Options of a call that does not wait. */
export interface TryAcquireOptions {
  /**
   * How long this peer may cache the lock after its release, in milliseconds. Until then, its own
   * next claims for the same names are granted at once, with greater tokens, and usually without a
   * network message. If another peer requests one of the names, this peer releases the lock at
   * once. With `Infinity`, it caches the lock until then. `linger` has no effect with `maxHold`
   * or `steal`.
   *
   * @default the `linger` of the peer
   */
  readonly linger?: number | undefined;
  /**
   * How long the lock may be held, in milliseconds. Then it is lost, as if its lease had expired.
   *
   * @default no limit
   */
  readonly maxHold?: number | undefined;
  /** The mode of every name without a mode of its own. @default 'exclusive' */
  readonly mode?: LockMode | undefined;
  /** Ends the attempt. It has no effect once the lock is granted. */
  readonly signal?: AbortSignal | undefined;
}

/** Options of a call that waits. */
export interface AcquireOptions extends TryAcquireOptions {
  /**
   * How long to wait, in milliseconds. With 0, the call does not wait for a holder. It does not
   * limit how long the lock is held: see `maxHold`.
   *
   * @default no limit
   */
  readonly timeout?: number | undefined;
  /**
   * Takes the lock from its holder, and goes before all waiters that do not steal. The holder loses
   * the lock first, with a {@link LockStolenError}. Then this claim is granted, with a greater
   * token. If the holder is unreachable, this claim waits until the holder's lease expires. If this
   * claim then fails, for example by `timeout` or `signal`, the holder may still have lost the
   * lock. Valid only if the mesh has `allowSteal`, for exclusive locks, and with a `timeout` other
   * than 0.
   *
   * @default false
   */
  readonly steal?: boolean | undefined;
  /**
   * The locks of this peer that the caller keeps while it waits for this lock. In a deadlock, the
   * youngest claim of the cycle fails with a {@link DeadlockError} after about
   * `deadlockProbeAfter`. Locks that are released or lost in the meantime do not count. Set `[]` if
   * the caller holds nothing. The peer finds no cycle of more than 32 claims.
   *
   * By default, the peer guesses the locks from the async context of the call. The guess is wrong
   * for code that a callback starts and does not wait for, such as a server or a job of a queue. So
   * a claim fails by a guess only after it has waited for one lease.
   *
   * @default the locks and permits of the callbacks around the call
   */
  readonly holding?: readonly Omit<Lock, 'downgrade'>[] | undefined;
}

/**
 * Options of a call for one of several locks. One free lock ends the wait, so `holding` counts
 * only if the caller holds all of them.
 */
export type AcquireAnyOptions = Omit<AcquireOptions, 'steal'>;

/**
 * A granted lock. It is held until it is released or lost. If it is lost, `held` is false before
 * the next grant. `signal` has aborted by then, unless the process is paused.
 */
export interface Lock extends AsyncDisposable {
  /** When it was granted, in milliseconds since 1970 by this machine's clock. */
  readonly acquiredAt: number;
  /**
   * Aborts once, when a conflicting claim requests this lock: a waiting claim, or a non-blocking
   * one that found it held. Use this signal to release the lock early. The peer checks for other
   * claims only after your code reads this property. The signal does not abort when the lock ends.
   */
  readonly contended: AbortSignal;
  /**
   * Until when the lock stays held if no message of other peers arrives, in milliseconds since 1970
   * by this machine's clock. Messages of other peers move it. `Infinity` if this peer's own vote
   * keeps the lock and `maxHold` is not set. `0` if the lock is not held.
   */
  readonly deadline: number;
  /**
   * Whether the lock is held now. Each read checks the clock, so it is right even if a stalled
   * process could not yet abort `signal`.
   */
  readonly held: boolean;
  /** The mode. For several names: `exclusive` if any of them is. `shared` after `downgrade()`. */
  readonly mode: LockMode;
  /** The name. For several names: the first. */
  readonly name: string;
  /** All names, in the order of the call. */
  readonly names: readonly string[];
  /**
   * Aborts when the lock is lost, with a {@link LockLostError} as its `reason`, or when
   * `peer.close()` ends it, with a {@link PeerClosedError}. Pass it to the protected work. It
   * does not abort when the holder releases the lock.
   */
  readonly signal: AbortSignal;
  /**
   * The fencing token: a safe integer, greater than that of every earlier conflicting grant of any
   * of the names. A store is safe from late writes if it refuses a token that is smaller than the
   * greatest one it has seen.
   */
  readonly token: number;
  /**
   * Changes an exclusive lock to a shared lock, for all its names. Shared claims at the head of the
   * queue are granted, with greater tokens. Exclusive claims continue to wait. The token stays.
   * Takes effect at once. Does nothing if the lock is already shared, or was released. A
   * downgraded lock does not `linger`.
   *
   * @returns a promise that is already resolved
   * @throws {LockLostError} if the lock is lost
   * @throws {PeerClosedError} if `peer.close()` ended it
   * @throws an `InvalidStateError` for the lock of a leader, or of a singleton with `per: 'always'`
   * @example
   * ```ts
   * await using lock = await peer.acquire('index');
   * await work({ fence: lock.token }); // writes the index
   * await lock.downgrade(); // waiting readers are granted
   * console.log(lock.mode); // => 'shared'
   * ```
   */
  downgrade(): Promise<void>;
  /**
   * Releases the lock. Takes effect at once: `held` is false when the call returns. Does nothing if
   * the lock was released before, or is lost. You may pass it as a callback, as in
   * `.finally(lock.release)`.
   *
   * A loop is faster with `void lock.release()`, because the release and the next claim then share
   * one write. Await the last release before you exit or block the event loop.
   *
   * @returns a promise that resolves once the release has been sent to the other peers. Then the
   * process may exit. It never rejects
   * @example
   * ```ts
   * const lock = await peer.acquire('invoice:42');
   * await work({ signal: lock.signal }).finally(() => lock.release());
   * console.log(lock.held); // => false
   * ```
   */
  release(): Promise<void>;
  /**
   * Does nothing while the lock is held, or after the holder released it.
   *
   * @throws {LockLostError} when the lock is lost
   * @throws {PeerClosedError} when `peer.close()` ended it
   * @example
   * ```ts
   * await using lock = await peer.acquire('invoice:42');
   * await work(); // a slow step
   * lock.throwIfLost();
   * await work({ fence: lock.token }); // a step that must not come late
   * ```
   */
  throwIfLost(): void;
}
