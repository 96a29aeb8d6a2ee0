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

export const capacityLoads = [
  { name: 'nearlyFull', title: 'nearly full', callers: 204 },
  { name: 'halfEmpty', title: 'half empty', callers: 100 },
] as const;

const capacityBaselines = [
  { key: 'redis', name: 'RedisSemaphore', title: 'redis-semaphore' },
  { key: 'released', name: 'Released', title: 'last release' },
];

const capacityCosts = [
  { key: 'cpuPerCallMs', name: 'Cpu', title: 'CPU per call' },
  { key: 'waitP99Ms', name: 'WaitP99', title: 'p99 wait' },
  { key: 'waitMeanMs', name: 'WaitMean', title: 'mean wait' },
];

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
  ...capacityLoads.flatMap((load) =>
    capacityBaselines.flatMap((baseline) =>
      capacityCosts.map(
        (cost): Figure => ({
          name: `${load.name}${cost.name}Over${baseline.name}`,
          title: `${cost.title} ÷ ${baseline.title}: ${load.title}`,
          of: (raw) =>
            ratio(
              raw[`${load.name}.current.${cost.key}`],
              raw[`${load.name}.${baseline.key}.${cost.key}`],
            ),
        }),
      ),
    ),
  ),
];

function counted(permits: number): string {
  return permits === 1 ? '1 permit' : `${permits.toLocaleString('en')} permits`;
}
