/** Defines the operations that a history consists of, and helpers for reading their fields. */

import type { LockMode } from '../../peer/api/lock.ts';

/**
 * The kind of operation.
 *
 * - `acquire`: requests a lock and waits for it.
 * - `try`: requests a lock without waiting.
 * - `downgrade`: changes an exclusive lock to a shared lock. If the lock covers several names, all
 *   of them are downgraded.
 * - `release`: releases the lock.
 * - `lost`: the lock was lost, because its lease expired or its holder crashed.
 * - `look`: the holder checks whether it still holds the lock.
 */
export type HistoryAct = 'acquire' | 'try' | 'downgrade' | 'release' | 'lost' | 'look';

/**
 * The result of an operation.
 *
 * - `ok`: the operation succeeded. For `acquire` and `try`, the lock was granted.
 * - `busy`, `timeout`: the lock was not granted, because another holder had it.
 * - `failed`: the lock was not granted for some other reason. The operation had no effect.
 * - `held`: a `look` operation found that the lock is still held.
 * - `gone`: a `look`, `release` or `downgrade` operation found that the lock was no longer held.
 * - `unknown`: the outcome is not known. The operation may take effect at any time after it was
 *   called, or not at all.
 */
export type HistoryResult = 'ok' | 'busy' | 'timeout' | 'failed' | 'held' | 'gone' | 'unknown';

/** A lock name with its mode. */
export interface HistoryName {
  readonly name: string;
  /** @default the mode of the operation */
  readonly mode?: LockMode;
}

/** A single operation by a client. */
export interface HistoryOperation {
  /** The id of the calling client. */
  readonly client: string;
  /** The kind of operation. */
  readonly op: HistoryAct;
  /** The names that the lock covers. At least one is required. */
  readonly names: readonly (string | HistoryName)[];
  /**
   * The lock mode for any entry in `names` that does not specify its own.
   *
   * @default 'exclusive'
   */
  readonly mode?: LockMode;
  /**
   * Number of semaphore permits.
   *
   * @default 1
   */
  readonly permits?: number;
  /**
   * An id shared by all operations on the same held lock, from acquisition until the lock is
   * released or lost. If a client holds several locks with identical `names` at the same time, you
   * must set this id to tell them apart.
   *
   * @default derived from the client and the names
   */
  readonly hold?: string;
  /**
   * The time at which the operation was called, in any unit. All operations must use the same
   * clock.
   */
  readonly call: number;
  /**
   * The time at which the operation returned, or `null` if it was still pending when the history
   * ended. If one operation's `return` equals another's `call`, the two count as concurrent.
   */
  readonly return: number | null;
  /** The result, or `unknown` if the operation has not returned. */
  readonly result: HistoryResult;
  /** The fencing token of a grant. Must be an integer no greater than 2^53 - 1. */
  readonly token?: number;
}

/** Returns the names of an operation, each with its mode. */
export function namesOf({ names, mode = 'exclusive' }: HistoryOperation): Required<HistoryName>[] {
  return names.map((each) =>
    typeof each === 'string' ? { name: each, mode } : { name: each.name, mode: each.mode ?? mode },
  );
}

/** Returns a key that is the same for all operations on one held lock. */
export function holdOf({ client, hold, names }: HistoryOperation): string {
  if (hold !== undefined) return `hold ${hold}`;
  const plain = names.map((each) => (typeof each === 'string' ? each : each.name));
  return JSON.stringify([client, ...plain.sort()]);
}

export function isGranted({ op, result }: HistoryOperation): boolean {
  return (op === 'acquire' || op === 'try') && result === 'ok';
}

/** Returns the time at which the operation returned, or `Infinity` if its result is unknown. */
export function returnOf(operation: HistoryOperation): number {
  return operation.result === 'unknown' ? Infinity : (operation.return ?? Infinity);
}

/** Whether the operation is a downgrade, or uses shared mode for any of its names. */
export function isShared({ op, names, mode }: HistoryOperation): boolean {
  if (op === 'downgrade') return true;
  return names.some((each) => (typeof each === 'string' ? mode : (each.mode ?? mode)) === 'shared');
}
