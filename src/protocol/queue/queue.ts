/**
 * The queue of one resource, as a doubly linked list. Ranked items stand first, in the order in
 * which they were ranked. The others follow by priority. A second list links the exclusive places,
 * so a shared item finds its conflicts without passing other shared items.
 *
 *     first ─▶ … ─▶ last ranked ─▶ … ─▶ last    all places
 *                └────────▶ …                   the exclusive places
 *
 * Only `add` searches. Every other change takes constant time.
 */

import { assert } from '../model/assert.ts';
import type { Resource } from '../model/message.ts';

/** Where an item stands on one of its resources. Only the queue changes the links. */
export class Place<Item> {
  readonly item: Item;
  readonly name: string;
  isExclusive: boolean;
  /** The place of the same item on its next resource. */
  readonly sibling: Place<Item> | null;
  /**
   * For a voter's ranked place: no round from the front to here has a greater ticket, if it may
   * still need an INQUIRE. So a new writer need not read all readers (rule 4.3).
   */
  ticketMax = 0;
  /** `queue` and the links stay after removal, so the caller can find the places behind. */
  queue: Queue<Item> | null = null;
  previous: Place<Item> | null = null;
  next: Place<Item> | null = null;
  previousExclusive: Place<Item> | null = null;
  nextExclusive: Place<Item> | null = null;

  constructor(item: Item, { name, mode }: Resource, sibling: Place<Item> | null) {
    this.item = item;
    this.name = name;
    this.isExclusive = mode === 'exclusive';
    this.sibling = sibling;
  }

  /**
   * Clears the links of a removed place. Otherwise a dead place in the garbage collector's old
   * generation would keep all later places alive (see table.ts).
   */
  leave(): void {
    this.previous = null;
    this.next = null;
    this.previousExclusive = null;
    this.nextExclusive = null;
  }
}

export class Queue<Item> {
  size = 0;
  first: Place<Item> | null = null;
  last: Place<Item> | null = null;
  firstExclusive: Place<Item> | null = null;
  readonly #isAhead: (one: Item, other: Item) => boolean;
  #lastExclusive: Place<Item> | null = null;
  #lastRanked: Place<Item> | null = null;
  #lastRankedExclusive: Place<Item> | null = null;
  /** The place added last, or its predecessor. The next place often belongs near it. */
  #near: Place<Item> | null = null;

  /** `isAhead` must put ranked items ahead of the others. Only `add` calls it. */
  constructor(isAhead: (one: Item, other: Item) => boolean) {
    this.#isAhead = isAhead;
  }

  *items(): IterableIterator<Item> {
    for (let place = this.first; place !== null; place = place.next) yield place.item;
  }

  /** The first place whose mode conflicts with `place`. It may be `place`, or stand behind it. */
  firstAgainst(place: Pick<Place<Item>, 'isExclusive'>): Place<Item> | null {
    return place.isExclusive ? this.first : this.firstExclusive;
  }

  /** The last ranked place whose mode conflicts with `place`. */
  lastRankedAgainst(place: Place<Item>): Place<Item> | null {
    return place.isExclusive ? this.#lastRanked : this.#lastRankedExclusive;
  }

  /** Like `firstAgainst`, among the unranked places. */
  firstUnrankedAgainst(place: Place<Item>): Place<Item> | null {
    const last = this.lastRankedAgainst(place);
    return last === null ? this.firstAgainst(place) : nextAgainst(last, place);
  }

  /** Inserts an unranked place by its priority. */
  add(place: Place<Item>): void {
    place.queue = this;
    const before = this.#placeBefore(place);
    this.#link(place, before, place.isExclusive ? this.#exclusiveBefore(place, before) : null);
    this.#near = place;
  }

  /** Like `add`, for a removed place that has lost its rank and so belongs near the front. */
  putBack(place: Place<Item>): void {
    this.#near = this.#lastRanked ?? this.first;
    this.add(place);
  }

