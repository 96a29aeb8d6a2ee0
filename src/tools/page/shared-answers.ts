/** Briefly caches mesh responses, so that browser tabs with the same query share one response. */

import { refreshMs } from './snapshot.ts';

/** Maximum number of cached queries, which limits the load from tabs with different queries. */
const queriesMax = 8;

export class SharedAnswers<T> {
  readonly #entries = new Map<string, { readonly answer: Promise<T>; expiresAt: number }>();

  /**
   * Returns the cached response, or calls `ask`. Failures are cached too. The cache period starts
   * when the response arrives, so a slow mesh is queried less often.
   */
  get(question: string, ask: () => Promise<T>): Promise<T> {
    for (const [key, { expiresAt }] of this.#entries) {
      if (expiresAt <= performance.now()) this.#entries.delete(key);
    }
    const known = this.#entries.get(question);
    if (known !== undefined) return known.answer;
    if (this.#entries.size >= queriesMax) {
      return Promise.reject(
        new Error('Too many different searches are in progress. Close some dashboard tabs.'),
      );
    }
    const answer = ask().finally(() => {
      entry.expiresAt = performance.now() + refreshMs;
    });
    const entry = { answer, expiresAt: Number.POSITIVE_INFINITY };
    this.#entries.set(question, entry);
    return answer;
  }
}
