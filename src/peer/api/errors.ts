/** The error classes of this library. `npm run docs` makes docs/api/errors.md of the comments. */

import { printable } from './printable.ts';

/**
 * The `code` of a {@link LockmeshError} is stable, so use it in your program. The message is for
 * people. lockmesh throws no error from a timer or a socket, and its own promises never reject
 * unhandled.
 *
 * These errors have no such code:
 *
 * - If your `signal` aborts, the call rejects with `signal.reason`.
 * - An invalid name, mode or option of a call causes a `TypeError`. In `peer.locks`, some cause a
 *   `NotSupportedError`, as in browsers.
 * - Elections can cause an `AbortError` or an `InvalidStateError`.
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

/** The base class of the errors that have an {@link ErrorCode}. docs/api/errors.md lists them. */
export abstract class LockmeshError extends Error {
  /** Stable: use it in your program, not the message. */
  abstract readonly code: ErrorCode;

  /** Escapes hidden characters, because a message may quote a name or the text of another peer. */
  constructor(message?: string, options?: ErrorOptions) {
    super(typeof message === 'string' ? printable(message) : message, options);
  }
}

/** A peer that holds a lock, as far as the voters know. */
export interface LockHolder {
  /** The id of the peer. */
  readonly peer: string;
  /**
   * When it was granted, in milliseconds since 1970 by this machine's clock. If it is `null`, the
   * claim of this peer is ahead, but may still wait.
   */
  readonly since: number | null;
}

/** What one voter had answered to a claim when the claim failed. */
export interface VoterAnswer {
  /** The id of the voter. */
  readonly voter: string;
  /**
   * - `yes`: it votes for the claim.
   * - `behind`: it votes for the claim as soon as the claims ahead have ended.
   * - `queued`: it has recorded the claim, and does not vote yet.
   * - `busy`: it refused, because the lock is held and the claim does not wait.
   * - `overloaded`: it refused, because it has reached a limit of claims.
   * - `silent`: it is linked, and has not answered.
   * - `unasked`: it is linked, and was not asked. The claim waits for a quorum of voters, or
   *   an older claim of this peer comes first.
   * - `unreachable`: there is no link to it.
   */
  readonly answer:
    | ('yes' | 'behind' | 'queued' | 'busy' | 'overloaded')
    | ('silent' | 'unasked' | 'unreachable');
  /** Why the voter is unreachable, or does not vote although the lock is free; else absent. */
  readonly reason?: string;
  /** Since when it cannot be reached, in milliseconds since 1970; absent for a linked voter. */
  readonly since?: number;
}

/** The fields of a {@link LockTimeoutError}. */
export interface LockTimeoutDetails {
  /** The names that were asked for. */
  readonly names: readonly string[];
  /** How long the call waited at most, in milliseconds. */
  readonly timeout: number;
  /** The holders of the requested names. Each voter reports at most 8. */
  readonly holders: readonly LockHolder[];
  /** About how many claims were ahead, including those of the holders. */
  readonly ahead: number;
  /** What each voter had answered. */
  readonly voters: readonly VoterAnswer[];
}

/**
 * The lock was not granted within the `timeout` of the call. Try later, raise `timeout`, or limit
 * the holder by `maxHold`.
 *
 * `holders` names the holders, and `ahead` estimates the earlier claims. In the message,
 * `held or requested by b` means that the claim of `b` is ahead, but may still wait.
 * `npx lockmesh locks NAME` then shows the holder. If the holder hangs, restart its process.
 */
