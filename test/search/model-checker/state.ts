/**
 * The current state of a mesh, as one row of integers. Each part of the model reserves its own
 * words in that row. The search saves and restores the row without interpreting it.
 */

const widthMax = 256;

export class State {
  readonly #buffer = new ArrayBuffer(widthMax * Int32Array.BYTES_PER_ELEMENT);
  /** All words that are reserved. */
  words: Int32Array = new Int32Array(0);

  /** Adds words to the row, and returns a view of them. They start at 0. */
  reserve(count: number): Int32Array {
    const start = this.words.length;
    this.words = new Int32Array(this.#buffer, 0, start + count);
    return this.words.subarray(start);
  }
}
