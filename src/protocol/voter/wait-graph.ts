/** Searches the wait-for graph: an entry waits for its conflicts ahead, and for theirs in turn. */

import { isBefore } from '../model/resources.ts';
import { nextAgainst, type Place, queueOf } from '../queue/queue.ts';
import {
  type Entry,
  type EntryPlace,
  type EntryQueue,
  isAhead,
  isCommitted,
  isHeld,
  isRanked,
  isStealing,
} from './entry.ts';

/** How many entries a deadlock probe visits, and how many it returns (rule 9.2). */
const seenMax = 1_000;
const foundMax = 256;

/** Remembers the visited places, so a search is linear. Valid only while no entry moves. */
export class WaitGraph {
  readonly #seen = new Set<Entry>();
  /** The last visited place of each queue: among all places, and among the exclusive ones. */
  readonly #last = new Map<EntryQueue, Place<Entry>>();
  readonly #lastExclusive = new Map<EntryQueue, Place<Entry>>();

  /** Whether `entry` waits for a held lock. A further call skips the entries that led to none. */
  waitsForHolder(entry: Entry): boolean {
    const { place } = entry;
    if (place === null || queueOf(place).joint > 0) return this.#findsHolder(entry);
    // Otherwise each non-blocking writer would read all readers that are not known to hold yet.
    if (queueOf(place).isUnheld) return false;
    if (this.#findsHolder(entry)) return true;
    queueOf(place).isUnheld = place.isExclusive && !isRanked(entry);
    return false;
  }

  #findsHolder(entry: Entry): boolean {
    for (const [place, open] of this.#placesFrom(entry)) {
      for (const other of this.#unvisited(place, false)) {
        if (!isAhead(other, place.item)) break;
        if (isHeld(other)) {
          for (const visited of [this.#seen, this.#last, this.#lastExclusive]) visited.clear();
          return true;
        }
        if (!this.#seen.has(other)) open.push(other);
        this.#seen.add(other);
      }
    }
    return false;
  }

  /**
   * The committed entries that `entry` waits for (rule 9.2). In a divided mesh the undecided
   * entries count too, because they may wait at other voters.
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

  /** The places of `entry`, then those of each entry that the caller pushes on `open`. */
  *#placesFrom(entry: Entry): IterableIterator<[place: EntryPlace, open: Entry[]]> {
    const open = [entry];
    this.#seen.add(entry);
    for (let next = open.pop(); next !== undefined; next = open.pop()) {
      for (let place = next.place; place !== null; place = place.sibling) yield [place, open];
    }
  }

  /** The unvisited conflicts of `place` that are ranked or ahead of it. */
  *#unvisited(place: EntryPlace, needsAllWaiters: boolean): IterableIterator<Entry> {
    const queue = queueOf(place);
    const visited = place.isExclusive ? this.#last : this.#lastExclusive;
    const last = visited.get(queue);
    let other = last === undefined ? queue.firstAgainst(place) : nextAgainst(last, place);
    while (other !== null && (isRanked(other.item) || isAhead(other.item, place.item))) {
      yield other.item;
      visited.set(queue, other);
      // Further waiters that are in no other queue lead to no new holder.
      if (!needsAllWaiters && queue.joint === 0 && !isRanked(other.item)) return;
      other = nextAgainst(other, place);
    }
  }
}

/**
 * A committed entry blocks from any position, because other voters voted for it (rule 4.5). An
 * undecided entry with lower priority does not block, because it will yield (rule 4.3).
 */
function blocks(other: Entry, waiter: Entry): boolean {
  return isCommitted(other) || (isAhead(other, waiter) && isBefore(other, waiter));
}
