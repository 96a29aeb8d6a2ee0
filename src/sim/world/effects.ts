/**
 * Counts the effects that faults actually have. For example, cutting a link has no effect if no
 * message is sent on it.
 */

/** A kind of effect, e.g. `messages lost`. */
export type Effect =
  | 'clocks jumped'
  | 'connections half-open'
  | 'duplicates refused'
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
  | 'processes restarted'
  | 'processes suspended';

export class Effects {
  readonly counts: Map<Effect, number> = new Map();

  count(effect: Effect): void {
    this.counts.set(effect, this.of(effect) + 1);
  }

  of(effect: Effect): number {
    return this.counts.get(effect) ?? 0;
  }
}