export class LockTimeoutError extends LockmeshError implements LockTimeoutDetails {
  override readonly name = 'LockTimeoutError';
  readonly code = 'ERR_LOCK_TIMEOUT';
  /** The names that were asked for. */
  readonly names: readonly string[];
  /** How long the call waited at most, in milliseconds. */
  readonly timeout: number;
  /** The holders of the requested names. Each voter reports at most 8. */
  readonly holders: readonly LockHolder[];
  /** About how many claims were ahead, including those of the holders. */
  readonly ahead: number;
  /** What each voter had answered. */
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
  /** The names that were asked for. */
  readonly names: readonly string[];
  /** How many voters of the group must answer. */
  readonly quorum: number;
  /** The ids of the voters that are asked: all, or with `replicas` a group that lacks a quorum. */
  readonly group: readonly string[];
  /** What each voter of the group had answered, or why and since when it cannot be reached. */
  readonly voters: readonly VoterAnswer[];
}

/**
 * Too few voters answered within `prepareTimeout`, or this peer has had no quorum since its start.
 * `voters` says which voters are missing, and why. The peer continues to dial them. Try later, and
 * see docs/api/warnings.md#no-quorum.
 *
 * With `discover`, a waiting call outlasts a missing quorum, up to its `timeout`. With fixed
 * voters, it does so only until the peer was ready once. These calls still fail:
 *
 * - `tryAcquire` rejects after `prepareTimeout`, and the fire of a job within about one lease.
 * - A `steal` may reject if its peer reaches no quorum, or if round trips take over two fifths of
 *   the lease.
 */
export class NoQuorumError extends LockmeshError implements NoQuorumDetails {
  override readonly name = 'NoQuorumError';
  readonly code = 'ERR_NO_QUORUM';
  /** The names that were asked for. */
  readonly names: readonly string[];
  /** How many voters of the group must answer. */
  readonly quorum: number;
  /** The ids of the voters that are asked: all, or with `replicas` a group that lacks a quorum. */
  readonly group: readonly string[];
  /** What each voter of the group had answered, or why and since when it cannot be reached. */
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
  /** The names that were held. */
  readonly names: readonly string[];
  /** The fencing token that the lock had. */
  readonly token: number;
  /** Why it was lost. */
  readonly reason: LostReason;
  /** The error that caused the loss, if there is one. */
  readonly cause?: unknown;
}

/**
 * Why a lock was lost.
 *
 * - `lease`: too few voters answered for one lease. The message says so if a pause of this process,
 *   or a wall clock that jumped ahead, has ended the lease.
 * - `max-hold`: the lock was held for its `maxHold`.
 * - `restarted`: this peer restarted within its process, or left its mesh. The log says why.
 * - `stolen`: a stealing claim took the lock. The error is a {@link LockStolenError}.
 * - `failed`: this peer closed because of a fault. `cause` says which.
 */
export type LostReason = 'lease' | 'max-hold' | 'restarted' | 'stolen' | 'failed';

/**
 * A held lock was lost before its release. Stop the protected work. The field `reason` says why,
 * and the message says how to prevent the next loss.
 *
 * This error is the `reason` of the lock's `signal`. `throwIfLost()` throws it, and
 * `locks.request()` rejects with it. The outcome of the callback is then unknown, because the
 * callback may go on and commit.
 */
export class LockLostError extends LockmeshError implements LockLostDetails {
  override readonly name: 'LockLostError' | 'AbortError' = 'LockLostError';
  readonly code: 'ERR_LOCK_LOST' | 'ERR_LOCK_STOLEN' = 'ERR_LOCK_LOST';
  /** The names that were held. */
  readonly names: readonly string[];
  /** The fencing token that the lock had; a later holder's is greater. */
  readonly token: number;
  /** Why it was lost. */
  readonly reason: LostReason;

  constructor(message: string, details: LockLostDetails) {
    super(message, details.cause === undefined ? undefined : { cause: details.cause });
    this.names = details.names;
    this.token = details.token;
    this.reason = details.reason;
  }
}

/**
 * A stealing claim took the lock (`allowSteal`). Stop the protected work. The error is also a
 * {@link LockLostError}. Its `name` is `AbortError`, as in the Web Locks API.
 */
