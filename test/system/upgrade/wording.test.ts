/** The wording map changes the expected text of a released test, and nothing else. */

import { expect, test } from 'vitest';
import { parseWording, reword, rewordSource } from './wording.ts';

test('the longest wording wins, and a replacement is not replaced again', () => {
  const pairs = parseWording('# A comment\n\n- a mesh\n+ $& (b)\n\n- a mesh (x)\n+ a mesh\n');
  expect(reword('a mesh (x), a mesh', pairs)).toBe('a mesh, $& (b)');
});

test('strings, templates and regular expressions can be reworded', () => {
  const source = "check('it ends', /it ends/, `$\u007bid}: it ends`);";
  const reworded = rewordSource('a.ts', source, new Map([['it ends', 'it exits']]));
  expect(reworded).toBe(source.replaceAll('ends', 'exits'));
});

test.each([
  ['a matcher', 'toBe', 'toContain'],
  ['a number', '69', '1'],
  ['an assertion', "expect(text).toBe('ends');", ';'],
])('a pair that changes %s is rejected', (_, before, after) => {
  const source = "expect(code).toBe(69); expect(text).toBe('ends');";
  expect(() => rewordSource('a.ts', source, new Map([[before, after]]))).toThrow(
    'changes the code of a.ts',
  );
});

test.each([
  ['- a\n', 'received:\n- a'],
  ['- a\n+ b\n\n- a\n+ c\n', '"a" is mapped twice'],
])('the list %j is rejected', (text, message) => {
  expect(() => parseWording(text)).toThrow(message);
});
