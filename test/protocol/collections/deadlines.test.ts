/** Compares the deadline heap with a sorted list. */

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Deadlines } from '../../../src/protocol/collections/deadlines.ts';
import { openBundle } from '../../support/open-bundle.ts';

const file = 'src/protocol/collections/deadlines.ts';
const { Deadlines: OpenDeadlines } = await openBundle(file, new Map());

test('returns only pending items, ordered by deadline and then by insertion', () => {
  const anyStep = fc.tuple(fc.constantFrom('add', 'add', 'take', 'end'), fc.nat(20));
  fc.assert(
    fc.property(fc.array(anyStep, { maxLength: 200, size: 'max' }), (steps) => {
      const list: { at: number }[] = [];
      const deadlines = new Deadlines<{ at: number }>((item) => list.includes(item));
      for (const [type, number] of steps) {
        const item = { at: number === 20 ? Infinity : number };
        if (type === 'add') {
          list.splice(list.findLastIndex(({ at }) => at <= item.at) + 1, 0, item);
          deadlines.add(item.at, item);
        } else if (type === 'take') {
          const due = deadlines.takeDue(item.at);
          expect(due).toBe(list[0] && list[0].at <= item.at ? list.shift() : undefined);
        } else list.splice(number, 1);
        expect(deadlines.nextAt()).toBe(list[0]?.at ?? Infinity);
      }
    }),
  );
});

test('ended items do not pile up behind a pending one', () => {
  const deadlines = new OpenDeadlines((item) => item % 10_000 === 0);
  for (let item = 0; item < 30_000; item++) deadlines.add(item, item);
  expect(deadlines._heap.length).toBeLessThan(1_100);
  expect([1, 2, 3].map(() => deadlines.takeDue(Infinity))).toEqual([0, 10_000, 20_000]);
});

test('ended items are dropped even if no further item is added', () => {
  let isOver = false;
  const deadlines = new OpenDeadlines((item) => item === 0 || !isOver);
  for (let item = 0; item < 5_000; item++) deadlines.add(item, item);
  isOver = true;
  for (let step = 0; step < 7_000; step++) deadlines.nextAt();
  expect(deadlines._heap.length).toBe(1);
});
