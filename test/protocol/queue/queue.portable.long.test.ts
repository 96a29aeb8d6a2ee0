/** Compares the queue with two arrays: the ranked places, and the waiting places. */

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { nextConflicting, Place, Queue } from '../../../src/protocol/queue/queue.ts';

const anyStep = fc.tuple(
  fc.constantFrom('exclusive', 'shared', 'rank', 'rankFirst', 'share', 'remove'),
  fc.nat(50),
);

function expectOrder(queue: Queue<number>, ranked: Place<number>[], rest: Place<number>[]): void {
  for (const mode of ['exclusive', 'shared'] as const) {
    const probe = new Place(0, { name: 'x', mode }, null);
    const conflicts = (place: Place<number>): boolean => place.isExclusive || probe.isExclusive;
    const found: number[] = [];
    for (let at = queue.firstConflicting(probe); at; at = nextConflicting(at, probe))
      found.push(at.item);
    expect(found).toEqual([...ranked, ...rest].filter(conflicts).map(({ item }) => item));
    expect(queue.firstUnrankedConflicting(probe)?.item).toBe(rest.find(conflicts)?.item);
  }
  expect(queue.size).toBe(ranked.length + rest.length);
}

test('keeps ranked places in their order, and the others behind them by priority', () => {
  fc.assert(
    fc.property(fc.array(anyStep, { minLength: 30 }), (steps) => {
      let ranked: Place<number>[] = [];
      let waiting: Place<number>[] = [];
      const keyOf = (item: number): number => (ranked.some((at) => at.item === item) ? -1 : item);
      const queue = new Queue<number>((one, other) => keyOf(one) < keyOf(other));
      steps.forEach(([type, number], index) => {
        const place = [...ranked, ...waiting][number % queue.size];
        if (type === 'exclusive' || type === 'shared') {
          const added = new Place(number * 1_000 + index, { name: 'x', mode: type }, null);
          queue.add(added);
          waiting = [...waiting, added].sort((one, other) => one.item - other.item);
        } else if (place !== undefined) {
          queue[type](place);
          const stays = (other: Place<number>): boolean => type === 'share' || other !== place;
          ranked = ranked.filter(stays);
          waiting = waiting.filter(stays);
          if (type === 'rank') ranked.push(place);
          if (type === 'rankFirst') ranked.unshift(place);
        }
        expectOrder(queue, ranked, waiting);
      });
    }),
  );
});
