/** Public error classes. `npm run docs` generates docs/api/errors.md from their doc comments. */

import { recognizeAcrossCopies } from './across-copies.ts';
import { printable } from './printable.ts';

/**
 * Every {@link LockmeshError} has a stable `code`. To identify an error, check its `code` rather
 * than its message, which is meant for humans. lockmesh never throws from a timer or socket
 * callback, and its internal promises never cause unhandled rejections.
 *
 * The following errors do not have a lockmesh code:
 *
 * - If your `signal` aborts, the call rejects with `signal.reason`.
 * - If you pass an invalid name, mode or option, the call fails with a `TypeError`. To match the
 *   Web Locks API in browsers, `peer.locks` uses `NotSupportedError` for some invalid arguments.
 * - Election methods can fail with an `AbortError` or an `InvalidStateError`.
 */
export type ErrorCode =
  | 'ERR_CONFIG'
  | 'ERR_DEADLOCK'
  | 'ERR_INTERNAL'
  | 'ERR_LOCK_LOST'
  | 'ERR_LOCK_STOLEN'
  | 'ERR_LOCK_TIMEOUT'
  | 'ERR_NO_QUORUM'
  | 'ERR_OVERLOADED'
  | 'ERR_PEER_CLOSED'
  | 'ERR_REENTRANT';

/**
 * Base class for all errors that have an {@link ErrorCode}. See docs/api/errors.md for a list.
 * `instanceof` also recognizes errors from a different copy of lockmesh, as in a monorepo.
 */
export abstract class LockmeshError extends Error {
  /** Stable error code. Use it to identify the error instead of matching on the message. */
  abstract readonly code: ErrorCode;

  /**
   * Escapes nonprintable characters in the message, which may quote a lock name or text from
   * another peer.
   */
  constructor(message?: string, options?: ErrorOptions) {
    super(typeof message === 'string' ? printable(message) : message, options);
  }
}

/** A peer that holds a lock, according to the voters. */
export interface LockHolder {
  /** The id of the peer. */
  readonly peer: string;
  /**
   * Time at which the lock was granted, in milliseconds since the Unix epoch according to the local
   * clock. `null` means that the peer is ahead of you in the queue, but may not hold the lock yet.
   */
  readonly since: number | null;
}

/** One voter's response to a lock request, as of the time the request failed. */
export interface VoterAnswer {
  /** The id of the voter. */
  readonly voter: string;
  /**
   * The voter's response:
   *
   * - `yes`: the voter voted for the request.
   * - `behind`: the request is near the front of the queue, and gets the vote as soon as the
   *   requests ahead of it have finished.
   * - `queued`: the request is further back in the queue, or the voter cannot vote yet.
   * - `busy`: the voter rejected a non-blocking request because the lock is held.
   * - `overloaded`: the voter rejected the request because it has reached a limit on the number of
   *   lock requests.
   * - `silent`: the voter is connected, but has not responded.
   * - `unasked`: the voter is connected, but the request was not sent to it. The request is waiting
   *   for a quorum, or is queued behind an earlier request from this peer.
   * - `unreachable`: this peer has no connection to the voter.
   */
  readonly answer:
    | ('yes' | 'behind' | 'queued' | 'busy' | 'overloaded')
    | ('silent' | 'unasked' | 'unreachable');
  /**
   * Explains why the voter did not vote. Only present if the voter is unreachable, or is
   * withholding its vote even though the lock is available.
   */
  readonly reason?: string;
  /**
   * Time at which the voter became unreachable, in milliseconds since the Unix epoch. Absent if the
   * voter is connected.
   */
  readonly since?: number;
}

/** The fields of a {@link LockTimeoutError}. */
export interface LockTimeoutDetails {
  /** The requested lock names. */
  readonly names: readonly string[];
  /** The call's timeout, in milliseconds. */
  readonly timeout: number;
  /** The holders of the requested locks. Each voter reports at most 8. */
  readonly holders: readonly LockHolder[];
  /** Approximate number of requests that were ahead in the queue, including the holders. */
  readonly ahead: number;
  /** Each voter's response. */
  readonly voters: readonly VoterAnswer[];
}

