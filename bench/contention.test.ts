/** Checks the statistics that are computed from the contenders' grants. */

import { describe, expect, test } from 'vitest';
import { judge, shared } from './measures/contention.ts';

/** One process's grants, each as its grant and release times. */
function grants(...each: readonly (readonly [number, number])[]): Float64Array {
  return Float64Array.from(each.flat());
}

describe('contenders', () => {
  test('are spread across processes as evenly as possible', () => {
    expect(shared(8, 3)).toEqual([3, 3, 2]);
    expect(shared(10_000, 3)).toEqual([3_334, 3_333, 3_333]);
    expect(shared(1, 3)).toEqual([1, 0, 0]);
  });
});

describe('grant statistics', () => {
  const span = { fromMs: 100, untilMs: 200 };

  test('count only the grants within the time span', () => {
    const one = grants([95, 95], [110, 111], [150, 150]);
    const other = grants([120, 121], [201, 201]);
    expect(judge([one, other], span).grantsPerS).toBe(30);
  });

  test('measure a handoff from a release to the next grant on any instance', () => {
    const one = grants([110, 112], [130, 131]);
    const other = grants([115, 116]);
    const { handoffP50Ms, handoffP99Ms, overlaps } = judge([one, other], span);
    expect(handoffP50Ms).toBe(3);
    expect(handoffP99Ms).toBe(14);
    expect(overlaps).toBe(0);
  });

  test('count an overlap if a grant precedes the previous release', () => {
    expect(judge([grants([110, 120]), grants([119, 121])], span).overlaps).toBe(1);
  });
});