export class LockStolenError extends LockLostError {
  override readonly name = 'AbortError';
  override readonly code = 'ERR_LOCK_STOLEN';
}

/** One of the claims that wait for each other. */
export interface DeadlockedClaim {
  /** The id of the peer that made it. */
  readonly peer: string;
  /**
   * The first 4 names of the caller's lock that blocks the previous claim; empty if it only waits.
   */
  readonly holds: readonly string[];
  /** What the claim waits for, up to 4 names. */
  readonly wants: readonly string[];
}

/**
 * Callers hold locks, and wait for each other. This claim is the youngest of the `cycle`, and fails
 * so that the others can continue. Release your locks, and begin again. To prevent a deadlock,
 * request all locks in one call, or always in the same order.
 *
 * lockmesh finds a deadlock only if the calls name their locks in `holding`, or run within a
 * callback of `locks.request`. Otherwise, set a `timeout`. Also set one for `acquireAny`, because
 * its deadlocks with other callers are not found.
 */
export class DeadlockError extends LockmeshError {
  override readonly name = 'DeadlockError';
  readonly code = 'ERR_DEADLOCK';
  /** The names that were asked for. */
  readonly names: readonly string[];
  /** This claim, then the claim that holds what this one waits for, and so on. */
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
 * A limit was reached, at this peer or at too many voters. `by` says where. Make fewer calls at
 * once, or raise the limit that the message names.
 */
export class OverloadedError extends LockmeshError {
  override readonly name = 'OverloadedError';
  readonly code = 'ERR_OVERLOADED';
  /** The names that were asked for. */
  readonly names: readonly string[];
  /** Where the limit was reached. */
  readonly by: 'peer' | 'voters';

  constructor(message: string, details: { names: readonly string[]; by: 'peer' | 'voters' }) {
    super(message);
    this.names = details.names;
    this.by = details.by;
  }
}

/**
 * The peer is closed or closing, and takes no new claims. Make no calls after `close()`. If a fault
 * closed the peer, `cause` says which: restart the process.
 *
 * This error is also the `reason` of `peer.closing`, and of the `signal` of a lock that `close()`
 * ended.
 */
export class PeerClosedError extends LockmeshError {
  override readonly name = 'PeerClosedError';
  readonly code = 'ERR_PEER_CLOSED';
}

/**
 * The caller already holds the lock. A lock in `holding` has the name, or the call waited for one
 * lease within a callback of `locks.request` that holds it. Use the existing lock object. If the
 * callback does not wait for the call, set `holding: []`.
 */
export class ReentrantError extends LockmeshError {
  override readonly name = 'ReentrantError';
  readonly code = 'ERR_REENTRANT';
  /** The name that is held already. For `runOnce`, it is `lockmesh:once:NAME`. */
  readonly held: string;

  constructor(message: string, details: { held: string }) {
    super(message);
    this.held = details.held;
  }
}

/**
 * lockmesh found a bug of its own. The peer has closed, and all its locks are lost. Restart the
 * process, and report the bug.
 */
export class InternalError extends LockmeshError {
  override readonly name = 'InternalError';
  readonly code = 'ERR_INTERNAL';
}

/**
 * An option is unknown or invalid, conflicts with another option, or names an unusable file or
 * folder. Correct the option that `field` names. The message says what is valid.
 *
 * - `discover` is refused if each machine would find only itself: the name is the host name,
 *   resolves to loopback, or stands for this machine alone in `/etc/hosts`.
 * - With fixed voters, this error also means that another process has the port or the `id`.
 */
export class ConfigError extends LockmeshError {
  override readonly name = 'ConfigError';
  readonly code = 'ERR_CONFIG';
  /** The option to correct, e.g. `voters.b` or `lease`. */
  readonly field: string;

  constructor(message: string, details: { field: string; cause?: unknown }) {
    super(message, details.cause === undefined ? undefined : { cause: details.cause });
    this.field = details.field;
  }
}
