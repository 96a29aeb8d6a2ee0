/** Searches a voter's queues for the entries that conflict with a given entry. */

import { nextConflicting, type Place, queueOf } from '../queue/queue.ts';
import {
  type Entry,
  type EntryPlace,
  isAhead,
  isCommitted,
  isRanked,
  isStealing,
  notice,
  sortedByPosition,
  wasSent,
} from './entry.ts';

const none: readonly Entry[] = [];

/** Returns whether no conflicting entry is ahead. */
export function isFirst(entry: Entry): boolean {
  for (let place = entry.place; place !== null; place = place.sibling) {
    const first = queueOf(place).firstConflicting(place);
    if (first !== null && isAhead(first.item, entry)) return false;
  }
  return true;
}

/** Returns whether an unranked conflicting entry is ahead of this unranked entry (rule 4.2). */
export function isBlocked(entry: Entry): boolean {
  for (let place = entry.place; place !== null; place = place.sibling) {
    const first = queueOf(place).firstUnrankedConflicting(place);
    if (first !== null && first !== place && isAhead(first.item, entry)) return true;
  }
  return false;
}

/** Returns whether any entry, conflicting or not, is behind. */
export function hasEntryBehind(entry: Entry): boolean {
  for (let place = entry.place; place !== null; place = place.sibling) {
    if (place.next !== null) return true;
  }
  return false;
}

/** Returns whether a conflicting entry is behind (rule 8.3). */
export function isContended(entry: Entry): boolean {
  for (let place = entry.place; place !== null; place = place.sibling) {
    if ((place.isExclusive ? place.next : exclusiveBehind(place)) !== null) return true;
  }
  return false;
}

/** Returns up to `max` conflicting entries ahead, in queue order. */
export function conflictsAhead(entry: Entry, max: number): readonly Entry[] {
  if (isFirst(entry)) return none;
  const found: Entry[] = [];
  const hasOneResource = entry.place?.sibling === null;
  for (let place = entry.place; place !== null; place = place.sibling) {
    let other = queueOf(place).firstConflicting(place);
    while (other !== null && found.length < max && isAhead(other.item, entry)) {
      if (hasOneResource || !found.includes(other.item)) found.push(other.item);
      other = nextConflicting(other, place);
    }
  }
  return hasOneResource ? found : sortedByPosition(found);
}

/**
 * Returns up to `max` ranked conflicting entries ahead that pass `test`. The search stops at the
 * first unranked entry, so a long queue does not slow it down.
 */
export function rankedAhead(
  entry: Entry,
  test: (other: Entry, entry: Entry) => boolean,
  max: number = Infinity,
): readonly Entry[] {
  const rank = isRanked(entry) ? entry.generation : Number.POSITIVE_INFINITY;
  let found: Set<Entry> | undefined;
  for (let place = entry.place; place !== null; place = place.sibling) {
    let other = queueOf(place).firstConflicting(place);
    while (other !== null && found?.size !== max) {
      const { generation } = other.item;
      if (generation === 0 || generation >= rank) break;
      if (test(other.item, entry)) found = (found ?? new Set<Entry>()).add(other.item);
      other = nextConflicting(other, place);
    }
  }
  return found === undefined ? none : [...found];
}

/**
 * Iterates over the stealing entries behind. They are always exclusive and precede all other
 * unranked entries, so the search can stop early (rule 8.8).
 */
export function* stealingBehind(entry: Entry): IterableIterator<Entry> {
  for (let place = entry.place; place !== null; place = place.sibling) {
    for (let other = exclusiveBehind(place); other !== null; other = other.nextExclusive) {
      if (isStealing(other.item)) yield other.item;
      else if (!isRanked(other.item)) break;
    }
  }
}

/**
 * Returns the conflicting entries behind whose votes may depend on this entry, in queue order. Also
 * works for an entry that has just been removed.
 */
export function conflictsBehind(entry: Entry, lookAhead: number): readonly Entry[] {
  if (!hasEntryBehind(entry)) return none;
  const found: Entry[] = [];
  const isInquired = wasSent(entry, notice.inquire);
  for (let place = entry.place; place !== null; place = place.sibling) {
    if (place.isExclusive) addBehindExclusive(place, lookAhead, found);
    else addBehindShared(place, lookAhead, found);
    if (isInquired) addHoldersBehind(place, found);
  }
  return entry.place?.sibling === null && !isInquired
    ? found
    : sortedByPosition([...new Set(found)]);
}

/** Adds the holders behind, which may have a vote even beyond `lookAhead` (rule 4.10). */
function addHoldersBehind(place: EntryPlace, found: Entry[]): void {
  let other = place.isExclusive ? place.next : exclusiveBehind(place);
  for (; other !== null && isRanked(other.item); other = nextConflicting(other, place)) {
    if (isCommitted(other.item)) found.push(other.item);
  }
}

/**
 * Adds the entries behind `place` to `found`, up to and including the first exclusive entry that is
 * unranked or has `lookAhead` exclusive entries ahead.
 */
export function addBehindExclusive(place: EntryPlace, lookAhead: number, found: Entry[]): void {
  let end = queueOf(place).firstExclusive;
  for (let ahead = 0; ahead < lookAhead && end !== null && isRanked(end.item); ahead += 1) {
    end = end.nextExclusive;
  }
  for (let other = place.next; other !== null; other = other.next) {
    if (end !== null && isAhead(end.item, other.item)) return;
    found.push(other.item);
  }
}

function addBehindShared(place: EntryPlace, lookAhead: number, found: Entry[]): void {
  let other = queueOf(place).first;
  for (let ahead = 0; ahead <= lookAhead && other !== null; ahead += 1) {
    if (other.isExclusive && isAhead(place.item, other.item)) found.push(other.item);
    if (!isRanked(other.item)) return;
    other = other.next;
  }
}

function exclusiveBehind(place: EntryPlace): Place<Entry> | null {
  if (place.isExclusive) return place.nextExclusive;
  let other = queueOf(place).firstExclusive;
  while (other !== null && isAhead(other.item, place.item)) other = other.nextExclusive;
  return other;
}
