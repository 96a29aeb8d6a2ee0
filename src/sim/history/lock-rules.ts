/** The models that a history can be checked against, and the rules of each. */

import { HistoryError } from './history-error.ts';
import { type HistoryOperation, isGranted, isShared } from './operation.ts';

/** The name of a model. For a semaphore, it includes the number of permits, as in `semaphore:3`. */
export type HistoryModelName =
  'exclusive' | 'fenced' | 'shared' | 'shared-fenced' | `semaphore:${number}` | 'tokens';

/** The model that a history is checked against. */
export interface HistoryModel {
  /**
   * The rules that the history must satisfy.
   *
   * - `exclusive`: each lock name has at most one holder at a time.
   * - `fenced`: the same as `exclusive`, but each grant must also have a higher fencing token than
   *   all earlier grants for that name.
   * - `shared`: each lock name has either one exclusive holder or any number of shared holders.
   * - `shared-fenced`: the same as `shared`, but if two grants conflict, the later one must also
   *   have a higher token.
   * - `semaphore:N`: the holders of a semaphore have at most N permits in total.
   * - `tokens`: only the fencing tokens are checked, so holders may overlap. Use this model if two
   *   clients might both believe that their leases are valid.
   */
  readonly model: HistoryModelName;
  /**
   * Whether to treat a `busy` or `timeout` result as illegal if no conflicting lock was held during
   * the call. Leave this off for runs with faults, because faults can cause a mesh to deny a
   * request even though no client holds the lock. For example, the lock may still be reserved for
   * an aborted request, or for a crashed holder whose lease has not expired yet.
   *
   * @default false
   */
  readonly strict?: boolean | undefined;
}

export interface LockRules {
  readonly name: HistoryModelName;
  /** Maximum total weight of the holders of one name. */
  readonly capacity: number;
  readonly shares: boolean;
  readonly isFenced: boolean;
  /** Whether holders exclude each other. If not, only their tokens are checked. */
  readonly excludes: boolean;
  readonly isStrict: boolean;
}

/** Capacity of a name that supports shared locks. An exclusive holder takes all of it. */
const sharersMax = 2 ** 40;

/** @throws {HistoryError} for an unknown model */
export function rulesOf(name: HistoryModelName, isStrict: boolean): LockRules {
  const isFenced = name === 'fenced' || name === 'shared-fenced' || name === 'tokens';
  const shares = name === 'shared' || name === 'shared-fenced' || name === 'tokens';
  const permits = /^semaphore:([1-9]\d{0,8})$/.exec(name)?.[1];
  if (name !== 'exclusive' && !isFenced && !shares && permits === undefined) {
    throw new HistoryError(
      `Cannot check history: invalid model ${JSON.stringify(name)}. Valid models: exclusive, ` +
        'fenced, shared, shared-fenced, tokens, semaphore:N',
    );
  }
  const capacity = shares ? sharersMax : Number(permits ?? 1);
  return { name, capacity, shares, isFenced, excludes: name !== 'tokens', isStrict };
}

/** Picks the default model: fenced if all grants have tokens, and shared if any lock is shared. */
export function fittingModel(history: readonly HistoryOperation[]): HistoryModelName {
  const granted = history.filter(isGranted);
  const isFenced = granted.length > 0 && granted.every(({ token }) => token !== undefined);
  if (history.some(isShared)) return isFenced ? 'shared-fenced' : 'shared';
  return isFenced ? 'fenced' : 'exclusive';
}
