/**
 * An insertion-ordered hash map for keys that are constantly added and deleted.
 *
 * A `Map` is slower for this workload: acquiring and releasing a lock takes 23 µs instead of 13 µs.
 * When V8 replaces a `Map`'s backing store, the replaced store points to its successor. Once a
 * replaced store reaches V8's old generation, it keeps all later stores alive, so each minor
 * garbage collection copies megabytes of dead rounds.
 *
 *     buckets[hash & mask] ─▶ slot ─chained─▶ slot         first ⇄ slot ⇄ slot ⇄ last
 *
 * Do not delete during an iteration, because deletion clears the slot's pointers.
 */

import { hashOfText } from '../model/hash.ts';

interface Slot<Key, Value> {
  readonly key: Key;
  readonly hash: number;
  value: Value;
  /** The next slot in the same bucket. */
  chained: Slot<Key, Value> | null;
  previous: Slot<Key, Value> | null;
  next: Slot<Key, Value> | null;
}

/** Is told of each key that a table gains or loses, but not of a replaced value. */
export interface TableWatcher<Key, Value> {
  onAdded(key: Key, value: Value): void;
  onDeleted(key: Key, value: Value): void;
}

const leastBuckets = 16;

export class Table<Key extends number | string, Value> {
  watcher: TableWatcher<Key, Value> | null = null;
  #buckets: (Slot<Key, Value> | null)[] = emptyBuckets(leastBuckets);
  #first: Slot<Key, Value> | null = null;
  #last: Slot<Key, Value> | null = null;
  #size = 0;

  get size(): number {
    return this.#size;
  }

  get(key: Key): Value | undefined {
    return this.#size === 0 ? undefined : this.#find(key, hashOf(key))?.value;
  }

  has(key: Key): boolean {
    return this.#size > 0 && this.#find(key, hashOf(key)) !== null;
  }

  set(key: Key, value: Value): void {
    const hash = hashOf(key);
    const known = this.#size === 0 ? null : this.#find(key, hash);
    if (known !== null) {
      known.value = value;
      return;
    }
    if (this.#size === this.#buckets.length) this.#grow();
    const at = hash & (this.#buckets.length - 1);
    const chained = this.#buckets[at] ?? null;
    const previous = this.#last;
    const slot: Slot<Key, Value> = { key, hash, value, chained, previous, next: null };
    this.#buckets[at] = slot;
    if (previous === null) this.#first = slot;
    else previous.next = slot;
    this.#last = slot;
    this.#size += 1;
    this.watcher?.onAdded(key, value);
  }

  /** @returns the deleted value */
  delete(key: Key): Value | undefined {
    if (this.#size === 0) return undefined;
    const hash = hashOf(key);
    const at = hash & (this.#buckets.length - 1);
    let before: Slot<Key, Value> | null = null;
    let slot = this.#buckets[at] ?? null;
    while (slot !== null && slot.key !== key) {
      before = slot;
      slot = slot.chained;
    }
    if (slot === null) return undefined;
    if (before === null) this.#buckets[at] = slot.chained;
    else before.chained = slot.chained;
    const { next, previous } = slot;
    if (previous === null) this.#first = next;
    else previous.next = next;
    if (next === null) this.#last = previous;
    else next.previous = previous;
    slot.chained = null;
    slot.previous = null;
    slot.next = null;
    this.#size -= 1;
    this.watcher?.onDeleted(key, slot.value);
    return slot.value;
  }

  clear(): void {
    if (this.#size > 0) this.keepNewest(0);
  }

  keepNewest(count: number): void {
    while (this.#first !== null && this.#size > count) this.delete(this.#first.key);
  }

  firstValue(): Value | undefined {
    return this.#first?.value;
  }

  firstKey(): Key | undefined {
    return this.#first?.key;
  }

  *keys(): IterableIterator<Key> {
    for (let slot = this.#first; slot !== null; slot = slot.next) yield slot.key;
  }

  *values(): IterableIterator<Value> {
    for (let slot = this.#first; slot !== null; slot = slot.next) yield slot.value;
  }

  *valuesFromLast(): IterableIterator<Value> {
    for (let slot = this.#last; slot !== null; slot = slot.previous) yield slot.value;
  }

  *[Symbol.iterator](): IterableIterator<[Key, Value]> {
    for (let slot = this.#first; slot !== null; slot = slot.next) yield [slot.key, slot.value];
  }

  #find(key: Key, hash: number): Slot<Key, Value> | null {
    let slot = this.#buckets[hash & (this.#buckets.length - 1)] ?? null;
    while (slot !== null && slot.key !== key) slot = slot.chained;
    return slot;
  }

  #grow(): void {
    const buckets = emptyBuckets<Key, Value>(2 * this.#buckets.length);
    for (let slot = this.#first; slot !== null; slot = slot.next) {
      const at = slot.hash & (buckets.length - 1);
      slot.chained = buckets[at] ?? null;
      buckets[at] = slot;
    }
    this.#buckets = buckets;
  }
}

function emptyBuckets<Key, Value>(length: number): (Slot<Key, Value> | null)[] {
  return new Array<Slot<Key, Value> | null>(length).fill(null);
}

/** Uses a number as its own hash, because consecutive numbers already spread evenly. */
function hashOf(key: number | string): number {
  if (typeof key === 'number') return key;
  const hash = hashOfText(key);
  return hash ^ (hash >>> 16);
}
