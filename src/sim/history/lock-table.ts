/**
 * Implements the sequential lock table that a history is checked against. It decides whether a move
 * (an operation's effect, see moves.ts) is legal in a given state.
 */

import type { LockRules } from './lock-rules.ts';
import type { Move, Want } from './moves.ts';

/** The reason why a move is illegal, and the grants that are responsible. */
export interface Blocker {
  readonly reason: 'taken' | 'token' | 'held already' | 'not held' | 'still held' | 'free';
  readonly grants: readonly Move[];
}

/** An item with a number to compare it by. */
export interface Ranked<Item> {
  readonly item: Item;
  readonly rank: number;
}

/** Tracks the highest-ranked grant and the highest-ranked exclusive grant of each name. */
export class Highest<Item> {
  readonly #any: Ranked<Item>[] = [];
  readonly #exclusive: Ranked<Item>[] = [];

  add({ name, isExclusive }: Want, ranked: Ranked<Item>): void {
    if (ranked.rank > (this.#any[name]?.rank ?? -Infinity)) this.#any[name] = ranked;
    if (!isExclusive) return;
    if (ranked.rank > (this.#exclusive[name]?.rank ?? -Infinity)) this.#exclusive[name] = ranked;
  }

  /** Returns the highest-ranked grant that conflicts with a request for this name and mode. */
  rivalOf({ name, isExclusive }: Want): Ranked<Item> | undefined {
    return isExclusive ? this.#any[name] : this.#exclusive[name];
  }
}

export class LockTable {
  readonly #rules: LockRules;
  readonly #tokens = new Highest<Move>();

  constructor(rules: LockRules) {
    this.#rules = rules;
  }

  /** Records the token of a settled move: one that has happened in every possible order. */
  settle(move: Move): void {
    if (move.token === null) return;
    for (const want of move.wants) this.#tokens.add(want, { item: move, rank: move.token });
  }

  /**
   * Returns the grants that are held after `move`, or `null` if the move is illegal in this state.
   *
   * @param done the moves that have happened but are not settled yet
   */
  after(move: Move, held: readonly Move[], done: readonly Move[]): readonly Move[] | null {
    const at = held.findIndex(({ hold }) => hold === move.hold);
    switch (move.kind) {
      case 'grant':
        if (at >= 0 || this.#isTaken(move, held)) return null;
        if (this.#blockingGrants(move, done).length > 0) return null;
        return this.#rules.excludes ? insert(held, move) : held;
      case 'end':
        return at < 0 ? null : held.toSpliced(at, 1);
      case 'share':
        return at < 0 ? null : held.map((each, index) => (index === at ? downgrade(each) : each));
      case 'held':
        return at < 0 ? null : held;
      case 'gone':
        return at < 0 ? held : null;
      case 'refuse':
        return this.#isTaken(move, held) ? held : null;
    }
  }

  /** Explains why `after` returned `null`. */
  blocker(move: Move, held: readonly Move[], done: readonly Move[]): Blocker {
    const own = held.filter(({ hold }) => hold === move.hold);
    if (move.kind === 'gone') return { reason: 'still held', grants: own };
    if (move.kind === 'refuse') {
      const isWanted = ({ name }: Want): boolean => move.wants.some((want) => want.name === name);
      return { reason: 'free', grants: held.filter(({ wants }) => wants.some(isWanted)) };
    }
    if (move.kind !== 'grant') return { reason: 'not held', grants: [] };
    if (own.length > 0) return { reason: 'held already', grants: own };
    return this.#isTaken(move, held)
      ? { reason: 'taken', grants: held.filter((each) => conflict(each, move)) }
      : { reason: 'token', grants: this.#blockingGrants(move, done) };
  }

  /** Whether the move would exceed the capacity of any of its names. */
  #isTaken(move: Move, held: readonly Move[]): boolean {
    for (const want of move.wants) {
      let { weight } = want;
      for (const { wants } of held) {
        for (const each of wants) if (each.name === want.name) weight += each.weight;
      }
      if (weight > this.#rules.capacity) return true;
    }
    return false;
  }

  /** Returns the earlier conflicting grants whose tokens are not smaller than that of `grant`. */
  #blockingGrants(grant: Move, done: readonly Move[]): readonly Move[] {
    const { token } = grant;
    if (token === null) return [];
    const found = done.filter(
      (each) => (each.token ?? -Infinity) >= token && conflict(each, grant),
    );
    for (const want of grant.wants) {
      const rival = this.#tokens.rivalOf(want);
      if (rival !== undefined && rival.rank >= token) found.push(rival.item);
    }
    return found;
  }
}

/**
 * Whether `move` may have to happen before `later`. If not, the search can postpone `move` without
 * changing the outcome.
 */
export function isNeededBefore(move: Move, later: Move, rules: LockRules): boolean {
  if (move.hold === later.hold) return true;
  const matters =
    (makesRoom(move) && later.kind === 'grant') ||
    (move.kind === 'grant' && later.kind === 'refuse') ||
    (move.kind === 'refuse' && makesRoom(later)) ||
    (move.kind === 'grant' && later.kind === 'grant' && rules.isFenced);
  return matters && conflict(move, later);
}

/** Inserts a move, sorted by its index in the history, so that equal sets are equal lists. */
export function insert(moves: readonly Move[], move: Move): readonly Move[] {
  if (moves.length === 0) return [move];
  const at = moves.findIndex(({ index }) => index > move.index);
  return at < 0 ? [...moves, move] : moves.toSpliced(at, 0, move);
}

function makesRoom({ kind }: Move): boolean {
  return kind === 'end' || kind === 'share';
}

/** Whether two moves share a name that at least one of them needs exclusively. */
function conflict(one: Move, other: Move): boolean {
  for (const want of one.wants) {
    for (const { name, isExclusive } of other.wants) {
      if (name === want.name && (isExclusive || want.isExclusive)) return true;
    }
  }
  return false;
}

function downgrade(grant: Move): Move {
  if (grant.wants.every(({ isExclusive }) => !isExclusive)) return grant;
  const wants = grant.wants.map(({ name }) => ({ name, weight: 1, isExclusive: false }));
  return { ...grant, wants, isShared: true };
}
