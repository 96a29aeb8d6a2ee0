/**
 * The figures of the suite permits: their loads, and how they are calculated.
 */

import { type Figure, ratio } from '../steps.ts';
import type { BacklogLoad } from './backlog.ts';
import type { FreeLoad } from './free.ts';

export const freeLoads: readonly FreeLoad[] = (['series', 'burst'] as const).flatMap((pattern) =>
  [1, 2, 32, 500, 1_024].map((permits) => ({ pattern, permits })),
);

/** Each of the three processes has enough callers to use all permits. */
export const backlogLoads: readonly BacklogLoad[] = [32, 500].map((permits) => ({
  permits,
  callers: 3 * permits,
  workMs: 100,
}));

export const rateLoad: BacklogLoad = { permits: 32, callers: 300, workMs: 20 };

const patternTitles = { series: 'sequential', burst: 'all at once' };

export const permitFigures: readonly Figure[] = [
  ...freeLoads.map(({ pattern, permits }): Figure => {
    const name = `${pattern}${permits}`;
    return {
      name: `${name}PermitOverLock`,
      title: `CPU, free permit ÷ free lock: ${patternTitles[pattern]}, ${counted(permits)}`,
      of: (raw) => ratio(raw[`${name}.permitUs`], raw[`${name}.lockUs`]),
    };
  }),
  ...backlogLoads.map(
    ({ permits }): Figure => ({
      name: `backlog${permits}InUsePercent`,
      title: `% of permits in use under a backlog: ${counted(permits)}`,
      of: (raw) => raw[`backlog${permits}.inUsePercent`] ?? null,
    }),
  ),
  {
    name: 'permitsOverRedisSemaphore',
    title: 'permits/s ÷ redis-semaphore: 300 callers, 32 permits',
    of: (raw) => {
      const rivals = ['redis', 'redisPipelined'].map((name) => raw[`${name}.permitsPerS`]);
      return ratio(raw['lockmesh.permitsPerS'], Math.max(...rivals.map((rate) => rate ?? 0)));
    },
  },
];

function counted(permits: number): string {
  return permits === 1 ? '1 permit' : `${permits.toLocaleString('en')} permits`;
}
