/**
 * What a voter adds to the queue of a resource.
 */

import { noStamp } from '../model/clock.ts';
import type { Stamp } from '../model/ids.ts';
import { isBefore } from '../model/resources.ts';
import { Place, Queue } from '../queue/queue.ts';
import { isAhead, isRanked, type Ranked } from './list-order.ts';

export class EntryPlace<Entry extends Ranked> extends Place<Entry> {
  declare readonly sibling: EntryPlace<Entry> | null;
  declare queue: EntryQueue<Entry> | null;
  isAskable = false;
  previousAskable: EntryPlace<Entry> | null = null;
  nextAskable: EntryPlace<Entry> | null = null;
}

export class EntryQueue<Entry extends Ranked> extends Queue<Entry> {
  bucket = 0;
  joint = 0;
  tries: Set<Entry> | null = null;
  floorShared: Stamp = noStamp;
  floorExclusive: Stamp = noStamp;
  #lastAskable: EntryPlace<Entry> | null = null;
  #lastAskableShared: EntryPlace<Entry> | null = null;

  *entries(): IterableIterator<Entry> {
    for (let place = this.first; place !== null; place = place.next) yield place.item;
  }

  addBehind(left: EntryPlace<Entry>, lookAhead: number, found: Entry[]): void {
    if (left.next === null) return;
    if (left.isExclusive) this.addBehindExclusive(left.next, lookAhead, found);
    else this.#addBehindShared(left.item, lookAhead, found);
  }

  /** From now on `place` may be asked to give way. */
  addAskable(place: EntryPlace<Entry>): void {
    const { item: entry, isExclusive } = place;
    let before = isExclusive ? this.#lastAskable : this.#lastAskableShared;
    let after: EntryPlace<Entry> | null = null;
    // Exclusive ones come in this order: whatever goes after the new one has just been asked.
    while (before !== null && isBefore(entry, before.item)) {
      after = before;
      before = before.previousAskable;
    }
    place.isAskable = true;
    place.previousAskable = before;
    place.nextAskable = after;
    if (before !== null) before.nextAskable = place;
    if (after !== null) after.previousAskable = place;
    else if (isExclusive) this.#lastAskable = place;
    else this.#lastAskableShared = place;
  }

  /** It has been asked to give way, or need not. */
  dropAskable(place: EntryPlace<Entry>): void {
    if (!place.isAskable) return;
    const { isExclusive, nextAskable: after, previousAskable: before } = place;
    place.isAskable = false;
    place.previousAskable = null;
    place.nextAskable = null;
    if (before !== null) before.nextAskable = after;
    if (after !== null) after.previousAskable = before;
    else if (isExclusive) this.#lastAskable = before;
    else this.#lastAskableShared = before;
  }

  /** Of those that may be asked, the last by priority that stands in the way of `place`. */
  lastAskableAgainst(place: EntryPlace<Entry>): EntryPlace<Entry> | null {
    const exclusive = this.#lastAskable;
    const shared = this.#lastAskableShared;
    if (!place.isExclusive || shared === null) return exclusive;
    if (exclusive === null) return shared;
    return isBefore(exclusive.item, shared.item) ? shared : exclusive;
  }

  /** Those further behind have more than `lookAhead` exclusive ones ahead, or one not ranked. */
  addBehindExclusive(next: Place<Entry>, lookAhead: number, found: Entry[]): void {
    let end = this.firstAgainst({ isExclusive: false });
    for (let ahead = 0; ahead < lookAhead && end !== null && isRanked(end.item); ahead += 1) {
      end = end.nextExclusive;
    }
    for (let place: Place<Entry> | null = next; place !== null; place = place.next) {
      if (end !== null && isAhead(end.item, place.item)) return;
      found.push(place.item);
    }
  }

  /** Shared ones never wait for a shared one. */
  #addBehindShared(left: Entry, lookAhead: number, found: Entry[]): void {
    let place = this.first;
    for (let ahead = 0; ahead <= lookAhead && place !== null; ahead += 1) {
      if (place.isExclusive && isAhead(left, place.item)) found.push(place.item);
      if (!isRanked(place.item)) return;
      place = place.next;
    }
  }
}
