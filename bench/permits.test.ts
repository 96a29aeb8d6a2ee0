/** Checks how the `permits` suite computes its figures from grants and costs. */

import { describe, expect, test } from 'vitest';
import type { Grants } from './calls.ts';
import { judgeBacklog } from './permits/backlog.ts';
import { permitFigures } from './permits/figures.ts';
import type { Raw } from './scale/raw.ts';

const span = { fromMs: 100, untilMs: 200 };

/** One instance's grants, each as its grant and release times. */
function held(...holds: readonly (readonly [number, number])[]): Grants {
  return Float64Array.from(holds.flatMap((hold) => [0, ...hold]));
}

describe('a backlog', () => {
  test('counts only the part of each grant that is within the span', () => {
    const instances = [held([0, 40], [50, 150], [150, 200]), held([175, 275], [300, 400])];
    expect(judgeBacklog(instances, 2, span)).toEqual({
      inUsePercent: 62.5,
      permitsPerS: 17.5,
      fewestPercent: 25 / 1.75,
      holdersMax: 2,
    });
  });

  test('shows an instance that starves', () => {
    expect(judgeBacklog([held([100, 200]), held([200, 300])], 1, span).fewestPercent).toBe(0);
  });

  test('allows a grant at the moment of a release', () => {
    expect(judgeBacklog([held([150, 200]), held([100, 150])], 1, span).holdersMax).toBe(1);
  });

  test('fails with more holders than permits, even outside the span', () => {
    const instances = [held([0, 50]), held([10, 60]), held([49, 70])];
    expect(() => judgeBacklog(instances, 2, span)).toThrow('3 callers held a permit at once');
  });
});

describe('the permit figures', () => {
  const figuresNamed = (name: string, raw: Raw): readonly unknown[] =>
    permitFigures.filter((figure) => figure.name === name).map(({ of }) => of(raw));

  test.each([
    [300, 100, 3],
    [310, 100, 3.1],
    [300, -5, null],
    [-5, 100, null],
  ])('a permit of %d µs and a lock of %d µs give %s', (permitUs, lockUs, ...expected) => {
    const raw = { 'burst1024.permitUs': permitUs, 'burst1024.lockUs': lockUs };
    expect(figuresNamed('burst1024PermitOverLock', raw)).toEqual(expected);
  });

  test('include the share of permits in use under a backlog', () => {
    const raw = { 'backlog32.inUsePercent': 95, 'backlog500.inUsePercent': 89 };
    expect(figuresNamed('backlog32InUsePercent', raw)).toEqual([95]);
    expect(figuresNamed('backlog500InUsePercent', raw)).toEqual([89]);
  });

  test.each([
    [1_000, 1_600],
    [1_600, 1_000],
  ])('use the faster Redis client as the baseline, at rates of %d and %d', (plain, pipelined) => {
    const raw = {
      'lockmesh.permitsPerS': 1_200,
      'redis.permitsPerS': plain,
      'redisPipelined.permitsPerS': pipelined,
    };
    expect(figuresNamed('permitsOverRedisSemaphore', raw)).toEqual([0.75]);
  });

  test('have no ratio without Redis', () => {
    const raw = { 'lockmesh.permitsPerS': 1_200 };
    expect(figuresNamed('permitsOverRedisSemaphore', raw)).toEqual([null]);
  });
});