/**
 * The lock was not granted within the call's `timeout`. Try again later, increase `timeout`, or use
 * `maxHold` to limit how long holders keep the lock.
 *
 * The `holders` property lists the current holders, and `ahead` estimates how many requests were
 * ahead in the queue. If the message says `held or requested by b`, peer `b` is ahead of you in the
 * queue, but may not have the lock yet. In that case, run `npx lockmesh locks NAME` to find the
 * actual holder. If the holder has hung, restart its process.
 */
export class LockTimeoutError extends LockmeshError implements LockTimeoutDetails {
  override readonly name = 'LockTimeoutError';
  readonly code = 'ERR_LOCK_TIMEOUT';
  /** The requested lock names. */
  readonly names: readonly string[];
  /** The call's timeout, in milliseconds. */
  readonly timeout: number;
  /** The holders of the requested locks. Each voter reports at most 8. */
  readonly holders: readonly LockHolder[];
  /** Approximate number of requests that were ahead in the queue, including the holders. */
  readonly ahead: number;
  /** Each voter's response. */
  readonly voters: readonly VoterAnswer[];

  constructor(message: string, details: LockTimeoutDetails) {
    super(message);
    this.names = details.names;
    this.timeout = details.timeout;
    this.holders = details.holders;
    this.ahead = details.ahead;
    this.voters = details.voters;
  }
}

/** The fields of a {@link NoQuorumError}. */
export interface NoQuorumDetails {
  /** The requested lock names. */
  readonly names: readonly string[];
  /** Number of voters in `group` that must respond. */
  readonly quorum: number;
  /**
   * The ids of the voters that were queried. By default, this is all voters. If you set `replicas`,
   * each lock name has its own group of voters, and this property lists the group that had no
   * quorum.
   */
  readonly group: readonly string[];
  /**
   * The response of each voter in `group`. For an unreachable voter, it includes the reason and the
   * time at which the voter became unreachable.
   */
  readonly voters: readonly VoterAnswer[];
}

/**
 * Too few voters responded within `prepareTimeout`, or this peer has not had a quorum since it
 * started. The `voters` property shows which voters are missing and why. The peer keeps trying to
 * connect to them, so try again later. For troubleshooting steps, see
 * docs/api/warnings.md#no-quorum.
 *
 * If you use `discover`, most calls wait for a quorum until their `timeout` expires, instead of
 * failing with this error. With fixed voters, calls wait for a quorum only during startup. Once the
 * peer has become ready, a call that cannot reach a quorum fails with this error.
 *
 * The following calls can fail with this error whether you use `discover` or fixed voters:
 *
 * - `tryAcquire` rejects after `prepareTimeout`.
 * - A call that triggers a singleton job rejects after about one lease period. With `discover`, it
 *   usually waits long enough for a new mesh to form. A call with a string ID also rejects if lost
 *   or incompatible instances may have run it. `voters` is then empty, and a retry may be a repeat.
 * - A call with the `steal` option may reject if the peer cannot reach a quorum, or if network
 *   round trips take longer than 40% of the lease period.
 */
export class NoQuorumError extends LockmeshError implements NoQuorumDetails {
  override readonly name = 'NoQuorumError';
  readonly code = 'ERR_NO_QUORUM';
  /** The requested lock names. */
  readonly names: readonly string[];
  /** Number of voters in `group` that must respond. */
  readonly quorum: number;
  /**
   * The ids of the voters that were queried. By default, this is all voters. If you set `replicas`,
   * each lock name has its own group of voters, and this property lists the group that had no
   * quorum.
   */
  readonly group: readonly string[];
  /**
   * The response of each voter in `group`. For an unreachable voter, it includes the reason and the
   * time at which the voter became unreachable.
   */
  readonly voters: readonly VoterAnswer[];

