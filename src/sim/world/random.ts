/**
 * Generates seeded random values that are identical on every machine. Each purpose has its own
 * named stream, so an extra draw from one stream does not affect the others.
 */

/** 2^32. */
const range = 0x1_0000_0000;

/**
 * Hashes a key and an index to a random integer from 0 to 2^32 − 1, without any state. Based on the
 * MurmurHash3 finalizer (Appleby).
 */
export function draw(key: number, index: number): number {
  let h = Math.imul(key ^ 0x9e3779b9, 0x85ebca6b) ^ index;
  h = Math.imul(h ^ (h >>> 16), 0x85ebca6b);
  h = Math.imul(h ^ (h >>> 13), 0xc2b2ae35);
  h = Math.imul(h ^ (h >>> 16), 0x21f0aaad);
  return (h ^ (h >>> 15)) >>> 0;
}

/** Derives a stream's key from a label and a seed, which is an integer from 0 to 2^53 − 1. */
export function keyOf(seed: number, label: string): number {
  let key = draw(seed >>> 0, Math.floor(seed / range));
  for (let at = 0; at < label.length; at += 1) key = draw(key, label.charCodeAt(at));
  return key;
}

/** A pseudorandom number generator (32-bit SplitMix: Steele, Lea and Flood 2014). */
export class Stream {
  #state: number;

  constructor(key: number) {
    this.#state = key | 0;
  }

  /** Creates the stream for a seed and a label. */
  static of(seed: number, label: string): Stream {
    return new Stream(keyOf(seed, label));
  }

  /** Returns an integer from 0 to 2^32 − 1. */
  next(): number {
    this.#state = (this.#state + 0x9e3779b9) | 0;
    let z = this.#state;
    z = Math.imul(z ^ (z >>> 16), 0x21f0aaad);
    z = Math.imul(z ^ (z >>> 15), 0x735a2d97);
    return (z ^ (z >>> 15)) >>> 0;
  }

  /** Returns an integer from 0 to `bound` − 1. */
  below(bound: number): number {
    return Math.floor((this.next() / range) * bound);
  }

  /** Returns an integer from `least` to `most`, inclusive. */
  between(least: number, most: number): number {
    return least + this.below(most - least + 1);
  }

  /** Returns true with this probability, from 0 to 1. */
  chance(probability: number): boolean {
    return this.next() < probability * range;
  }

  /** Returns a random item. */
  pick<Item>(items: readonly Item[]): Item {
    const item = items[this.below(items.length)];
    if (item === undefined) throw new RangeError('Cannot pick a random item: the list is empty');
    return item;
  }

  /** Returns a shuffled copy of the items. */
  shuffled<Item>(items: readonly Item[]): Item[] {
    const rest = [...items];
    const mixed: Item[] = [];
    while (rest.length > 0) mixed.push(...rest.splice(this.below(rest.length), 1));
    return mixed;
  }

  /** Returns random bytes, determined by the seed. */
  bytes(size: number): Uint8Array {
    const bytes = new Uint8Array(size);
    for (let at = 0; at < size; at += 1) bytes[at] = this.next() & 0xff;
    return bytes;
  }
}

/** An item with its weight, a non-negative integer. */
export type Weighted<Item> = readonly [weight: number, item: Item];

/**
 * Picks an item with a probability proportional to its weight.
 *
 * @throws `RangeError` if all weights are 0
 */
export function weighted<Item>(random: Stream, items: readonly Weighted<Item>[]): Item {
  let rest = random.below(items.reduce((sum, [weight]) => sum + weight, 0));
  for (const [weight, item] of items) {
    rest -= weight;
    if (rest < 0) return item;
  }
  throw new RangeError('Cannot pick a random item: all weights are 0');
}
