/** The benchmark computes its ratios from the right figures, and medians from the right rounds. */

import { describe, expect, test } from 'vitest';
import { ratioNames, ratiosOf } from './ratios.ts';
import { type Medians, Results } from './results.ts';

const medians: Medians = {
  'floor-two': { sequential: { acquireP50Ms: 0.05 } },
  'redis-pipelined': { in64: { pairsPerS: 40_000 } },
  'lockmesh-5': {
    sequential: { acquireP50Ms: 0.1, acquireP99Ms: 0.3 },
    contended: { grantsPerS: 3_000 },
  },
  'lockmesh-3': {
    sequential: { acquireP50Ms: 0.06, pairP50Ms: 0.08 },
    in64: { pairsPerS: 60_000, cpuSPer10kPairs: 0.2 },
    contended: { grantsPerS: 12_000 },
  },
  redis: { sequential: { acquireP50Ms: 0.12, pairP50Ms: 0.2 }, in64: { pairsPerS: 30_000 } },
  'redlock-3': { in64: { pairsPerS: 6_000, cpuSPer10kPairs: 2 } },
};

describe('ratios', () => {
  test('compare lockmesh with three voters to the other systems', () => {
    const expected = {
      acquireOverFloor: 1.2,
      acquireOverRedis: 0.5,
      pairsOverRedis: 2,
      pairsOverRedlock3: 10,
      cpuOverRedlock3: 0.1,
      pairOverRedis: 0.4,
      pairsOverPipelinedRedis: 1.5,
      contendedSlowestOverFastest: 0.5,
      fiveP99OverP50: 3,
      fiveContendedOverThree: 0.25,
    };
    const rounds = [medians, { 'lockmesh-3': { contended: { grantsPerS: 6_000 } } }];
    const ratios = ratiosOf(medians, rounds);
    expect(Object.keys(ratios)).toEqual(Object.keys(expected));
    for (const name of ratioNames) expect(ratios[name], name).toBeCloseTo(expected[name]);
  });

  test('are null if a system was not measured', () => {
    const { redis: _, ...withoutRedis } = medians;
    const ratios = ratiosOf(withoutRedis);
    expect(ratios).toMatchObject({ acquireOverRedis: null, pairsOverRedis: null });
    expect(ratios.pairsOverRedlock3).not.toBeNull();
    expect(Object.values(ratiosOf({}))).toEqual(ratioNames.map(() => null));
  });
});

describe('results', () => {
  const results = new Results();
  for (const [at, pairsPerS] of [10, 1_000, 20].entries()) {
    const figures = { pairsPerS, overlaps: at };
    results.add({ system: 'redis', measure: 'in64', round: at + 1, figures });
  }
  results.add({ system: 'redis', measure: 'sequential', round: 1, figures: { pairsPerS: 5 } });

  test('are the medians over the rounds, for each measurement', () => {
    expect(results.medians().redis?.in64).toEqual({ pairsPerS: 20, overlaps: 1 });
    expect(results.medians().redis?.sequential).toEqual({ pairsPerS: 5 });
  });

  test('can be read for a single round', () => {
    expect(results.round(2)).toEqual({ redis: { in64: { pairsPerS: 1_000, overlaps: 1 } } });
  });

  test('report the worst value across all rounds', () => {
    expect(results.worst('redis', 'overlaps')).toBe(2);
    expect(results.worst('redlock-3', 'overlaps')).toBe(0);
  });
});
