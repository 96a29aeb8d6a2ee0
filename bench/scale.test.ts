/** The `scale` suite computes its figures from raw measurements. */

import { describe, expect, test } from 'vitest';
import { figureNames, figuresOf, messagesName, pairsName } from './scale/figures.ts';
import { mediansOf, merged, type Raw } from './scale/raw.ts';
import { figureTable } from './scale/report.ts';

const raw: Raw = {
  lingeringPairsPerS: 400_000,
  handOverP50Ms: 0.24,
  freshP50Ms: 0.2,
  [messagesName({ voters: 3 })]: 6,
  [messagesName({ voters: 9, replicas: 3 })]: 2,
  [pairsName({ voters: 3 })]: 40_000,
  [pairsName({ voters: 7 })]: 18_000,
  [pairsName({ voters: 7, replicas: 3 })]: 32_000,
  bytesPerHeldLock: 390,
  bytesPerWaiter: 1_600,
  idleCpuMsPerS: 2,
  idleHoldingCpuMsPerS: 2.4,
  acquireP50Ms: 0.2,
  acquireHoldingP50Ms: 0.21,
  jobs2000CpuMs: 400,
  jobs5000CpuMs: 1_100,
  schedulesCpuMs: 600,
  singletonsCpuMs: 400,
  schedulesHeapMb: 90,
};

describe('figures', () => {
  test('are computed from the raw measurements', () => {
    const expected = {
      lingeringPairsPerS: 400_000,
      handOverOverFresh: 1.2,
      messages9Replicas3Over3: 1 / 3,
      pairs7Over3: 0.45,
      pairs7Replicas3Over3: 0.8,
      bytesPerHeldLock: 390,
      bytesPerWaiter: 1_600,
      idleCpuHolding100kOverNone: 1.2,
      acquireHolding100kOverNone: 1.05,
      cpuMsFor2kJobs: 400,
      cpu5kJobsOver2k: 2.75,
      cpuSchedulesOverSingletons: 1.5,
      megabytesFor2kSchedules: 90,
    };
    const figures = figuresOf(raw);
    expect(Object.keys(figures)).toEqual(Object.keys(expected));
    for (const name of figureNames) expect(figures[name], name).toBeCloseTo(expected[name]);
  });

  test('are null if an input was not measured', () => {
    const { freshP50Ms: _, ...without } = raw;
    expect(figuresOf(without).handOverOverFresh).toBeNull();
    expect(Object.values(figuresOf({}))).toEqual(figureNames.map(() => null));
  });

  test('appear in a table', () => {
    const table = figureTable(figuresOf(raw), [figuresOf(raw), figuresOf({})]);
    expect(table).toMatch(/cached lock.* 400,000/);
    expect(table).toMatch(/per waiter.* 1,600/);
  });
});

describe('raw measurements', () => {
  test('are merged round by round', () => {
    expect(merged([{ a: 1 }, { a: 2 }], [{ b: 3 }])).toEqual([{ a: 1, b: 3 }, { a: 2 }]);
  });

  test('are summarized as the median of the rounds that include them', () => {
    expect(mediansOf([{ a: 1, b: 7 }, { a: 5 }, { a: 2 }])).toEqual({ a: 2, b: 7 });
  });
});
