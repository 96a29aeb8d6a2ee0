/**
 * Searches exhaustively for a legal order of a history, using just-in-time linearization. See Wing
 * and Gong, "Testing and verifying concurrent objects" (1993), and Lowe, "Testing for
 * linearizability" (2017).
 *
 * A move is one operation's effect on the lock table, such as a grant or a release (see moves.ts).
 * It happens at some instant between the operation's call and its return. A move is a read if it
 * leaves the table unchanged, as a denied request or a `look` does. All other moves are writes.
 *
 * The search processes the history in time order, and tracks every possible configuration (here, a
 * state of the lock table). A move becomes open when its operation is called, and may then have
 * happened in some configurations but not in others. Once it has happened in all of them, it is
 * settled, and is no longer open.
 *
 * When an operation returns, its move must have happened. The search therefore extends each
 * configuration with every legal sequence of open moves that ends in this move. If no configuration
 * remains, the history is illegal.
 *
 * Two rules reduce the work without missing any legal order. A move is postponed if it could
 * equally happen later. A read happens as soon as it is legal.
 */

import { getHeapStatistics } from 'node:v8';
import type { LockRules } from './lock-rules.ts';
import { type Blocker, insert, isNeededBefore, LockTable } from './lock-table.ts';
import { isCertain, type Move } from './moves.ts';

/** A move that fits no legal order, and the state of one configuration in which it failed. */
export interface Stuck {
  readonly found: 'none';
  readonly move: Move;
  readonly held: readonly Move[];
  readonly blocker: Blocker;
}

export type SearchResult =
  | { readonly found: 'order' }
  | { readonly found: 'budget' | 'memory'; readonly move: Move }
  | Stuck;

/** The number of configurations that may still be created. Several searches can share a budget. */
export interface Budget {
  left: number;
}

/** One possible state after the part of the history that has been processed so far. */
interface Configuration {
  /** The open moves that have already happened in this configuration. */
  readonly done: readonly Move[];
  readonly held: readonly Move[];
}

/** Approximate memory for a configuration and its key, and for each move in it. */
const configurationBytes = { base: 250, perMove: 20 };

/** The share of the free heap for one step. The previous step's configurations need as much. */
const heapShare = 1 / 3;

/** At `configurationBytes.base` each, a step's keys then still fit in a `Set`. */
const stepBytesMax = 4e9;

