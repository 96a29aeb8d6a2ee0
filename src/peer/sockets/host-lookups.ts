/**
 * Resolves the host names of voters and of discovery for the whole process.
 *
 * Node runs at most two look-ups at once. If no name server answers, a look-up takes many seconds,
 * and cannot be cancelled. Two slow look-ups of ours would block those of the application.
 */

import type { LookupAddress } from 'node:dns';

type Answer = (error: NodeJS.ErrnoException | null, addresses: LookupAddress[]) => void;

/** How Node looks up a host. */
export type LookUp = (host: string, options: { readonly all: true }, answer: Answer) => void;

/** A host that answers within this time is quick. */
const quickMs = 1_000;

export class HostLookups {
  readonly #lookUp: LookUp;
  readonly #now: () => number;
  /** The callbacks for each running or queued host, in the order of the requests. */
  readonly #answers = new Map<string, Answer[]>();
  readonly #running = new Set<string>();
  /** Hosts whose last look-up was quick. */
  readonly #quick = new Set<string>();

  constructor(lookUp: LookUp, now: () => number) {
    this.#lookUp = lookUp;
    this.#now = now;
  }

  /** Two calls for one host share one look-up. */
  find(host: string, answer: Answer): void {
    const answers = this.#answers.get(host);
    if (answers !== undefined) {
      answers.push(answer);
      return;
    }
    this.#answers.set(host, [answer]);
    this.#startNext();
  }

  /** One look-up runs, or two if the second host was quick before. */
  #startNext(): void {
    const waiting = [...this.#answers.keys()].filter((host) => !this.#running.has(host));
    const quick = waiting.find((host) => this.#quick.has(host));
    const next = quick ?? (this.#running.size === 0 ? waiting[0] : undefined);
    if (next !== undefined && this.#running.size < 2) this.#start(next);
  }

  #start(host: string): void {
    const startedMs = this.#now();
    this.#running.add(host);
    this.#lookUp(host, { all: true }, (error, addresses) => {
      const answers = this.#answers.get(host) ?? [];
      this.#answers.delete(host);
      this.#running.delete(host);
      if (this.#now() - startedMs < quickMs) this.#quick.add(host);
      else this.#quick.delete(host);
      this.#startNext();
      for (const answer of answers) answer(error, addresses);
    });
  }
}
