/** Each planted bug is a mistake that the compiler would let through. */

import { expect, test } from 'vitest';
import { checkTypes } from './check-types.ts';
import { bugs, parseBug } from './mutants.ts';
import { plant } from './mutate.ts';
import { ofDiscovery, ofProtocol } from './trace-mutants.ts';

test.each([...bugs, ...ofProtocol, ...ofDiscovery])('$name has no type error', (bug) => {
  expect(() => checkTypes(plant(bug))).not.toThrow();
});

test('a bug with a type error is refused', () => {
  const bug = parseBug(`sample: check crash, rules 1
A bug.
@ src/protocol/model/assert.ts
- if (!condition)
+ if (gone)`);
  expect(() => checkTypes(plant(bug))).toThrow("Cannot find name 'gone'");
});
