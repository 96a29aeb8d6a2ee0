/** The models that a history can be checked against, and the rules of each. */

import { HistoryError } from './history-error.ts';
import { type HistoryOperation, isGranted, isShared } from './operation.ts';

/** The models by name; a semaphore by how many permits it has, as `semaphore:3`. */
export type HistoryModelName =
  | 'exclusive'
  | 'fenced'
  | 'shared'
  | 'shared-fenced'
  | `semaphore:${number}`
  | 'tokens';

/** The model that a history is checked against. */
export interface HistoryModel {
  /**
   * - `exclusive`: a name has one holder.
   * - `fenced`: and each grant has a greater token than all before it.
   * - `shared`: a name has one exclusive holder, or any number of shared ones.
   * - `shared-fenced`: and of two grants that exclude each other, the later has a greater token.
   * - `semaphore:N`: its holders have N permits, together.
   * - `tokens`: only the tokens count, as where leases cannot be relied on.
   */
  readonly model: HistoryModelName;
  /**
   * Whether `busy` and `timeout` are legal only if a conflicting lock was held during the call.
   * Under faults, a mesh may also refuse because of a crashed holder's lease or an aborted claim.
   *
   * @default false
   */
  readonly strict?: boolean | undefined;
}

export interface LockRules {
  readonly name: HistoryModelName;
  /** The total weight that the holders of one name may have. */
  readonly capacity: number;
  readonly shares: boolean;
  readonly isFenced: boolean;
  /** Whether holders exclude each other. If not, only tokens count. */
  readonly excludes: boolean;
  readonly isStrict: boolean;
}

/** The capacity of a name that can be shared. An exclusive holder takes all of it. */
const sharersMax = 2 ** 40;

/** @throws {HistoryError} for an unknown model */
export function rulesOf(name: HistoryModelName, isStrict: boolean): LockRules {
  const isFenced = name === 'fenced' || name === 'shared-fenced' || name === 'tokens';
  const shares = name === 'shared' || name === 'shared-fenced' || name === 'tokens';
  const permits = /^semaphore:([1-9]\d{0,8})$/.exec(name)?.[1];
  if (name !== 'exclusive' && !isFenced && !shares && permits === undefined) {
    throw new HistoryError(
      'Cannot judge history: model must be exclusive, fenced, shared, shared-fenced, tokens or ' +
        `semaphore:N, received ${JSON.stringify(name)}`,
    );
  }
  const capacity = shares ? sharersMax : Number(permits ?? 1);
  return { name, capacity, shares, isFenced, excludes: name !== 'tokens', isStrict };
}

/** The default model: fenced if every grant has a token, and shared if any lock is shared. */
export function fittingModel(history: readonly HistoryOperation[]): HistoryModelName {
  const granted = history.filter(isGranted);
  const isFenced = granted.length > 0 && granted.every(({ token }) => token !== undefined);
  if (history.some(isShared)) return isFenced ? 'shared-fenced' : 'shared';
  return isFenced ? 'fenced' : 'exclusive';
}
