/**
 * Rounds in the order in which their peer serves them. Any of them may leave, from anywhere, and
 * costs no more for those who stay: one array of 50,000 would move them all to close a gap.
 */

import { assert } from '../model/assert.ts';
import type { Round } from './round.ts';

/** How many rounds share an array: to move as many takes less time than to find one. */
const pageMax = 1_024;

export class RoundList {
  /** None of them is empty. */
  readonly #pages: Round[][] = [];
  #size = 0;

  get size(): number {
    return this.#size;
  }

  get first(): Round | undefined {
    return this.#pages[0]?.[0];
  }

  get last(): Round | undefined {
    return this.#pages.at(-1)?.at(-1);
  }

  /** Adds a round behind all others. */
  push(round: Round): void {
    this.#size += 1;
    const page = this.#pages.at(-1);
    if (page === undefined || page.length === pageMax) this.#pages.push([round]);
    else page.push(round);
  }

  /** Takes out a round that is there. */
  remove(round: Round): void {
    const at = this.#pageOf(round.order);
    const page = this.#pages[at] ?? [];
    const place = placeOf(page, round.order);
    assert(page[place] === round, 'what is taken out is there');
    this.#size -= 1;
    if (place === 0) page.shift();
    else page.splice(place, 1);
    if (page.length === 0) this.#pages.splice(at, 1);
  }

  /** How many stand before a round. */
  indexOf({ order }: Round): number {
    const at = this.#pageOf(order);
    let index = placeOf(this.#pages[at] ?? [], order);
    for (const page of this.#pages.slice(0, at)) index += page.length;
    return index;
  }

  /** In order. Nothing may be taken out meanwhile. */
  *[Symbol.iterator](): IterableIterator<Round> {
    for (const page of this.#pages) yield* page;
  }

  /** Those behind a round, in order. Nothing may be taken out meanwhile. */
  *after({ order }: Pick<Round, 'order'>): IterableIterator<Round> {
    const first = this.#pageOf(order);
    for (let at = first; at < this.#pages.length; at += 1) {
      const page = this.#pages[at] ?? [];
      for (let place = at === first ? placeOf(page, order) : 0; place < page.length; place += 1) {
        const round = page[place];
        if (round !== undefined && round.order !== order) yield round;
      }
    }
  }

  /** The first page that ends with a round at this place in line, or behind it. */
  #pageOf(order: number): number {
    return firstWhere(this.#pages.length, (at) => (this.#pages[at]?.at(-1)?.order ?? 0) >= order);
  }
}

/** Nobody adds to it. */
export const noRoundList: RoundList = new RoundList();

/** Where the round at this place in line is, or would be. */
function placeOf(rounds: readonly Round[], order: number): number {
  return firstWhere(rounds.length, (at) => (rounds[at]?.order ?? 0) >= order);
}

/** The first of so many places from which on `is` holds; `count` if it holds nowhere. */
function firstWhere(count: number, is: (at: number) => boolean): number {
  let from = 0;
  for (let to = count; from < to; ) {
    const middle = (from + to) >> 1;
    if (is(middle)) to = middle;
    else from = middle + 1;
  }
  return from;
}
