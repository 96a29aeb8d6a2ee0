/**
 * Tasks are ordered by time, and then by insertion order.
 */

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Task } from '../../../src/sim/world/schedule.ts';
import { Schedule } from '../../../src/sim/world/schedule.ts';

function task(atUs: number, detail: string): Task {
  return { atUs, kind: 'fault', actor: null, detail, run() {} };
}

test('tasks are taken by time, then in insertion order, and canceled tasks are skipped', () => {
  fc.assert(
    fc.property(fc.array(fc.record({ atUs: fc.nat(20), isCancelled: fc.boolean() })), (wishes) => {
      const schedule = new Schedule();
      wishes.forEach(({ atUs, isCancelled }, index) => {
        schedule.add(task(atUs, String(index))).isCanceled = isCancelled;
      });
      const expected = wishes
        .map(({ atUs, isCancelled }, index) => ({ atUs, isCancelled, index }))
        .filter(({ isCancelled }) => !isCancelled)
        .toSorted((one, other) => one.atUs - other.atUs || one.index - other.index)
        .map(({ index }) => String(index));
      const taken: unknown[] = [];
      for (let next = schedule.take(); next !== undefined; next = schedule.take()) {
        taken.push(next.detail);
      }
      expect(taken).toEqual(expected);
    }),
  );
});

test('a task that is added between takes is ordered correctly', () => {
  const schedule = new Schedule();
  schedule.add(task(10, 'ten'));
  schedule.add(task(30, 'thirty'));
  expect(schedule.take()?.detail).toBe('ten');
  schedule.add(task(20, 'twenty'));
  expect(schedule.take()?.detail).toBe('twenty');
  expect(schedule.take()?.detail).toBe('thirty');
  expect(schedule.take()).toBeUndefined();
});