  constructor(message: string, details: NoQuorumDetails) {
    super(message);
    this.names = details.names;
    this.quorum = details.quorum;
    this.group = details.group;
    this.voters = details.voters;
  }
}

/** The fields of a {@link LockLostError}. */
export interface LockLostDetails {
  /** The names of the lost lock. */
  readonly names: readonly string[];
  /** The fencing token of the lost lock. */
  readonly token: number;
  /** The reason the lock was lost. */
  readonly reason: LostReason;
  /** The error that caused the loss, if any. */
  readonly cause?: unknown;
}

/**
 * The reason a lock was lost.
 *
 * - `lease`: the lease expired because too few voters responded, this process was paused, or the
 *   wall clock jumped forward. If a pause or clock jump was the cause, the error message says so.
 * - `max-hold`: the lock's `maxHold` time expired.
 * - `restarted`: this peer restarted internally or left its mesh. Check the log for the cause.
 * - `stolen`: another caller took the lock using the `steal` option. The error is a
 *   {@link LockStolenError}.
 * - `failed`: this peer closed because of a fatal error, which is available as `cause`.
 */
export type LostReason = 'lease' | 'max-hold' | 'restarted' | 'stolen' | 'failed';

/**
 * A lock was lost before it was released. Stop the work that the lock protects. The `reason`
 * property identifies the cause, and the message explains how to prevent it from happening again.
 *
 * When a lock is lost, its `signal` aborts with this error, and `throwIfLost()` throws it. If
 * `withLock()` rejects with this error, do not assume that your callback failed. It may keep
 * running and commit its changes.
 */
export class LockLostError extends LockmeshError implements LockLostDetails {
  override readonly name: 'LockLostError' | 'AbortError' = 'LockLostError';
  readonly code: 'ERR_LOCK_LOST' | 'ERR_LOCK_STOLEN' = 'ERR_LOCK_LOST';
  /** The names of the lost lock. */
  readonly names: readonly string[];
  /** The fencing token of the lost lock. Later holders have higher tokens. */
  readonly token: number;
  /** The reason the lock was lost. */
  readonly reason: LostReason;

  constructor(message: string, details: LockLostDetails) {
    super(message, details.cause === undefined ? undefined : { cause: details.cause });
    this.names = details.names;
    this.token = details.token;
    this.reason = details.reason;
  }
}

/**
 * Another caller took the lock using the `steal` option (see `allowSteal`). Stop the work that the
 * lock protects. This error extends {@link LockLostError}, and its `name` is `AbortError`, as in
 * the Web Locks API.
 */
export class LockStolenError extends LockLostError {
  override readonly name = 'AbortError';
  override readonly code = 'ERR_LOCK_STOLEN';
}

/** One of the lock requests involved in a deadlock. */
export interface DeadlockedClaim {
  /** The id of the peer that made the request. */
  readonly peer: string;
  /**
   * Names of up to 4 locks that the requester holds. Empty if this request blocks the previous one
   * in `cycle` only by being ahead of it in the queue, not by holding a lock.
   */
  readonly holds: readonly string[];
  /**
   * Names of the locks that the request is waiting for (at most 4 are listed).
   */
  readonly wants: readonly string[];
}

/**
 * A deadlock was detected: several callers are each waiting for a lock that another one holds. The
 * `cycle` property lists the calls involved. Your call was the most recent, so it was rejected to
 * let the others continue. Release your locks and try again. To prevent deadlocks, request all
 * locks in a single call, or always acquire them in the same order.
 *
 * Deadlock detection works only if lockmesh knows which locks the caller already holds. The call
 * must either list them in the `holding` option or run inside a callback that holds them. Deadlocks
 * between an `acquireAny` call and other callers are not detected. Set a `timeout` on any call that
 * deadlock detection does not cover.
 */
