/** A result of `runOnce` is shared only if it arrives with equal data. */

import { parse } from 'node:querystring';
import { runInNewContext } from 'node:vm';
import { expect, onTestFinished, test, vi } from 'vitest';
import { decodeResult, encodeResult } from '../../../src/peer/codec/result-codec.ts';

test('maps and sets may hold what arrays may hold', () => {
  const result = new Map([['a', new Set([parse('x=1'), [-0]])]]);
  expect(decodeResult(encodeResult(result))).toEqual(new Map([['a', new Set([{ x: '1' }, [0]])]]));
});

test.each([
  ['a function in a map', new Map([['a', () => 1]])],
  ['a subclass of Set', new (class extends Set {})([1])],
  ['a map with a field', Object.assign(new Map(), { total: 1 })],
])('%s is refused', (_, result) => {
  expect(() => encodeResult(result)).toThrow('would not be preserved by serialization');
});

test.each([
  ['a text', 'x'.repeat(300_000)],
  ['a buffer', Buffer.alloc(300_000)],
  ['rows in a map', new Map([[1, Array(3_000).fill({ name: 'x'.repeat(100) })]])],
])('nothing is read behind %s far beyond the limit', (_, large) => {
  const result = {
    large,
    get last(): never {
      throw new Error('was read');
    },
  };
  expect(() => encodeResult(result)).toThrow('the result is over 262144 bytes');
});

test('values of another realm, as Node makes them under Jest, arrive as they are', () => {
  const result = runInNewContext(
    '({ rows: [new Map([[new Date(7), new Set([Uint8Array.of(1)])]])] })',
  );
  expect(decodeResult(encodeResult(result))).toStrictEqual({
    rows: [new Map([[new Date(7), new Set([Uint8Array.of(1)])]])],
  });
  const subclass = runInNewContext('new (class Tags extends Set {})([1])');
  expect(() => encodeResult(subclass)).toThrow('would not be preserved by serialization');
});

test('under fake timers, a real date is a result, unless it has a field or a class', () => {
  const date = new Date(5);
  const special = [Object.assign(new Date(5), { zone: 'UTC' }), new (class Day extends Date {})(5)];
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  expect(Number(decodeResult(encodeResult(date)))).toBe(5);
  for (const each of special)
    expect(() => encodeResult(each)).toThrow('would not be preserved by serialization');
});
