/**
 * The optimizing compiler of Node 20 can turn `key | 0` into 0, and a table then loses its keys.
 * That happens only with certain callers, and stops when any inlined function changes. No run shows
 * it reliably, so this test reads the source.
 */

import { expect, test } from 'vitest';
import { textOf } from '../support/sources.ts';

test('a table uses a number as its own hash, without a conversion', () => {
  const source = textOf('src/protocol/collections/table.ts');
  expect(source.match(/typeof key === 'number'.*/g)).toEqual([
    "typeof key === 'number') return key;",
  ]);
});
