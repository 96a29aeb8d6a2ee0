/** The demo's register reports each exclusion violation, unless the holder was paused or killed. */

import { expect, test } from 'vitest';
import { Register } from '../../../../src/tools/cli/demo/register.ts';

/** A register whose critical section worker a has entered with token 1. */
function entered() {
  const troubles: string[] = [];
  const register = new Register((what) => troubles.push(what));
  const [a, b] = [register.addVisitor('a', 100), register.addVisitor('b', 101)];
  register.answer(a, { type: 'enter', token: 1 });
  return { register, troubles, a, b };
}

test('reports two simultaneous holders, even if one was paused during an earlier hold', () => {
  const { register, troubles, a, b } = entered();
  register.pause(a);
  register.answer(a, { type: 'leave', token: 1, held: true });
  register.answer(a, { type: 'enter', token: 2 });
  register.answer(b, { type: 'enter', token: 3 });
  expect(troubles).toEqual(['b acquired the lock while a still held it']);
  expect(register.violationCount).toBe(1);
});

test('lets a worker follow a killed holder, but only with a greater token', () => {
  const { register, troubles, a, b } = entered();
  register.markKilled(a);
  expect(register.answer(b, { type: 'enter', token: 1 })).toBe(false);
  expect(register.answer(b, { type: 'enter', token: 2 })).toBe(true);
  expect(troubles).toEqual(['b used token 1 after token 1']);
});

test.each([
  [false, []],
  [true, ['a lost the lock but still reported it as held']],
])('fences a paused holder, and if it wakes with held %s, reports %j', (held, expected) => {
  const { register, troubles, a, b } = entered();
  register.pause(a);
  register.answer(b, { type: 'enter', token: 2 });
  expect(register.answer(a, { type: 'write', token: 1 })).toBe(false);
  register.answer(a, { type: 'leave', token: 1, held });
  expect(troubles).toEqual(expected);
});
