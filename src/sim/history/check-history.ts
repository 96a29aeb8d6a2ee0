/** Checks whether a history of lock operations is linearizable. */

import { booleanOf, knownOptions, numberOf } from '../input/argument-checks.ts';
import { fittingModel, type HistoryModel, rulesOf } from './lock-rules.ts';
import { Minimizer } from './minimize.ts';
import { partitionsOf } from './moves.ts';
import { requireOperations } from './ndjson.ts';
import type { HistoryOperation } from './operation.ts';
import { Search } from './search.ts';
import { sweep } from './sweep.ts';
import { explain, type HistoryVerdict } from './verdict.ts';

/** Options for {@link checkHistory}. */
export interface CheckHistoryOptions extends Partial<HistoryModel> {
  /**
   * Maximum number of states to search, where a state is one possible outcome of a set of
   * concurrent operations. If the check reaches this limit, it gives up with the verdict `unknown`.
   * It also gives up before it would run out of memory.
   *
   * @default 2_000_000
   */
  readonly budget?: number | undefined;
  /**
   * Whether to run the full search even when a faster method is available. The verdict is the same
   * either way, unless the search exhausts its `budget`.
   *
   * @default false
   */
  readonly searchesAll?: boolean | undefined;
}

/**
 * Checks whether `history` is linearizable, meaning that its operations could have taken effect one
 * at a time, each between its call and its return. The operations can be listed in any order.
 *
 * @param options if you omit `model`, it is inferred from the operations in the history
 * @throws {HistoryError} if an operation is malformed, or is not supported by the model
 * @throws `TypeError` for invalid options
 * @example
 * ```ts
 * import { checkHistory } from 'lockmesh/sim';
 *
 * const { verdict } = checkHistory([
 *   { client: 'a', op: 'acquire', names: ['x'], call: 1, return: 2, result: 'ok' },
 *   { client: 'b', op: 'acquire', names: ['x'], call: 3, return: 4, result: 'ok' },
 * ]); // a has not released x
 * console.log(verdict); // => 'illegal'
 * ```
 */
export function checkHistory(
  history: readonly HistoryOperation[],
  options: CheckHistoryOptions = {},
): HistoryVerdict {
  const operation = 'check history';
  knownOptions(operation, options, ['budget', 'model', 'searchesAll', 'strict']);
  requireOperations(history);
  const { strict = false, budget: left = 2_000_000, searchesAll = false } = options;
  booleanOf(operation, strict, 'strict');
  booleanOf(operation, searchesAll, 'searchesAll');
  numberOf(operation, left, { what: 'budget', least: 0, most: Infinity });
  const rules = rulesOf(options.model ?? fittingModel(history), strict);
  const budget = { left };
  const summary = { model: rules.name, operations: history.length };
  let reason: string | undefined;
  for (const part of partitionsOf(history, rules)) {
    let moves = searchesAll ? part : sweep(part, rules);
    if (moves.length === 0) continue;
    // Only a search may declare a history illegal. If the conflicting moves from the sweep turn out
    // to have a legal order, search the whole partition.
    let result = new Search(rules, budget).run(moves);
    if (result.found === 'order' && moves !== part) {
      moves = part;
      result = new Search(rules, budget).run(moves);
    }
    if (result.found === 'none') {
      return explain(history, new Minimizer(moves, result, rules).run(), rules.name);
    }
    if (result.found !== 'order') {
      const fix = result.found === 'budget' ? 'the "budget" option' : "Node's --max-old-space-size";
      reason ??=
        `the search reached its limit at operation ${result.move.index + 1}, because the ` +
        'history has too many overlapping or unfinished operations. To search further, ' +
        `increase ${fix}.`;
    }
  }
  if (reason !== undefined) return { verdict: 'unknown', ...summary, reason };
  return { verdict: 'ok', ...summary };
}
