/** Counts the effects of faults that only the mesh model can see. The world counts the others. */

export type ModelEffect =
  | 'leases expired'
  | 'links closed as silent'
  | 'processes paused past their lease'
  | 'records lost in a founding'
  | 'records lost with a quorum'
  | 'votes forgotten';

export type EffectCounts = ReadonlyMap<string, number>;

export class ModelEffects {
  readonly counts: Map<ModelEffect, number> = new Map();

  count(effect: ModelEffect, times = 1): void {
    if (times > 0) this.counts.set(effect, this.of(effect) + times);
  }

  of(effect: ModelEffect): number {
    return this.counts.get(effect) ?? 0;
  }
}

/** Adds up the counts of each effect, and sorts the effects by name. */
export function sumEffects(all: readonly EffectCounts[]): Readonly<Record<string, number>> {
  const sums = new Map<string, number>();
  for (const counts of all) {
    for (const [effect, count] of counts) sums.set(effect, (sums.get(effect) ?? 0) + count);
  }
  return Object.fromEntries([...sums].sort(([one], [other]) => (one < other ? -1 : 1)));
}
