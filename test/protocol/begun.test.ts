/** Whether a younger round has passed one: against a look at all. */

import fc from 'fast-check';
import { expect, test } from 'vitest';
import { Begun } from '../../src/protocol/coordinator/begun.ts';
import type { Mode } from '../../src/protocol/model/message.ts';
import { conflicts } from '../../src/protocol/model/resources.ts';
import { roundOf } from '../harness/samples.ts';

const resources = fc
  .array(
    fc.record({
      name: fc.constantFrom('x', 'y', 'z'),
      mode: fc.constantFrom<Mode[]>('shared', 'exclusive'),
    }),
    { minLength: 1, maxLength: 2 },
  )
  .filter(([one, other]) => one?.name !== other?.name);

test('a round is passed by a younger one that conflicts, whatever else has begun', () => {
  let passed = 0;
  const others = fc.array(fc.tuple(fc.nat(20), resources), { maxLength: 5 });
  const property = fc.property(others, fc.nat(20), resources, (all, order, own) => {
    const begun = new Begun();
    for (const [other, of] of all) begun.add(roundOf(other, { resources: of }));
    const isPassed = all.some(([other, of]) => other > order && conflicts(of, own));
    expect(begun.hasPassed(roundOf(order, { resources: own }))).toBe(isPassed);
    if (isPassed) passed += 1;
  });
  fc.assert(property, { numRuns: 500 });
  expect(passed).toBeGreaterThan(50);
});
