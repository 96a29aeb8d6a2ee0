/** Every mutant is a mistake that the compiler would accept. */

import { expect, test } from 'vitest';
import { checkTypes } from './check-types.ts';
import { mutants, parseMutant } from './mutants.ts';
import { mutate } from './mutate.ts';

test.each(mutants)('$name has no type error', (mutant) => {
  expect(() => checkTypes(mutate(mutant))).not.toThrow();
});

test('rejects a mutant with a type error', () => {
  const mutant = parseMutant(`sample: check crash, rules 1
A mutant.
@ src/protocol/model/assert.ts
- if (!condition)
+ if (gone)`);
  expect(() => checkTypes(mutate(mutant))).toThrow("Cannot find name 'gone'");
});
