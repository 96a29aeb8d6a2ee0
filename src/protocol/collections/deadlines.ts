/**
 * Items by their deadlines, in a binary heap. Equal deadlines keep the order of insertion. The
 * owner removes nothing: the heap drops the items that are no longer pending.
 */

interface Deadline<Item> {
  readonly at: number;
  readonly order: number;
  readonly item: Item;
}

/** A smaller heap is not worth a sweep. */
const sweepMin = 1_000;

export class Deadlines<Item> {
  readonly #isPending: (item: Item) => boolean;
  #heap: Deadline<Item>[] = [];
  #lastOrder = 0;
  #callsUntilSweep = 0;

  /** @param isPending once it is false for an item, it must stay false */
  constructor(isPending: (item: Item) => boolean) {
    this.#isPending = isPending;
  }

  /** Includes the items that have not been dropped yet. */
  get size(): number {
    return this.#heap.length;
  }

  /** The earliest deadline; Infinity if there is none. */
  nextAt(): number {
    if (this.#heap.length === 0) return Infinity;
    this.#sweep();
    return this.#first()?.at ?? Infinity;
  }

  /** Removes the earliest item if its deadline has come. */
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

  /** Drops the items that wait behind a pending one. Each call pays for about one item. */
  #sweep(): void {
    if (this.#heap.length < sweepMin || --this.#callsUntilSweep > 0) return;
    const pending = this.#heap.filter(({ item }) => this.#isPending(item));
    // A sorted array is a heap.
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

  /** The last item sinks from the top to its place. */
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
