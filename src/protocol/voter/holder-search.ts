/**
 * Finds out whether an entry waits for a held lock, directly or through other entries (protocol
 * section 8). The results are kept, so that thousands of non-blocking claims do not each search the
 * same queues.
 *
 * An entry is *clear* if it is not held and waits for no holder. In each queue, the entries up to
 * `lastClear` are known to be clear. A search advances that place, and `takeWaiting` moves it back.
 * Both therefore read only the entries whose state changes.
 *
 *     first ─▶ … ─▶ lastClear ─▶ shared places ─▶ next exclusive place ─▶ …
 *     └─── known to be clear ──┘ └─ may be clear ┘ └───── not searched ─────┘
 */

import { nextConflicting, type Place, queueOf } from '../queue/queue.ts';
import {
  type Entry,
  type EntryPlace,
  isAhead,
  isHeld,
  isRanked,
  sortedByPosition,
} from './entry.ts';

export class HolderSearch {
  /** The entries through which searches have reached a holder, including the holders. */
  readonly #blocking = new Set<Entry>();

  /** Call this when an entry leaves, moves or changes its terms. That may break a known path. */
  forget(entry: Entry): void {
    if (this.#blocking.has(entry)) this.#blocking.clear();
  }

  /**
   * Returns whether an entry that is not held waits for a holder. If it does not, `takeWaiting`
   * will lead to the entry when that changes.
   */
  waitsForHolder(entry: Entry): boolean {
    const path = [{ entry, ahead: searchAhead(entry) }];
    for (let step = path.at(-1); step !== undefined; step = path.at(-1)) {
      const { done, value: other } = step.ahead.next();
      if (done) {
        path.pop();
      } else if (isHeld(other) || this.#blocking.has(other)) {
        // Leave out `entry`, because its refusal would discard every known path.
        for (const each of path.slice(1)) this.#blocking.add(each.entry);
        this.#blocking.add(other);
        return true;
      } else {
        path.push({ entry: other, ahead: searchAhead(other) });
      }
    }
    return false;
  }
}

/**
 * Yields the conflicting entries ahead that are not known to be clear. The caller continues only if
 * they prove to be clear, so reaching the end shows that `entry` is clear too.
 */
function* searchAhead(entry: Entry): Generator<Entry, void> {
  for (let place = entry.place; place !== null; place = place.sibling) {
    const queue = queueOf(place);
    // A search ends where it finds a holder. Look there first, because many readers may precede it.
    const { lastRead } = queue;
    if (place.isExclusive && lastRead !== null && !isKnownClear(lastRead)) {
      if (isAhead(lastRead.item, entry)) yield lastRead.item;
    }
    let other = skipClear(queue.firstConflicting(place), place);
    while (other !== null && isAhead(other.item, entry)) {
      if (place.isExclusive) queue.lastRead = other;
      yield other.item;
      // If no entry is also in another queue, the remaining waiters lead to no new holder.
      if (queue.multiResourceCount === 0 && !isRanked(other.item)) {
        markClear(queue.exclusiveAhead(place));
        break;
      }
      other = skipClear(nextConflicting(other, place), place);
    }
  }
  for (let place = entry.place; place !== null; place = place.sibling) {
    if (place.isExclusive) markClear(place);
  }
}

/** Returns the first place from `other` on that conflicts with `place` and may not be clear. */
function skipClear(other: Place<Entry> | null, place: EntryPlace): Place<Entry> | null {
  const { lastClear } = queueOf(place);
  if (other === null || lastClear === null || !isKnownClear(other)) return other;
  return nextConflicting(lastClear, place);
}

function markClear(place: Place<Entry> | null): void {
  if (place !== null && !isKnownClear(place)) queueOf(place).lastClear = place;
}

function isKnownClear(place: Place<Entry>): boolean {
  const { lastClear } = queueOf(place);
  return lastClear !== null && !isAhead(lastClear.item, place.item);
}

/**
 * Returns whether entries that were found to be clear may wait for `entry`, which has just been
 * added, moved or committed.
 */
export function mayPrecedeClear(entry: Entry): boolean {
  for (let place = entry.place; place !== null; place = place.sibling) {
    if (isKnownClear(place) || splitsClearReaders(place)) return true;
  }
  return false;
}

/** Returns whether `place` is ahead of shared places that may have been found to be clear. */
function splitsClearReaders(place: EntryPlace): boolean {
  const { isExclusive, next, previousExclusive } = place;
  if (!isExclusive || next === null || next.isExclusive) return false;
  return previousExclusive === queueOf(place).lastClear;
}

/**
 * Records that `entry` is not clear. Returns, in queue order, the entries in its queues that were
 * found to be clear and may now wait. The caller must search from each of them again, or pass it
 * to this function. `isChanged` means that `entry` has just been added, moved or committed.
 */
export function takeWaiting(entry: Entry, isChanged: boolean): readonly Entry[] {
  const found = new Set<Entry>();
  for (let place = entry.place; place !== null; place = place.sibling) {
    const queue = queueOf(place);
    if (isChanged && splitsClearReaders(place)) queue.lastClear = place;
    if (!isKnownClear(place)) continue;
    if (queue.multiResourceCount === 0) {
      // The search has skipped this queue's blocking waiters, and they lead to no other queue.
      queue.lastClear = null;
      for (const other of queue.nonBlocking ?? []) found.add(other);
    }
    while (queue.lastClear !== null && isKnownClear(place)) {
      const { item, next, previousExclusive } = queue.lastClear;
      found.add(item);
      for (let other = next; other?.isExclusive === false; other = other.next) {
        found.add(other.item);
      }
      queue.lastClear = previousExclusive;
    }
  }
  found.delete(entry);
  return sortedByPosition([...found]);
}
