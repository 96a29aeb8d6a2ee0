/** The deploy table notices each way in which a version can handle a lasting fault worse. */

import { expect, test } from 'vitest';
import { worseLockouts } from './lockouts.ts';

const healthy = { lockedOut: [], isOutage: false, hasSplitBrain: false };
const lockout = { ...healthy, lockedOut: ['x'] };

test.each([
  [['lockouts', 'hosts'], healthy, lockout],
  [['hosts'], lockout, { ...lockout, lockedOut: ['x', 'y'] }],
  [['outages'], lockout, { ...lockout, isOutage: true }],
  [['split brains'], healthy, { ...healthy, hasSplitBrain: true }],
])('more %s are a regression, and fewer are not', (names, better, worse) => {
  expect(worseLockouts([healthy, worse], [healthy, better])).toEqual(names);
  expect(worseLockouts([healthy, better], [healthy, worse])).toEqual([]);
});
