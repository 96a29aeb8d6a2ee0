/** A program that keeps making calls while no time passes is reported and stopped. */

import { describe, expect, test } from 'vitest';
import {
  CallLoopDetector,
  callsPerTaskMax,
  refusalsPerTaskMax,
} from '../../../src/sim/world/call-loop-detector.ts';

describe('CallLoopDetector.note()', () => {
  test.each([
    [callsPerTaskMax, false],
    [refusalsPerTaskMax, true],
  ])('allows %i calls at one instant, and no more', (most, isRefused) => {
    const detector = new CallLoopDetector();
    const told: string[] = [];
    detector.onEndlessLoop = (name, count, site) => told.push(`${name} ${count} ${site}`);
    for (let count = 0; count < most; count += 1) detector.note({ name: 'a', isRefused }, 7);
    expect(told).toEqual([]);
    expect(detector.note({ name: 'a', isRefused }, 7)).toBeInstanceOf(Promise);
    expect(told).toHaveLength(1);
    expect(told[0]).toMatch(
      new RegExp(`^a ${most} test.sim.world.call-loop-detector\\.test\\.ts:\\d+:\\d+$`),
    );
  });

  test('restarts its count after each task', () => {
    const detector = new CallLoopDetector();
    let told = 0;
    for (let count = 0; count < 3 * refusalsPerTaskMax; count += 1) {
      const tasks = Math.floor(count / refusalsPerTaskMax);
      if (detector.note({ name: 'a', isRefused: true }, tasks) !== undefined) told += 1;
    }
    expect(told).toBe(0);
  });
});
