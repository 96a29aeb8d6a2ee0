/** Allows one event of each kind per interval, and counts the suppressed events. */

import { Table } from '../../protocol/collections/table.ts';

export class RateLimit {
  readonly #intervalMs: number;
  readonly #kindsMax: number;
  readonly #kinds = new Table<string, { readonly at: number; suppressed: number }>();

  /**
   * @param kindsMax maximum number of kinds to track. Beyond it, the oldest kind is forgotten, and
   * its next event is allowed.
   */
  constructor(intervalMs: number, kindsMax: number = 1_000) {
    this.#intervalMs = intervalMs;
    this.#kindsMax = kindsMax;
  }

  /**
   * @param admit an additional check, called only for an event that this limit would allow
   * @returns the number of suppressed events of this kind, or `null` to suppress this event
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
