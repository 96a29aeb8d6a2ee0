/** The result of checking a history. */

import type { HistoryModelName } from './lock-rules.ts';

/** A lock that was held at the time of the illegal operation. */
export interface HistoryHolder {
  readonly client: string;
  readonly names: readonly string[];
  /** The index in the history of the operation that acquired the lock. */
  readonly operation: number;
}

/** The history is linearizable: its operations could have happened one at a time. */
export interface HistoryOk {
  readonly verdict: 'ok';
  readonly model: HistoryModelName;
  /** How many operations there were. */
  readonly operations: number;
}

/** The history is not linearizable: the model allows no order of its operations. */
export interface HistoryIllegal {
  readonly verdict: 'illegal';
  readonly model: HistoryModelName;
  readonly operations: number;
  /** The index in the history of the operation that fits no legal order. */
  readonly unplaced: number;
  /** Why that operation is illegal. */
  readonly reason: string;
  /** The locks that were held at that time. */
  readonly holders: readonly HistoryHolder[];
  /** The indices of a subset of operations that is already illegal, in the order of their calls. */
  readonly because: readonly number[];
  /** A readable explanation, on several lines. */
  readonly message: string;
}

/** The check could not decide whether the history is linearizable. */
export interface HistoryUnknown {
  readonly verdict: 'unknown';
  readonly model: HistoryModelName;
  readonly operations: number;
  /** Why it could not be decided. */
  readonly reason: string;
}

/** What comes of judging a history. */
export type HistoryVerdict = HistoryOk | HistoryIllegal | HistoryUnknown;
