/** Implements `sim.random`, which derives random values for a scenario from the run's seed. */

import { numberOf, throwInvalid } from '../input/argument-checks.ts';
import { Stream } from '../world/random.ts';

const integerBounds = {
  least: -Number.MAX_SAFE_INTEGER,
  most: Number.MAX_SAFE_INTEGER,
  whole: true,
};

/** A seeded random number generator. The same seed produces the same values on every machine. */
export class SimRandom {
  readonly #stream: Stream;

  /** @internal */
  constructor(seed: number) {
    this.#stream = Stream.of(seed, 'scenario');
  }

  /** Returns a random number from 0 (inclusive) to 1 (exclusive). */
  next(): number {
    return this.#stream.next() / 0x1_0000_0000;
  }

  /**
   * Returns a random integer from `least` to `most`, inclusive.
   *
   * @throws `TypeError` if either bound is not an integer, or `most` is less than `least`
   */
  between(least: number, most: number): number {
    numberOf('generate a random value', least, { what: 'the lower bound', ...integerBounds });
    numberOf('generate a random value', most, { what: 'the upper bound', ...integerBounds, least });
    return this.#stream.between(least, most);
  }

  /**
   * Returns `true` with the given probability.
   *
   * @throws `TypeError` if `probability` is not between 0 and 1
   */
  chance(probability: number): boolean {
    numberOf('generate a random value', probability, {
      what: 'the probability',
      least: 0,
      most: 1,
    });
    return this.#stream.chance(probability);
  }

  /**
   * Returns a random item.
   *
   * @throws `TypeError` if the list is empty
   */
  pick<Item>(items: readonly Item[]): Item {
    const at = this.#stream.below(items.length);
    // Do not compare the item with `undefined`, because the list may contain that value.
    for (const item of items.slice(at, at + 1)) return item;
    return throwInvalid('generate a random value', 'the list must not be empty', items);
  }

  /** Returns the items in random order. */
  shuffled<Item>(items: readonly Item[]): Item[] {
    return this.#stream.shuffled(items);
  }
}
