/** The operations that a history consists of. */

import type { LockMode } from '../../peer/api/lock.ts';

/**
 * The kind of an operation.
 *
 * - `acquire` waits for a lock, `try` does not.
 * - `downgrade` changes an exclusive lock to a shared lock, for all its names.
 * - `release` releases the lock.
 * - `lost`: the lock ended without a release, because its lease expired or its holder crashed.
 * - `look`: the holder checked whether it still holds the lock.
 */
export type HistoryAct = 'acquire' | 'try' | 'downgrade' | 'release' | 'lost' | 'look';

/**
 * The result of an operation.
 *
 * - `ok`: the operation succeeded. For `acquire` and `try`, the lock was granted.
 * - `busy`, `timeout`: not granted, because another holder had the lock, or kept it too long.
 * - `failed`: not granted for another reason. The operation had no effect.
 * - `held`: a `look` found that the lock is held.
 * - `gone`: a `look`, `release` or `downgrade` found that the lock had ended.
 * - `unknown`: the operation may take effect at any time after its call, or never.
 */
export type HistoryResult = 'ok' | 'busy' | 'timeout' | 'failed' | 'held' | 'gone' | 'unknown';

/** A lock name with its mode. */
export interface HistoryName {
  readonly name: string;
  /** @default the mode of the operation */
  readonly mode?: LockMode;
}

/** One operation of one client. */
export interface HistoryOperation {
  /** The id of the calling client. */
  readonly client: string;
  /** The kind of the operation. */
  readonly op: HistoryAct;
  /** All names of the lock; at least one. */
  readonly names: readonly (string | HistoryName)[];
  /** The mode for names that have no mode of their own. @default 'exclusive' */
  readonly mode?: LockMode;
  /** How many permits of a semaphore. @default 1 */
  readonly permits?: number;
  /**
   * An id that all operations on one held lock share, from its acquire to its end. Required if a
   * client holds several locks on the same names at once.
   *
   * @default made of the client and the names
   */
  readonly hold?: string;
  /** The time of the call, in any unit. All operations must use the same clock. */
  readonly call: number;
  /**
   * The time of the return, or `null` if the history ended first. If one operation returns at
   * exactly the time at which another is called, the two count as concurrent.
   */
  readonly return: number | null;
  /** The result. `unknown` if the operation has not returned. */
  readonly result: HistoryResult;
  /** The fencing token of a grant: a whole number, at most 2^53 - 1. */
  readonly token?: number;
}

/** The names of an operation, each with its mode. */
export function namesOf({ names, mode = 'exclusive' }: HistoryOperation): Required<HistoryName>[] {
  return names.map((each) =>
    typeof each === 'string' ? { name: each, mode } : { name: each.name, mode: each.mode ?? mode },
  );
}

/** A key that all operations on one held lock share. */
export function holdOf({ client, hold, names }: HistoryOperation): string {
  if (hold !== undefined) return `hold ${hold}`;
  const plain = names.map((each) => (typeof each === 'string' ? each : each.name));
  return JSON.stringify([client, ...plain.sort()]);
}

export function isGranted({ op, result }: HistoryOperation): boolean {
  return (op === 'acquire' || op === 'try') && result === 'ok';
}

/** The time of the return. `Infinity` if the result is unknown. */
export function returnOf(operation: HistoryOperation): number {
  return operation.result === 'unknown' ? Infinity : (operation.return ?? Infinity);
}

/** Whether the operation shares any of its names. */
export function isShared({ op, names, mode }: HistoryOperation): boolean {
  if (op === 'downgrade') return true;
  return names.some((each) => (typeof each === 'string' ? mode : (each.mode ?? mode)) === 'shared');
}
