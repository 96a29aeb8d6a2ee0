/** A `runOnce` result is shared only if serialization preserves its data. */

import { parse } from 'node:querystring';
import { runInNewContext } from 'node:vm';
import { expect, onTestFinished, test, vi } from 'vitest';
import { decodeResult, encodeResult } from '../../../src/peer/codec/result-codec.ts';

test('maps and sets may contain the same values as arrays', () => {
  const result = new Map([['a', new Set([parse('x=1'), [-0]])]]);
  expect(decodeResult(encodeResult(result))).toEqual(new Map([['a', new Set([{ x: '1' }, [0]])]]));
});

test.each([
  ['a function in a map', new Map([['a', () => 1]])],
  ['a subclass of Set', new (class extends Set {})([1])],
  ['a map with a field', Object.assign(new Map(), { total: 1 })],
])('%s is rejected', (_, result) => {
  expect(() => encodeResult(result)).toThrow('would not be preserved by serialization');
});

const csv = `\uFEFF${'id,amount\n'.repeat(50)}`;

test.each([
  ['result.preview', 'lone surrogate', { preview: 'Thanks \u{1F600}'.slice(0, 8) }],
  ['result', 'byte order mark', csv],
  ['result.', 'byte order mark', { [csv]: 1 }],
])('a string at %s is rejected for its %s', (path, cause, result) => {
  expect(() => encodeResult(result)).toThrow(new RegExp(`^${path}.*${cause}`, 's'));
});

test.each([
  ['a string', 'x'.repeat(300_000)],
  ['a buffer', Buffer.alloc(300_000)],
  ['rows in a map', new Map([[1, Array(3_000).fill({ name: 'x'.repeat(100) })]])],
])('encoding stops after %s that is far over the size limit', (_, large) => {
  const result = {
    large,
    get last(): never {
      throw new Error('was read');
    },
  };
  expect(() => encodeResult(result)).toThrow('the result is over 262144 bytes');
});

test('values from a different realm, as under Jest, are preserved', () => {
  const result = runInNewContext(
    '({ rows: [new Map([[new Date(7), new Set([Uint8Array.of(1)])]])] })',
  );
  expect(decodeResult(encodeResult(result))).toStrictEqual({
    rows: [new Map([[new Date(7), new Set([Uint8Array.of(1)])]])],
  });
  const subclass = runInNewContext('new (class Tags extends Set {})([1])');
  expect(() => encodeResult(subclass)).toThrow('would not be preserved by serialization');
});

test('under fake timers, a real date is accepted, unless it has a field or is a subclass', () => {
  const date = new Date(5);
  const special = [Object.assign(new Date(5), { zone: 'UTC' }), new (class Day extends Date {})(5)];
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  expect(Number(decodeResult(encodeResult(date)))).toBe(5);
  for (const each of special)
    expect(() => encodeResult(each)).toThrow('would not be preserved by serialization');
});

test('a key that is preserved is not blamed for its value', () => {
  expect(() => encodeResult({ '\uFEFFid': () => {} })).toThrow('Return plain data');
});
