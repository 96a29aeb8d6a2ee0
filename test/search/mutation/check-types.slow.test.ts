/** Each planted bug is a mistake that the compiler would let through. */

import { expect, test } from 'vitest';
import { bugs, parseBug } from './bugs.ts';
import { checkTypes } from './check-types.ts';
import { plant } from './plant.ts';
import { ofDiscovery, ofProtocol } from './trace-bugs.ts';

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
