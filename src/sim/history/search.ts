/**
 * Searches for a legal order of a history, exactly, by just-in-time linearization. See Wing and
 * Gong, "Testing and verifying concurrent objects" (1993), and Lowe, "Testing for linearizability"
 * (2017).
 *
 * The search reads the history in the order of time, and keeps every possible configuration. When a
 * move returns, the search continues each configuration in all ways that end with this move. If no
 * configuration is left, the move cannot be placed.
 *
 * Two rules save work and lose no order. A move waits if it can just as well happen later. A read
 * (a refusal or a look) happens as soon as it is legal.
 */

import type { LockRules } from './lock-rules.ts';
import { insert, isNeededBefore, LockTable, type Obstacle } from './lock-table.ts';
import { isCertain, type Move } from './moves.ts';

/** A move that cannot be placed, with the state of one order that leads to it. */
export interface Stuck {
  readonly found: 'none';
  readonly move: Move;
  readonly held: readonly Move[];
  readonly obstacle: Obstacle;
}

export type SearchResult =
  | { readonly found: 'order' }
  | { readonly found: 'budget'; readonly move: Move }
  | Stuck;

/** How many more configurations may be made. Several searches can share one budget. */
export interface Budget {
  left: number;
}

/** One way in which the history may have gone so far. */
interface Configuration {
  /** The open moves that have happened. */
  readonly done: readonly Move[];
  readonly held: readonly Move[];
}

/** One search. It can run once. */
export class Search {
  readonly #rules: LockRules;
  readonly #budget: Budget;
  readonly #table: LockTable;
  /** A move is open from its call until it is part of every order. */
  readonly #openWrites = new Set<Move>();
  readonly #openReads = new Set<Move>();
  #configurations: readonly Configuration[] = [{ done: [], held: [] }];

  constructor(rules: LockRules, budget: Budget) {
    this.#rules = rules;
    this.#budget = budget;
    this.#table = new LockTable(rules);
  }

  run(moves: readonly Move[]): SearchResult {
    const calls = moves.toSorted((one, other) => one.call - other.call);
    const returns = moves.filter(isCertain).sort((one, other) => one.until - other.until);
    let called = 0;
    for (const move of returns) {
      for (let next = calls[called]; next !== undefined; next = calls[++called]) {
        // A call at the moment of a return is concurrent with it.
        if (next.call > move.until) break;
        (isRead(next) ? this.#openReads : this.#openWrites).add(next);
      }
      const placed = this.#place(move);
      if (placed === null) return { found: 'budget', move };
      if (placed.length === 0) return this.#stuckAt(move);
      this.#configurations = placed;
      this.#settle(move);
      // A move without a return is settled once it has happened in every configuration.
      for (const each of placed[0]?.done ?? []) {
        if (!isCertain(each) && placed.every(({ done }) => done.includes(each))) this.#settle(each);
      }
    }
    return { found: 'order' };
  }

  /** Returns the configurations in which `move` has happened, or `null` if the budget is spent. */
  #place(move: Move): readonly Configuration[] | null {
    const ways = this.#waysTo(move);
    const [only, another] = this.#configurations;
    if (only === undefined || another !== undefined || ways.length > 0)
      return this.#branch(move, ways);
    // Usually there is no choice. This case costs no budget.
    const after = this.#make(move, this.#read(only));
    return after === null ? [] : [after];
  }

  /** Tries every order of every subset of `ways` before `move`. */
  #branch(move: Move, ways: readonly Move[]): readonly Configuration[] | null {
    const placed: Configuration[] = [];
    const placedKeys = new Set<string>();
    const seenKeys = new Set<string>();
    const stack = this.#configurations.map((each) => this.#read(each)).reverse();
    for (let at = stack.pop(); at !== undefined; at = stack.pop()) {
      const last = this.#make(move, at);
      if (last !== null && addNew(placedKeys, last)) {
        if (!this.#spend()) return null;
        placed.push(last);
      }
      if (last === at) continue;
      for (const way of ways) {
        const after = this.#make(way, at);
        if (after === null || after === at) continue;
        const reached = this.#read(after);
        if (!addNew(seenKeys, reached)) continue;
        if (!this.#spend()) return null;
        stack.push(reached);
      }
    }
    return placed;
  }

  /** The open writes that may have to precede `move`, directly or through other open moves. */
  #waysTo(move: Move): readonly Move[] {
    const rest = new Set(this.#openWrites);
    for (const read of this.#openReads) rest.add(read);
    rest.delete(move);
    const ways: Move[] = [];
    const reached = [move];
    for (let from = reached.pop(); from !== undefined; from = reached.pop()) {
      for (const each of rest) {
        if (!isNeededBefore(each, from, this.#rules)) continue;
        rest.delete(each);
        reached.push(each);
        if (!isRead(each)) ways.push(each);
      }
    }
    return ways;
  }

  /** Makes a move. Returns `from` if the move has happened already, and `null` if it is illegal. */
  #make(move: Move, from: Configuration): Configuration | null {
    if (from.done.includes(move)) return from;
    const held = this.#table.after(move, from.held, from.done);
    return held === null ? null : { done: insert(from.done, move), held };
  }

  /** Makes all legal reads. */
  #read(from: Configuration): Configuration {
    let at = from;
    for (const move of this.#openReads) at = this.#make(move, at) ?? at;
    return at;
  }

  #spend(): boolean {
    this.#budget.left -= 1;
    return this.#budget.left >= 0;
  }

  /** Closes a move that is part of every order. */
  #settle(move: Move): void {
    (isRead(move) ? this.#openReads : this.#openWrites).delete(move);
    this.#table.settle(move);
    this.#configurations = this.#configurations.map(({ done, held }) => {
      return { done: done.filter((each) => each !== move), held };
    });
  }

  /** Describes the configuration that came furthest, because it explains the most. */
  #stuckAt(move: Move): Stuck {
    const { done, held } = this.#configurations.reduce((best, each) => {
      return each.done.length > best.done.length ? each : best;
    });
    return { found: 'none', move, held, obstacle: this.#table.obstacle(move, held, done) };
  }
}

/** Adds the key of a configuration. Returns whether the key is new. */
function addNew(keys: Set<string>, { done, held }: Configuration): boolean {
  let key = '';
  for (const { index } of done) key += `${index} `;
  key += '|';
  for (const { index, isShared } of held) key += isShared ? `${index}s ` : `${index} `;
  const { size } = keys;
  return keys.add(key).size > size;
}

function isRead({ kind }: Move): boolean {
  return kind === 'refuse' || kind === 'held' || kind === 'gone';
}
