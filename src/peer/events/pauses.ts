/** The recent times in which this process did not run: pauses, and suspensions of its machine. */

const pausesMax = 64;

export class Pauses {
  /** Only a late timer shows a pause, so a peer with links sets one at least this often. */
  checkEveryMs: number = Number.POSITIVE_INFINITY;
  /** `endedAt` is by the monotonic clock. */
  readonly #recent: { readonly endedAt: number; readonly ms: number }[] = [];

  add(endedAt: number, ms: number): void {
    if (this.#recent.push({ endedAt, ms }) > pausesMax) this.#recent.shift();
  }

  /** The time before `at` since which this process has run for `ms`. */
  before(at: number, ms: number): number {
    const earlier = this.#recent.filter(({ endedAt }) => endedAt <= at);
    return earlier.reduceRight((from, it) => (it.endedAt > from ? from - it.ms : from), at - ms);
  }

  /** The whole length of the pauses that have ended after `at`. */
  since(at: number): number {
    return this.#recent.reduce((sum, { endedAt, ms }) => (endedAt > at ? sum + ms : sum), 0);
  }
}
