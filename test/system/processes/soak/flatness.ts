/** Decides whether a process leaks, based on its samples and on the IDs in its heap snapshot. */

/** How much each figure may grow from the first window to the last. */
const warmGrowthMax = {
  'heap without code, KiB': 256,
  'buffers, KiB': 128,
  handles: 10,
  descriptors: 10,
  // A histogram or a reason gets its series when it is first used.
  series: 30,
  'files in the directory': 3,
};

/** In a shorter run, the bounded caches still fill after the first window. */
const warmSecondsMin = 1_200;
const coldGrowthMax = { ...warmGrowthMax, 'heap without code, KiB': 6_144, 'buffers, KiB': 2_048 };

/** The bounded lists of recent changes and rounds may name this many of the latest departures. */
export const recentCount = 64;

/** A peer also keeps its last 32 refusals, however old they are. */
const earlyIdsMax = 32;

export type Sample = Readonly<Record<keyof typeof warmGrowthMax, number>>;

export interface Trend {
  readonly figure: keyof Sample;
  readonly first: number;
  readonly last: number;
  readonly growthMax: number;
  readonly isFlat: boolean;
}

/**
 * Compares the least value in the second sixth of the samples with that in the last sixth. Calls
 * under way and caches that empty themselves add only peaks, but a leak raises the least value.
 */
export function trendsOf(samples: readonly Sample[], seconds: number): Trend[] {
  const size = Math.floor(samples.length / 6);
  const bounds = seconds < warmSecondsMin ? coldGrowthMax : warmGrowthMax;
  return (Object.keys(bounds) as (keyof Sample)[]).map((figure) => {
    const values = samples.map((sample) => sample[figure]);
    const first = Math.min(...values.slice(size, 2 * size));
    const last = Math.min(...values.slice(values.length - size));
    const growthMax = bounds[figure];
    return { figure, first, last, growthMax, isFlat: last - first <= growthMax };
  });
}

/** The ids of early departures in a heap snapshot, if it has too many. `departed` is by time. */
export function leakedIds(snapshot: string, departed: readonly string[]): string[] {
  const early = departed.slice(0, -recentCount).filter((id) => snapshot.includes(id));
  return early.length > earlyIdsMax ? early : [];
}
