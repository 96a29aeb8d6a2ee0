/**
 * Searches a voter's wait-for graph for the holders that block an entry. An entry waits for the
 * conflicting entries ahead of it, and transitively for the entries that those wait for.
 */

import { isBefore } from '../model/resources.ts';
import { nextConflicting, type Place, queueOf } from '../queue/queue.ts';
import {
  type Entry,
  type EntryPlace,
  type EntryQueue,
  isAhead,
  isCommitted,
  isRanked,
  isStealing,
} from './entry.ts';

/** Maximum number of entries that a deadlock probe visits, and that it returns (rule 9.2). */
const seenMax = 1_000;
const foundMax = 256;

/**
 * Remembers the queue places that it has visited, so that a search takes linear time. Use a new
 * instance for each search.
 */
export class WaitGraph {
  readonly #seen = new Set<Entry>();
  /**
   * The last visited place in each queue. `#lastVisited` tracks the search through all places, and
   * `#lastVisitedExclusive` tracks the search through exclusive places only.
   */
  readonly #lastVisited = new Map<EntryQueue, Place<Entry>>();
  readonly #lastVisitedExclusive = new Map<EntryQueue, Place<Entry>>();

  /**
   * Returns the committed entries that `entry` waits for (rule 9.2). In a mesh with several groups
   * (`isDivided`), also returns the undecided entries, because they may be waiting at other voters.
   */
  blockersOf(entry: Entry, isDivided: boolean): readonly Entry[] {
    const found: Entry[] = [];
    // A stealing claim waits for no entry: the entries ahead are revoked (rule 8.8).
    if (isStealing(entry)) return found;
    const isFull = (): boolean => found.length >= foundMax || this.#seen.size > seenMax;
    for (const [place, open] of this.#placesFrom(entry)) {
      for (const other of this.#unvisited(place, isDivided)) {
        if (!this.#seen.has(other) && blocks(other, place.item)) {
          this.#seen.add(other);
          const waits = !isCommitted(other) && !isStealing(other);
          if (waits) open.push(other);
          if (isCommitted(other) || (waits && isDivided)) found.push(other);
        }
        if (isFull()) break;
      }
      if (place.sibling === null && isFull()) break;
    }
    return found;
  }

  /** Yields the places of `entry`, then those of each entry that the caller pushes onto `open`. */
  *#placesFrom(entry: Entry): IterableIterator<[place: EntryPlace, open: Entry[]]> {
    const open = [entry];
    this.#seen.add(entry);
    for (let next = open.pop(); next !== undefined; next = open.pop()) {
      for (let place = next.place; place !== null; place = place.sibling) yield [place, open];
    }
  }

  /** Yields the unvisited entries that conflict with `place` and are ranked or ahead of it. */
  *#unvisited(place: EntryPlace, needsAllWaiters: boolean): IterableIterator<Entry> {
    const queue = queueOf(place);
    const visited = place.isExclusive ? this.#lastVisited : this.#lastVisitedExclusive;
    const last = visited.get(queue);
    let other = last === undefined ? queue.firstConflicting(place) : nextConflicting(last, place);
    while (other !== null && (isRanked(other.item) || isAhead(other.item, place.item))) {
      yield other.item;
      visited.set(queue, other);
      // If no entry is also in another queue, the remaining waiters lead to no new holder.
      if (!needsAllWaiters && queue.multiResourceCount === 0 && !isRanked(other.item)) return;
      other = nextConflicting(other, place);
    }
  }
}

/**
 * Returns whether `other` blocks `waiter`. A committed entry blocks from any position, because
 * other voters have granted it (rule 4.5). An undecided entry with lower priority does not block,
 * because it will yield (rule 4.3).
 */
function blocks(other: Entry, waiter: Entry): boolean {
  return isCommitted(other) || (isAhead(other, waiter) && isBefore(other, waiter));
}
