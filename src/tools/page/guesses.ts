/**
 * Slows down wrong passwords. After a wrong one, the next answer to that address waits a second.
 * A right password waits in the same line. Otherwise, a missing answer would already mean "wrong".
 */

export const pauseMs = 1_000;
/** How many requests of one address may wait. */
export const lineMax = 32;
/** All further addresses share one line. */
export const addressesMax = 256;

interface Attempt {
  readonly isRight: boolean;
  readonly resolve: (hadTurn: true) => void;
}

export class Guesses {
  /** An address has a line only during its pause. */
  readonly #lines = new Map<string, Attempt[]>();

  /** Resolves to `true` when the attempt may be answered, or at once to `false` for a full line. */
  async turn(address: string, isRight: boolean): Promise<boolean> {
    const key = this.#lines.has(address) || this.#lines.size < addressesMax ? address : 'others';
    const line = this.#lines.get(key);
    if (line !== undefined && line.length >= lineMax) return false;
    return await new Promise((resolve) => {
      if (line === undefined) this.#advance(key, [{ isRight, resolve }]);
      else line.push({ isRight, resolve });
    });
  }

  /** Answers the attempts up to the first wrong one. */
  #advance(key: string, line: Attempt[]): void {
    for (let next = line.shift(); next !== undefined; next = line.shift()) {
      next.resolve(true);
      if (next.isRight) continue;
      this.#lines.set(key, line);
      // A timer of jsdom is a number.
      setTimeout(() => this.#advance(key, line), pauseMs).unref?.();
      return;
    }
    this.#lines.delete(key);
  }
}
