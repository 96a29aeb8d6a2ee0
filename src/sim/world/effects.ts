/**
 * Counts the effects that faults actually have. For example, cutting a link has no effect if no
 * message is sent on it.
 */

/** A kind of effect, e.g. `messages lost`. */
export type Effect =
  | 'clocks jumped'
  | 'connections half-open'
  | 'connections lost'
  | 'dials refused'
  | 'dials swallowed'
  | 'duplicates refused'
  | 'leases expired'
  | 'links closed as silent'
  | 'members joined'
  | 'messages corrupted'
  | 'messages held'
  | 'messages lost'
  | 'messages oversized'
  | 'messages reordered'
  | 'messages repeated'
  | 'messages replayed'
  | 'messages truncated'
  | 'peers refused for their options'
  | 'processes exited with an error'
  | 'processes killed'
  | 'processes paused past their lease'
  | 'processes restarted'
  | 'processes suspended'
  | 'records lost in a founding'
  | 'records lost with a quorum'
  | 'votes forgotten';

export class Effects {
  readonly #counts = new Map<Effect, number>();

  count(effect: Effect, times = 1): void {
    if (times > 0) this.#counts.set(effect, (this.#counts.get(effect) ?? 0) + times);
  }

  of(effect: Effect): number {
    return this.#counts.get(effect) ?? 0;
  }

  /** Returns all counts, sorted by effect name. */
  all(): Readonly<Record<string, number>> {
    return Object.fromEntries([...this.#counts].sort(([one], [other]) => (one < other ? -1 : 1)));
  }
}