/** A search for a legal order. Each instance can run only once. */
export class Search {
  readonly #rules: LockRules;
  readonly #budget: Budget;
  readonly #table: LockTable;
  /** The writes that have been called, but are not settled yet. */
  readonly #openWrites = new Set<Move>();
  readonly #openReads = new Set<Move>();
  #configurations: readonly Configuration[] = [{ done: [], held: [] }];
  /** Determined at the first branch, because most searches have none. */
  #bytesMax: number | undefined;
  /** The memory that the current step may still use. */
  #bytesLeft = 0;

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
      if (placed === null) return { found: this.#bytesLeft < 0 ? 'memory' : 'budget', move };
      if (placed.length === 0) return this.#stuckAt(move);
      this.#configurations = placed;
      this.#settle(move);
      // A move with an unknown result has no return, so the outer loop never settles it. Settle it
      // here once it has happened in every configuration.
      for (const each of placed[0]?.done ?? []) {
        if (!isCertain(each) && placed.every(({ done }) => done.includes(each))) this.#settle(each);
      }
    }
    return { found: 'order' };
  }

  /** Returns the configurations in which `move` has happened, or `null` at a limit. */
  #place(move: Move): readonly Configuration[] | null {
    const predecessors = this.#predecessorsOf(move);
    const [only, another] = this.#configurations;
    if (only === undefined || another !== undefined || predecessors.length > 0)
      return this.#branch(move, predecessors);
    // Fast path for the usual case, in which there is only one possibility. It uses no budget.
    const after = this.#apply(move, this.#applyReads(only));
    return after === null ? [] : [after];
  }

  /** Tries every order of every subset of `predecessors` before `move`. */
  #branch(move: Move, predecessors: readonly Move[]): readonly Configuration[] | null {
    this.#bytesMax ??= Math.min(heapShare * freeHeapBytes(), stepBytesMax);
    this.#bytesLeft = this.#bytesMax;
    const placed: Configuration[] = [];
    const placedKeys = new Set<string>();
    const seenKeys = new Set<string>();
    const stack = this.#configurations.map((each) => this.#applyReads(each)).reverse();
    for (let at = stack.pop(); at !== undefined; at = stack.pop()) {
      const afterMove = this.#apply(move, at);
      if (afterMove !== null && addNew(placedKeys, afterMove)) {
        if (!this.#spend(afterMove)) return null;
        placed.push(afterMove);
      }
      if (afterMove === at) continue;
      for (const predecessor of predecessors) {
        const after = this.#apply(predecessor, at);
        if (after === null || after === at) continue;
        const reached = this.#applyReads(after);
        if (!addNew(seenKeys, reached)) continue;
        if (!this.#spend(reached)) return null;
        stack.push(reached);
      }
    }
    return placed;
  }

  /** Returns the open writes that may have to precede `move`, directly or transitively. */
  #predecessorsOf(move: Move): readonly Move[] {
    const rest = new Set(this.#openWrites);
    for (const read of this.#openReads) rest.add(read);
    rest.delete(move);
    const predecessors: Move[] = [];
    const reached = [move];
    for (let from = reached.pop(); from !== undefined; from = reached.pop()) {
      for (const each of rest) {
        if (!isNeededBefore(each, from, this.#rules)) continue;
        rest.delete(each);
        reached.push(each);
        if (!isRead(each)) predecessors.push(each);
      }
    }
    return predecessors;
  }

  /** Applies a move. Returns `from` if the move has already happened, or `null` if illegal. */
  #apply(move: Move, from: Configuration): Configuration | null {
    if (from.done.includes(move)) return from;
    const held = this.#table.after(move, from.held, from.done);
    return held === null ? null : { done: insert(from.done, move), held };
  }

  /** Applies all open reads that are legal. */
  #applyReads(from: Configuration): Configuration {
    let at = from;
    for (const move of this.#openReads) at = this.#apply(move, at) ?? at;
    return at;
  }

  #spend({ done, held }: Configuration): boolean {
    const { base, perMove } = configurationBytes;
    this.#budget.left -= 1;
    this.#bytesLeft -= base + perMove * (done.length + held.length);
    return this.#budget.left >= 0 && this.#bytesLeft >= 0;
  }

  /** Removes a move that has happened in every configuration from the open moves. */
  #settle(move: Move): void {
    (isRead(move) ? this.#openReads : this.#openWrites).delete(move);
    this.#table.settle(move);
    this.#configurations = this.#configurations.map(({ done, held }) => {
      return { done: done.filter((each) => each !== move), held };
    });
  }

  /** Reports the configuration that got furthest, because it best explains the failure. */
  #stuckAt(move: Move): Stuck {
    const { done, held } = this.#configurations.reduce((best, each) => {
      return each.done.length > best.done.length ? each : best;
    });
    return { found: 'none', move, held, blocker: this.#table.blocker(move, held, done) };
  }
}

/** Adds the key of a configuration. Returns whether the key is new. */
function addNew(keys: Set<string>, { done, held }: Configuration): boolean {
  // `join` builds a flat string. Concatenation would keep a node for each part.
  const heldKeys = held.map(({ index, isShared }) => (isShared ? `${index}s` : index));
  const key = [...done.map(({ index }) => index), '|', ...heldKeys].join(' ');
  const { size } = keys;
  return keys.add(key).size > size;
}

function freeHeapBytes(): number {
  const { heap_size_limit: limit, used_heap_size: used } = getHeapStatistics();
  return limit - used;
}

function isRead({ kind }: Move): boolean {
  return kind === 'refuse' || kind === 'held' || kind === 'gone';
}
