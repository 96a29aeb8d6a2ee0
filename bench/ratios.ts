/**
 * The ratios by which lockmesh is judged. `null` where a figure is missing.
 */

import type { MeasureName } from './measure-names.ts';
import type { Medians } from './results.ts';
import type { SystemName } from './system-names.ts';

/** What a run is judged by, in the order in which it is printed. */
export const ratioNames = [
  'acquireOverFloor',
  'acquireOverRedis',
  'pairsOverRedis',
  'pairsOverRedlock3',
  'cpuOverRedlock3',
  'pairOverRedis',
  'pairsOverPipelinedRedis',
  'contendedSlowestOverFastest',
  'fiveP99OverP50',
  'fiveContendedOverThree',
] as const;

export type RatioName = (typeof ratioNames)[number];
export type Ratios = Readonly<Record<RatioName, number | null>>;

export function ratiosOf(medians: Medians, rounds: readonly Medians[] = []): Ratios {
  const of = (system: SystemName, measure: MeasureName, figure: string): number =>
    medians[system]?.[measure]?.[figure] ?? Number.NaN;
  const acquire = of('lockmesh-3', 'sequential', 'acquireP50Ms');
  const pairs = of('lockmesh-3', 'in64', 'pairsPerS');
  const grants = of('lockmesh-3', 'contended', 'grantsPerS');
  const cpu = of('lockmesh-3', 'in64', 'cpuSPer10kPairs');
  const five = of('lockmesh-5', 'sequential', 'acquireP50Ms');
  const rates = rounds.flatMap((round) => round['lockmesh-3']?.contended?.grantsPerS ?? []);
  return allOrNull({
    acquireOverFloor: acquire / of('floor-two', 'sequential', 'acquireP50Ms'),
    acquireOverRedis: acquire / of('redis', 'sequential', 'acquireP50Ms'),
    pairsOverRedis: pairs / of('redis', 'in64', 'pairsPerS'),
    pairsOverRedlock3: pairs / of('redlock-3', 'in64', 'pairsPerS'),
    cpuOverRedlock3: cpu / of('redlock-3', 'in64', 'cpuSPer10kPairs'),
    pairOverRedis:
      of('lockmesh-3', 'sequential', 'pairP50Ms') / of('redis', 'sequential', 'pairP50Ms'),
    pairsOverPipelinedRedis: pairs / of('redis-pipelined', 'in64', 'pairsPerS'),
    contendedSlowestOverFastest:
      rates.length > 1 ? Math.min(...rates) / Math.max(...rates) : Number.NaN,
    fiveP99OverP50: of('lockmesh-5', 'sequential', 'acquireP99Ms') / five,
    fiveContendedOverThree: of('lockmesh-5', 'contended', 'grantsPerS') / grants,
  });
}

function allOrNull(ratios: Readonly<Record<RatioName, number>>): Ratios {
  const entries = ratioNames.map((name) => {
    const ratio = ratios[name];
    return [name, Number.isFinite(ratio) ? ratio : null] as const;
  });
  return Object.fromEntries(entries) as Ratios;
}
