/**
 * A rename must not leave a mutant that no longer compiles. Type-checking all mutants takes
 * minutes, so this checks only those that use a name that their file does not contain.
 */

import { expect, test } from 'vitest';
import { checkTypes } from '../search/mutation/check-types.ts';
import { wordsOf } from '../search/mutation/edit.ts';
import { type Mutant, mutants, parseMutant } from '../search/mutation/mutants.ts';
import { mutate } from '../search/mutation/mutate.ts';
import { textOf } from '../support/sources.ts';

const keywords = ['continue', 'false', 'for', 'instanceof', 'of', 'true'];
const builtIns = [globalThis, Math, Array.prototype, String.prototype];

function isBuiltIn(word: string): boolean {
  return keywords.includes(word) || builtIns.some((it) => word in it);
}

function checkNewNames(mutant: Mutant): void {
  const changes = mutate(mutant);
  const hasNewName = [...changes].some(([file, text]) => {
    const known = wordsOf(textOf(file));
    return [...wordsOf(text)].some((word) => !known.has(word) && !isBuiltIn(word));
  });
  if (hasNewName) checkTypes(changes);
}

test.each(mutants)('$name uses only names that exist', (mutant) => {
  expect(() => checkNewNames(mutant)).not.toThrow();
});

test.each([
  ['variable', 'if (!wasCondition)', "Cannot find name 'wasCondition'"],
  ['property', 'if (new Date().wasValid)', "Property 'wasValid' does not exist"],
])('a replacement that uses a renamed %s is reported', (_, replacement, message) => {
  const mutant = parseMutant(`sample: check crash, rules 1
A mutant.
@ src/protocol/model/assert.ts
- if (!condition)
+ ${replacement}`);
  expect(() => checkNewNames(mutant)).toThrow(message);
});
