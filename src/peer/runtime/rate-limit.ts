/** Passes one event of each kind per interval, and counts the suppressed events. */

import { Table } from '../../protocol/collections/table.ts';

export class RateLimit {
  readonly #intervalMs: number;
  readonly #kindsMax: number;
  readonly #kinds = new Table<string, { readonly at: number; suppressed: number }>();

  /** @param kindsMax beyond so many, the oldest kind is forgotten, and its next event passes */
  constructor(intervalMs: number, kindsMax: number = 1_000) {
    this.#intervalMs = intervalMs;
    this.#kindsMax = kindsMax;
  }

  /**
   * @param admit a further limit, for an event that this limit would pass
   * @returns how many events of the kind were suppressed, or `null` to suppress this event
   */
  pass(kind: string, nowMs: number, admit?: () => boolean): number | null {
    const last = this.#kinds.get(kind);
    if (last !== undefined && nowMs - last.at < this.#intervalMs) {
      last.suppressed++;
      return null;
    }
    if (admit?.() === false) return null;
    this.#kinds.delete(kind);
    this.#kinds.set(kind, { at: nowMs, suppressed: 0 });
    this.#kinds.keepNewest(this.#kindsMax);
    return last?.suppressed ?? 0;
  }
}
