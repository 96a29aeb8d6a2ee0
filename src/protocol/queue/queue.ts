/**
 * The queue for one resource, as a doubly linked list whose nodes are called places. Ranked items
 * (at a voter, those with a vote or a commit) come first, in the order in which they were ranked.
 * The others follow by priority. A second list links only the exclusive places, so a shared item
 * can find its conflicts without scanning other shared items.
 *
 *     first ─▶ … ─▶ last ranked ─▶ … ─▶ last    all places
 *                └────────▶ …                   the exclusive places
 *
 * Only `add` and `exclusiveAhead` search. Every other operation takes constant time.
 */

import { assert } from '../model/assert.ts';
import type { Resource } from '../model/message.ts';

/** An item's list node in the queue of one of its resources. Only the queue changes the links. */
export class Place<Item> {
  readonly item: Item;
  readonly name: string;
  isExclusive: boolean;
  /** The same item's place in the queue of its next resource. */
  readonly sibling: Place<Item> | null;
  /**
   * For a ranked place at a voter: an upper bound on the tickets of the rounds, at or ahead of this
   * place, that may still need an INQUIRE. The bound saves a new writer from scanning all readers
   * (rule 4.3).
   */
  ticketMax = 0;
  /**
   * The queue that contains this place. Removal clears neither this field nor the list links, so
   * that callers can still find the places behind.
   */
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
  clearLinks(): void {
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
  /**
   * At a voter: the last exclusive place that is known neither to be held nor to wait for a holder
   * (see holder-search.ts). If it leaves the exclusive list, its predecessor takes over.
   */
  lastClear: Place<Item> | null = null;
  readonly #isAhead: (one: Item, other: Item) => boolean;
  #lastExclusive: Place<Item> | null = null;
  #lastRanked: Place<Item> | null = null;
  #lastRankedExclusive: Place<Item> | null = null;
  /**
   * The most recently added place, or its predecessor if it was removed. The next new place often
   * belongs nearby.
   */
  #near: Place<Item> | null = null;

  /** @param isAhead the queue order, used only by searches. It must put ranked items first. */
  constructor(isAhead: (one: Item, other: Item) => boolean) {
    this.#isAhead = isAhead;
  }

  *items(): IterableIterator<Item> {
    for (let place = this.first; place !== null; place = place.next) yield place.item;
  }

  /**
   * Returns the first place whose mode conflicts with `place`. The result may be `place` itself, or
   * a place behind it.
   */
  firstConflicting(place: Pick<Place<Item>, 'isExclusive'>): Place<Item> | null {
    return place.isExclusive ? this.first : this.firstExclusive;
  }

  /** Returns the last ranked place whose mode conflicts with `place`. */
  lastRankedConflicting(place: Place<Item>): Place<Item> | null {
    return place.isExclusive ? this.#lastRanked : this.#lastRankedExclusive;
  }

  /** Returns the first unranked place whose mode conflicts with `place`. */
  firstUnrankedConflicting(place: Place<Item>): Place<Item> | null {
    const last = this.lastRankedConflicting(place);
    return last === null ? this.firstConflicting(place) : nextConflicting(last, place);
  }

  /** Returns the nearest exclusive place ahead of `place`. */
  exclusiveAhead(place: Place<Item>): Place<Item> | null {
    if (place.isExclusive) return place.previousExclusive;
    return this.#exclusiveBefore(place, place.previous);
  }

  /** Inserts an unranked place by its priority. */
  add(place: Place<Item>): void {
    place.queue = this;
    const before = this.#placeBefore(place);
    this.#link(place, before, place.isExclusive ? this.#exclusiveBefore(place, before) : null);
    this.#near = place;
  }

  /**
   * Reinserts a removed place that has lost its rank. It belongs near the front, so the search
   * starts there.
   */
  putBack(place: Place<Item>): void {
    this.#near = this.#lastRanked ?? this.first;
    this.add(place);
  }

  /** Ranks a place behind all other ranked places, even if it was already ranked. */
  rank(place: Place<Item>): void {
    if (place.previous !== this.#lastRanked) {
      this.remove(place);
      this.#link(place, this.#lastRanked, this.#lastRankedExclusive);
    }
    this.#lastRanked = place;
    if (place.isExclusive) this.#lastRankedExclusive = place;
  }

  /** Ranks a place at the front of the queue. */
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
    if (this.lastClear === place) this.lastClear = before;
    if (before === null) this.firstExclusive = after;
    else before.nextExclusive = after;
    if (after === null) this.#lastExclusive = before;
    else after.previousExclusive = before;
  }

  /** Finds a new place's predecessor, searching alternately from the end and from `#near`. */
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

  /** Finds the exclusive predecessor, searching alternately from the end and from `before`. */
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

/**
 * Returns the next place after `other` whose mode conflicts with `place`. `other` must also
 * conflict with `place`.
 */
export function nextConflicting<Item>(other: Place<Item>, place: Place<Item>): Place<Item> | null {
  return place.isExclusive ? other.next : other.nextExclusive;
}

/** Returns the queue that a place is in, or was removed from. */
export function queueOf<Kind>({ queue }: { readonly queue: Kind | null }): Kind {
  assert(queue !== null, 'the place has been added to a queue');
  return queue;
}
