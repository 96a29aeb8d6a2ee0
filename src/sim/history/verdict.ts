/** Defines the result of a history check, and builds the explanation for an illegal history. */

import { printable } from '../../peer/api/printable.ts';
import type { HistoryModelName } from './lock-rules.ts';
import type { Minimizer } from './minimize.ts';
import type { Move } from './moves.ts';
import { type HistoryOperation, namesOf } from './operation.ts';
import type { Stuck } from './search.ts';

/** A lock that was held at the time of the illegal operation. */
export interface HistoryHolder {
  readonly client: string;
  readonly names: readonly string[];
  /** The operation that acquired the lock, as an index into the history. */
  readonly operation: number;
}

/** The verdict for a linearizable history: its operations can be put in a valid order. */
export interface HistoryOk {
  readonly verdict: 'ok';
  readonly model: HistoryModelName;
  /** Number of operations in the history. */
  readonly operations: number;
}

/**
 * The verdict for a history that is not linearizable: its operations cannot be put in any valid
 * order.
 */
export interface HistoryIllegal {
  readonly verdict: 'illegal';
  readonly model: HistoryModelName;
  readonly operations: number;
  /** The operation that does not fit into any valid order, as an index into the history. */
  readonly unplaced: number;
  /** The reason why the operation at index `unplaced` is illegal. */
  readonly reason: string;
  /** The locks that were held at the time of the illegal operation. */
  readonly holders: readonly HistoryHolder[];
  /**
   * The indices of the operations that demonstrate the problem, sorted by call time. A history that
   * contained only these operations would still be illegal.
   */
  readonly because: readonly number[];
  /** A human-readable, multi-line explanation. */
  readonly message: string;
}

/** The verdict when the check could not determine whether the history is linearizable. */
export interface HistoryUnknown {
  readonly verdict: 'unknown';
  readonly model: HistoryModelName;
  readonly operations: number;
  /** The reason why the check was inconclusive. */
  readonly reason: string;
}

/** The result of `checkHistory`. */
export type HistoryVerdict = HistoryOk | HistoryIllegal | HistoryUnknown;

/** Maximum number of operations that a message lists. */
const shownMax = 20;

/** Turns the smallest illegal set of moves into a verdict. */
export function explain(
  history: readonly HistoryOperation[],
  { moves, stuck }: Minimizer,
  model: HistoryModelName,
): HistoryIllegal {
  const { move, held } = stuck;
  const because = moves.toSorted((one, other) => one.call - other.call).map(({ index }) => index);
  const reason = printable(reasonFor(history, stuck));
  const shown = because.slice(0, shownMax);
  const message = [
    `The history violates the ${model} model: operation ${move.index + 1} is invalid in every ` +
      'possible ordering',
    `  ${describeOperation(history, move.index)}`,
    `  Reason: ${reason}`,
    `Operations that show the problem (${because.length}):`,
    ...shown.map((index) => `  ${describeOperation(history, index)}`),
    ...(because.length > shown.length ? [`  and ${because.length - shown.length} more`] : []),
  ]
    .map(printable)
    .join('\n');
  const holders = held.map((grant) => holderOf(history, grant));
  const details = { message, unplaced: move.index, reason, because, holders };
  return { verdict: 'illegal', model, operations: history.length, ...details };
}

function reasonFor(history: readonly HistoryOperation[], { move, blocker }: Stuck): string {
  // Use the past tense, because the grant with the higher token may have been released since.
  const verb = blocker.reason === 'token' ? 'had already acquired' : undefined;
  const who = blocker.grants.map((grant) => describeHolder(history, grant, verb)).join(' and ');
  switch (blocker.reason) {
    case 'taken':
      return `the lock was granted, but ${who}`;
    case 'held already':
      return `the operation reuses a hold id that is still in use: ${who}`;
    case 'token':
      return `the fencing token did not increase: ${who}`;
    case 'still held':
      return `the operation reports that the lock is no longer held, but ${who}`;
    case 'free':
      return who === ''
        ? 'the request was denied although no client holds the lock'
        : `the request was denied although it does not conflict with any holder: ${who}`;
    case 'not held':
      return move.kind === 'end'
        ? 'the operation gives up a lock that was never granted, or was already released or lost'
        : 'the lock was never granted, or was already released or lost';
  }
}

function describeHolder(
  history: readonly HistoryOperation[],
  grant: Move,
  verb = grant.isShared ? 'shares' : 'holds',
): string {
  const { client, names } = holderOf(history, grant);
  const token = history[grant.index]?.token;
  const what = names.map((name) => JSON.stringify(name)).join(', ');
  const tokenText = token === undefined ? '' : ` with token ${token}`;
  return `${client} ${verb} ${what}${tokenText} (operation ${grant.index + 1})`;
}

function holderOf(history: readonly HistoryOperation[], { index }: Move): HistoryHolder {
  const operation = history[index];
  const names = operation === undefined ? [] : namesOf(operation).map(({ name }) => name);
  return { client: operation?.client ?? '', names, operation: index };
}

/** Describes an operation in one line, such as `4: b acquire "x" (12 to 17): ok, token 9`. */
function describeOperation(history: readonly HistoryOperation[], index: number): string {
  const operation = history[index];
  if (operation === undefined) return `${index + 1}`;
  const { client, op, call, result, token, hold, permits } = operation;
  const what = namesOf(operation).map(({ name, mode }) => {
    return mode === 'shared' ? `${JSON.stringify(name)} (shared)` : JSON.stringify(name);
  });
  const many = permits === undefined ? '' : ` × ${permits}`;
  const which = hold === undefined ? '' : ` as ${hold}`;
  const when = `${call} to ${operation.return ?? 'no return'}`;
  const outcome = token === undefined ? result : `${result}, token ${token}`;
  return `${index + 1}: ${client} ${op} ${what.join(', ')}${many}${which} (${when}): ${outcome}`;
}
