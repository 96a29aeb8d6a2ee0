/**
 * A binary min-heap of items, ordered by deadline and then by insertion. Deletion is lazy: callers
 * never remove an item, and the heap discards items that are no longer pending.
 */

interface Deadline<Item> {
  readonly at: number;
  readonly order: number;
  readonly item: Item;
}

/** Minimum heap size at which a sweep is worthwhile. */
const sweepMin = 1_000;

export class Deadlines<Item> {
  readonly #isPending: (item: Item) => boolean;
  #heap: Deadline<Item>[] = [];
  #lastOrder = 0;
  #callsUntilSweep = 0;

  /** @param isPending must never return true for an item after it has returned false */
  constructor(isPending: (item: Item) => boolean) {
    this.#isPending = isPending;
  }

  /** Returns the earliest deadline, or Infinity if there is none. */
  nextAt(): number {
    if (this.#heap.length === 0) return Infinity;
    this.#sweep();
    return this.#first()?.at ?? Infinity;
  }

  /** Removes and returns the earliest item if it is due. */
  takeDue(now: number): Item | undefined {
    if (this.#heap.length === 0) return undefined;
    const first = this.#first();
    if (first === undefined || first.at > now) return undefined;
    this.#removeFirst();
    return first.item;
  }

  add(at: number, item: Item): void {
    this.#sweep();
    const heap = this.#heap;
    const added = { at, order: ++this.#lastOrder, item };
    let index = heap.length;
    for (; index > 0; index = (index - 1) >> 1) {
      const parent = heap[(index - 1) >> 1];
      if (parent === undefined || compare(parent, added) < 0) break;
      heap[index] = parent;
    }
    heap[index] = added;
  }

  /**
   * Occasionally discards non-pending items from the whole heap. The amortized cost per call is
   * constant.
   */
  #sweep(): void {
    if (this.#heap.length < sweepMin || --this.#callsUntilSweep > 0) return;
    const pending = this.#heap.filter(({ item }) => this.#isPending(item));
    // A sorted array is a valid heap.
    if (2 * pending.length < this.#heap.length) this.#heap = pending.sort(compare);
    this.#callsUntilSweep = this.#heap.length;
  }

  #first(): Deadline<Item> | undefined {
    while (this.#heap.length > 0) {
      const first = this.#heap[0];
      if (first !== undefined && this.#isPending(first.item)) return first;
      this.#removeFirst();
    }
    return undefined;
  }

  /** Replaces the root with the last item, and sifts that item down. */
  #removeFirst(): void {
    const heap = this.#heap;
    const last = heap.pop();
    if (last === undefined || heap.length === 0) return;
    let index = 0;
    for (let left = heap[1]; left !== undefined; left = heap[2 * index + 1]) {
      const right = heap[2 * index + 2];
      const child = right !== undefined && compare(right, left) < 0 ? right : left;
      if (compare(last, child) < 0) break;
      heap[index] = child;
      index = 2 * index + (child === left ? 1 : 2);
    }
    heap[index] = last;
  }
}

function compare(one: Deadline<unknown>, other: Deadline<unknown>): number {
  return one.at === other.at ? one.order - other.order : one.at - other.at;
}
