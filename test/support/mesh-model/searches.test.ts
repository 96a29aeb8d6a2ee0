/** Tests which messages the deadlock check counts as part of a probe's first lap. */

import { expect, test } from 'vitest';
import { firstLapEndOf } from './searches.ts';

const cycle = [
  { peer: 'a', round: 2, via: 1, voter: 'c' },
  { peer: 'b', round: 4, via: 3, voter: 'd' },
];
const path = cycle.slice(0, 1);
const probe = { message: { type: 'probe', round: 2, path }, from: 'a', by: 'd', at: 10 };
const chase = { message: { type: 'chase', round: 3, path }, from: 'd', by: 'b', at: 20 };

test('the first lap ends with the last message along the cycle', () => {
  expect(firstLapEndOf({ first: [probe] } as never, cycle as never)).toBe(10);
  expect(firstLapEndOf({ first: [probe, chase] } as never, cycle as never)).toBe(20);
});

test.each([
  ['PROBE to a different voter', { ...probe, by: 'e' }],
  ['CHASE from a different voter', { ...chase, from: 'e' }],
  ['CHASE to a different peer', { ...chase, by: 'e' }],
  ['CHASE for a different round', { ...chase, message: { ...chase.message, round: 5 } }],
])('a late %s does not extend the first lap', (_, branch) => {
  const first = [probe, chase, { ...branch, at: 30 }];
  expect(firstLapEndOf({ first } as never, cycle as never)).toBe(20);
});
