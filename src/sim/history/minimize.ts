/**
 * Shrinks an illegal history to the few holds (held locks) that demonstrate the problem. Removing a
 * hold never makes a legal history illegal, unless that hold is the reason for a denied request.
 */

import type { LockRules } from './lock-rules.ts';
import type { Move } from './moves.ts';
import { Search, type Stuck } from './search.ts';

export class Minimizer {
  /** The smallest illegal set of moves found so far. */
  moves: readonly Move[];
  stuck: Stuck;
  readonly #rules: LockRules;
  readonly #budget = { left: 200_000 };

  constructor(moves: readonly Move[], stuck: Stuck, rules: LockRules) {
    this.moves = moves;
    this.stuck = stuck;
    this.#rules = rules;
  }

  run(): this {
    this.#dropLaterCalls();
    const refusals = this.moves.filter(isRefusal);
    if (refusals.length === 0 || this.#tryDrop(isRefusal)) this.#dropHolds();
    else this.#isolateRefusal(refusals);
    return this;
  }

  /** Drops unrelated holds first. Then drops halves, quarters, and so on, down to single holds. */
  #dropHolds(): void {
    const { move, held, blocker } = this.stuck;
    const related = holdsOf([move, ...held, ...blocker.grants]);
    this.#tryDrop(({ hold }) => !related.has(hold));
    const holds = [...holdsOf(this.moves)];
    for (let size = Math.ceil(holds.length / 2); holds.length > 1; size = Math.max(1, size >> 1)) {
      const countBefore = holds.length;
      for (let from = 0; from < holds.length;) {
        const chunk = new Set(holds.slice(from, from + size));
        if (this.#tryDrop(({ hold }) => chunk.has(hold))) {
          this.#dropLaterCalls();
          holds.splice(from, size);
        } else from += size;
      }
      if (size === 1 && holds.length === countBefore) return;
    }
  }

  /** Keeps the illegal denial, and every hold that could have caused it. */
  #isolateRefusal(refusals: readonly Move[]): void {
    for (const refusal of refusals) this.#tryDrop((move) => move === refusal);
    const refusal = this.moves.find(isRefusal);
    if (refusal === undefined) return;
    const ends = this.moves.filter(({ kind, until }) => kind === 'end' && until < refusal.call);
    const ended = holdsOf(ends);
    this.#tryDrop(({ hold }) => ended.has(hold));
  }

  #dropLaterCalls(): void {
    this.moves = this.moves.filter(({ call }) => call <= this.stuck.move.until);
  }

  /** Drops the matching moves if a search within the budget shows that the rest is illegal. */
  #tryDrop(isDropped: (move: Move) => boolean): boolean {
    if (this.#budget.left < 0) return false;
    const rest = this.moves.filter((move) => !isDropped(move));
    // Charge the budget for each move, because a search takes time even if it creates no
    // configurations.
    this.#budget.left -= rest.length;
    if (this.#budget.left < 0) return false;
    const result = new Search(this.#rules, this.#budget).run(rest);
    if (result.found !== 'none') return false;
    this.moves = rest;
    this.stuck = result;
    return true;
  }
}

function isRefusal({ kind }: Move): boolean {
  return kind === 'refuse';
}

function holdsOf(moves: readonly Move[]): ReadonlySet<number> {
  return new Set(moves.map(({ hold }) => hold));
}
