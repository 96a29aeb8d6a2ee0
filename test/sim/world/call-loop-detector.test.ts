/**
 * Asking again and again while no time passes is told, and ends.
 */

import { describe, expect, test } from 'vitest';
import {
  CallLoopDetector,
  callsPerTaskMax,
  refusalsPerTaskMax,
} from '../../../src/sim/world/call-loop-detector.ts';

describe('Asks.note()', () => {
  test.each([
    [callsPerTaskMax, false],
    [refusalsPerTaskMax, true],
  ])('lets %i go on at one instant, and no more', (most, isRefused) => {
    const asks = new CallLoopDetector();
    const told: string[] = [];
    asks.onEndlessLoop = (name, count, site) => told.push(`${name} ${count} ${site}`);
    for (let count = 0; count < most; count += 1) asks.note({ name: 'a', isRefused }, 7);
    expect(told).toEqual([]);
    expect(asks.note({ name: 'a', isRefused }, 7)).toBeInstanceOf(Promise);
    expect(told).toHaveLength(1);
    expect(told[0]).toMatch(new RegExp(`^a ${most} test/sim/world/asks\\.test\\.ts:\\d+:\\d+$`));
  });

  test('restarts its count after each task', () => {
    const asks = new CallLoopDetector();
    let told = 0;
    for (let count = 0; count < 3 * refusalsPerTaskMax; count += 1) {
      const tasks = Math.floor(count / refusalsPerTaskMax);
      if (asks.note({ name: 'a', isRefused: true }, tasks) !== undefined) told += 1;
    }
    expect(told).toBe(0);
  });
});