export class DeadlockError extends LockmeshError {
  override readonly name = 'DeadlockError';
  readonly code = 'ERR_DEADLOCK';
  /** The requested lock names. */
  readonly names: readonly string[];
  /** The requests in the deadlock, starting with this one. Each is waiting for the next. */
  readonly cycle: readonly DeadlockedClaim[];

  constructor(
    message: string,
    details: { names: readonly string[]; cycle: readonly DeadlockedClaim[] },
  ) {
    super(message);
    this.names = details.names;
    this.cycle = details.cycle;
  }
}

/**
 * A resource limit was reached. The `by` property shows whether this happened on this peer or on
 * the voters. Reduce the number of concurrent calls, or increase the limit mentioned in the
 * message.
 */
export class OverloadedError extends LockmeshError {
  override readonly name = 'OverloadedError';
  readonly code = 'ERR_OVERLOADED';
  /** The requested lock names. */
  readonly names: readonly string[];
  /** Whether the limit was reached on this peer or on the voters. */
  readonly by: 'peer' | 'voters';

  constructor(message: string, details: { names: readonly string[]; by: 'peer' | 'voters' }) {
    super(message);
    this.names = details.names;
    this.by = details.by;
  }
}

/**
 * The peer is closed or closing, and no longer accepts lock requests. Avoid making calls after
 * `close()`. If the peer was closed by a fatal error, that error is available as `cause`, and you
 * should restart the process.
 *
 * This error is also used as the abort `reason` for the `peer.closing` signal, and for the `signal`
 * of any lock that `close()` revokes, or that is held when the process exits.
 */
export class PeerClosedError extends LockmeshError {
  override readonly name = 'PeerClosedError';
  readonly code = 'ERR_PEER_CLOSED';
}

/**
 * The caller requested a lock that it already holds, and locks are not reentrant. Use the existing
 * lock object instead. The error occurs in two cases:
 *
 * - The requested lock is listed in the call's `holding` option.
 * - The call has waited for one lease period inside a callback that holds the same
 *   lock. If the callback does not await this call, there is no real deadlock, and you can pass
 *   `{ holding: [] }` to let the call keep waiting.
 */
export class ReentrantError extends LockmeshError {
  override readonly name = 'ReentrantError';
  readonly code = 'ERR_REENTRANT';
  /** Name of the lock that is already held. For `runOnce`, it is `lockmesh:once:NAME`. */
  readonly held: string;

  constructor(message: string, details: { held: string }) {
    super(message);
    this.held = details.held;
  }
}

/**
 * lockmesh detected an internal bug. The peer has closed and lost all of its locks. Restart the
 * process and report the bug.
 */
export class InternalError extends LockmeshError {
  override readonly name = 'InternalError';
  readonly code = 'ERR_INTERNAL';
}

/**
 * An option is unknown, is invalid or conflicts with another option. This error also occurs if an
 * option refers to a file or directory that cannot be used. The `field` property identifies the
 * option to fix, and the message describes the valid values.
 *
 * - If `discover` is a DNS name, this error can mean that the name points only to this machine and
 *   cannot be used to find other machines. Such a name is the machine's own hostname, one that
 *   resolves to a loopback address, or one that `/etc/hosts` maps only to this machine.
 * - If you use fixed voters, this error can also mean that another process is using the same port
 *   or `id`.
 * - If `field` is `runtime`, the process runs on a Bun version older than 1.5. Upgrade Bun.
 */
export class ConfigError extends LockmeshError {
  override readonly name = 'ConfigError';
  readonly code = 'ERR_CONFIG';
  /** The option to fix, such as `voters.b` or `lease`. */
  readonly field: string;

  constructor(message: string, details: { field: string; cause?: unknown }) {
    super(message, details.cause === undefined ? undefined : { cause: details.cause });
    this.field = details.field;
  }
}

recognizeAcrossCopies({
  ConfigError,
  DeadlockError,
  InternalError,
  LockLostError,
  LockmeshError,
  LockStolenError,
  LockTimeoutError,
  NoQuorumError,
  OverloadedError,
  PeerClosedError,
  ReentrantError,
});