  /** Moves a place of this queue, ranked or not, behind all other ranked places. */
  rank(place: Place<Item>): void {
    if (place.previous !== this.#lastRanked) {
      this.remove(place);
      this.#link(place, this.#lastRanked, this.#lastRankedExclusive);
    }
    this.#lastRanked = place;
    if (place.isExclusive) this.#lastRankedExclusive = place;
  }

  /** Moves a place of this queue to the very front, as a ranked place. */
  rankFirst(place: Place<Item>): void {
    this.remove(place);
    this.#link(place, null, null);
    this.#lastRanked ??= place;
    if (place.isExclusive) this.#lastRankedExclusive ??= place;
  }

  /** Makes a place shared. It keeps its position. */
  share(place: Place<Item>): void {
    if (!place.isExclusive) return;
    this.#unlinkExclusive(place);
    place.isExclusive = false;
    place.previousExclusive = null;
    place.nextExclusive = null;
  }

  remove(place: Place<Item>): void {
    this.size -= 1;
    const { next, previous } = place;
    if (this.#near === place) this.#near = previous;
    if (this.#lastRanked === place) this.#lastRanked = previous;
    if (previous === null) this.first = next;
    else previous.next = next;
    if (next === null) this.last = previous;
    else next.previous = previous;
    if (place.isExclusive) this.#unlinkExclusive(place);
  }

  #unlinkExclusive(place: Place<Item>): void {
    const { nextExclusive: after, previousExclusive: before } = place;
    if (this.#lastRankedExclusive === place) this.#lastRankedExclusive = before;
    if (before === null) this.firstExclusive = after;
    else before.nextExclusive = after;
    if (after === null) this.#lastExclusive = before;
    else after.previousExclusive = before;
  }

  /** Finds the predecessor of a new place. Searches from the end and from `#near` in turns. */
  #placeBefore({ item }: Place<Item>): Place<Item> | null {
    let last = this.last;
    let near = this.#near ?? last;
    while (near !== null && last !== null && !this.#isAhead(last.item, item)) {
      if (this.#isAhead(item, near.item)) {
        near = near.previous;
        continue;
      }
      if (near.next === null || this.#isAhead(item, near.next.item)) return near;
      near = near.next;
      last = last.previous;
    }
    return near === null ? null : last;
  }

  /** Finds the exclusive predecessor. Searches from the end and from `before` in turns. */
  #exclusiveBefore({ item }: Place<Item>, before: Place<Item> | null): Place<Item> | null {
    let near = before;
    let last = this.#lastExclusive;
    while (near !== null && !near.isExclusive) {
      if (last === null || this.#isAhead(last.item, item)) return last;
      near = near.previous;
      last = last.previousExclusive;
    }
    return near;
  }

  #link(place: Place<Item>, before: Place<Item> | null, beforeExclusive: Place<Item> | null): void {
    this.size += 1;
    const next = before === null ? this.first : before.next;
    place.previous = before;
    place.next = next;
    if (before === null) this.first = place;
    else before.next = place;
    if (next === null) this.last = place;
    else next.previous = place;
    if (!place.isExclusive) return;
    const after = beforeExclusive === null ? this.firstExclusive : beforeExclusive.nextExclusive;
    place.previousExclusive = beforeExclusive;
    place.nextExclusive = after;
    if (beforeExclusive === null) this.firstExclusive = place;
    else beforeExclusive.nextExclusive = place;
    if (after === null) this.#lastExclusive = place;
    else after.previousExclusive = place;
  }
}

/** The next place after `other` that conflicts with `place`. `other` must conflict with it too. */
export function nextAgainst<Item>(other: Place<Item>, place: Place<Item>): Place<Item> | null {
  return place.isExclusive ? other.next : other.nextExclusive;
}

/** The queue that a place is in, or was removed from. */
export function queueOf<Kind>({ queue }: { readonly queue: Kind | null }): Kind {
  assert(queue !== null, 'the place has been added to a queue');
  return queue;
}
