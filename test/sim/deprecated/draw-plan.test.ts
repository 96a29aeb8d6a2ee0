/** `drawPlan()` validates its options. */

import { expect, test } from 'vitest';
import { type DrawOptions, drawPlan } from '../../../src/sim/deprecated/draw-plan.ts';

test.each<[unknown, RegExp]>([
  [null, /the options must be an object, received null/],
  [{ voter: 3 }, /unknown option "voter"\. Valid options: .*voters/],
  [{ voters: 0 }, /voters must be an integer from 1 to \d+, received 0/],
  [{ strategy: 'toString' }, /unknown strategy "toString"\. Use one of calm, /],
  [{ faults: ['acquire'] }, /faults must be a list of fault kinds/],
])('rejects the options %j', (options, message) => {
  const draw = () => drawPlan(1, options as DrawOptions);
  expect(draw).toThrow(TypeError);
  expect(draw).toThrow(message);
});
