import { expect, test } from 'vitest';
import { keyOf } from './canonical.ts';

test.each([
  ['the value of a field', { count: 0 }, { count: 1 }],
  ['which optional field is set', { isOrphan: true }, { isAdvisory: true }],
  ['the sign of an infinite time', { limit: Infinity }, { limit: -Infinity }],
  ['the order of a set', new Set([1, 2]), new Set([2, 1])],
  ['where a list ends', [[1], [2, 3]], [[1, 2], [3]]],
  ['a field whose name is ignored only elsewhere', { holders: 1 }, { holders: 2 }],
])('the key covers %s', (_, one, other) => {
  expect(keyOf({ added: one })).not.toBe(keyOf({ added: other }));
  expect(keyOf({ added: one })).toBe(keyOf({ added: structuredClone(one) }));
});

test('the key omits a field that only explains an error', () => {
  expect(keyOf({ replies: [{ repliedAt: 1 }] })).toBe(keyOf({ replies: [{ repliedAt: 2 }] }));
});

test('the key covers a cycle of plain objects', () => {
  const cycleOf = (count) => {
    const claim = { round: { count } };
    claim.round.claim = claim;
    return claim;
  };
  expect(keyOf(cycleOf(1))).toBe(keyOf(cycleOf(1)));
  expect(keyOf(cycleOf(1))).not.toBe(keyOf(cycleOf(2)));
});
