/** Shares each answer of the mesh among all tabs that ask the same question. */

import { refreshMs } from './snapshot.ts';

/** Bounds the cost of tabs that ask different questions. */
const questionsMax = 8;

export class SharedAnswers<T> {
  readonly #entries = new Map<string, { readonly answer: Promise<T>; expiresAt: number }>();

  /** A failure is shared, too. An answer ages from its arrival, so a slow mesh is asked less. */
  get(question: string, ask: () => Promise<T>): Promise<T> {
    for (const [key, { expiresAt }] of this.#entries) {
      if (expiresAt <= performance.now()) this.#entries.delete(key);
    }
    const known = this.#entries.get(question);
    if (known !== undefined) return known.answer;
    if (this.#entries.size >= questionsMax) {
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
