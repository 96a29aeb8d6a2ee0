/**
 * The codec round-trips plain values, and rejects all other input without throwing.
 */

import * as fc from 'fast-check';
import { Unpackr } from 'msgpackr/pack';
import { describe, expect, test } from 'vitest';
import { decode, depthMax, encode } from '../../../src/peer/codec/codec.ts';

const text = fc.string({ unit: 'grapheme', maxLength: 100 }).filter(isPlainText);

/** Plain values as they appear on the wire, nested within the codec's depth limit. */
const plain = fc.letrec((tie) => ({
  leaf: fc.oneof(
    fc.constant(null),
    fc.boolean(),
    fc.maxSafeInteger(),
    fc.integer(),
    fc.double({ noNaN: true }).filter((value) => !Object.is(value, -0)),
    text,
  ),
  value: fc.oneof(
    { maxDepth: depthMax - 1, depthIdentifier: 'plain' },
    tie('leaf'),
    fc.array(tie('value'), { maxLength: 20, depthIdentifier: 'plain' }),
    fc.dictionary(
      text.filter((key) => key !== '__proto__'),
      tie('value'),
      { maxKeys: 5, noNullPrototype: true, depthIdentifier: 'plain' },
    ),
  ),
})).value;

/** msgpackr's reader, for comparison. It also decodes values that are not plain. */
const other = new Unpackr({ int64AsType: 'number', mapsAsObjects: true, useRecords: false });

describe('encode() and decode()', () => {
  test('round-trip every plain value', () => {
    fc.assert(
      fc.property(plain, (value) => {
        expect(decode(encode(value))).toEqual({ ok: true, value });
      }),
      { numRuns: 2_000 },
    );
  });

  test('return a copy of binary data', () => {
    const encoded = encode([new Uint8Array([1, 2, 3])]);
    const decoded = decode(encoded);
    encoded.fill(0);
    expect(decoded.ok && Buffer.from((decoded.value as Uint8Array[])[0] ?? [])).toEqual(
      Buffer.from([1, 2, 3]),
    );
  });

  test('keep every safe integer exact, stamps included', () => {
    for (const value of [2 ** 53 - 1, -(2 ** 53) + 1, 2 ** 52 + 1, 2 ** 32, 2 ** 31, -(2 ** 31)]) {
      expect(decode(encode(value))).toEqual({ ok: true, value });
    }
  });

  test('write nothing but arrays, strings and numbers for a frame', () => {
    expect(Buffer.from(encode([1, 'a', [2 ** 40]])).toString('hex')).toBe(
      '9301a16191cb4270000000000000',
    );
  });
});

describe('decode()', () => {
  test.each([
    ['empty input', '', 'Truncated at byte 0'],
    ['a fixext 1', 'd40000', 'Extension type 0xd4 at byte 0'],
    ['a record definition', '91d4720192a16101', 'Extension type 0xd4 at byte 1'],
    ['a date', 'd6ff00000000', 'Extension type 0xd6 at byte 0'],
    ['a set', 'c70173 9101', 'Extension type 0xc7 at byte 0'],
    ['an ext 16', 'c8000000', 'Extension type 0xc8 at byte 0'],
    ['an ext 32', 'c90000000000', 'Extension type 0xc9 at byte 0'],
    ['a fixext 16', `d801${'00'.repeat(16)}`, 'Extension type 0xd8 at byte 0'],
    ['the unused code', '91c1', 'Unused code 0xc1 at byte 1'],
    ['a truncated array', '9201', 'Truncated array or map of size 2 at byte 0'],
    ['a huge count', 'ddffffffff', 'Truncated array or map of size 4294967295 at byte 0'],
    ['nested counts over the input size', '92 92 01', 'Truncated array or map of size 2 at byte 1'],
    ['a truncated map', 'df0000000101', 'Truncated array or map of size 1 at byte 0'],
    ['a truncated string', 'a361', 'Truncated 3-byte value at byte 1'],
    ['a string of four gigabytes', 'dbffffffff61', 'Truncated 4294967295-byte value at byte 5'],
    ['truncated binary data', 'c40501', 'Truncated 5-byte value at byte 2'],
    ['a truncated number', 'cb00000000', 'Truncated at byte 0'],
    ['a truncated count', 'dc01', 'Truncated at byte 0'],
    ['trailing bytes', '0102', '1 bytes too many'],
    ['a number as key', '810102', 'Map key at byte 1 is not a string'],
    ['an array as key', '819001', 'Map key at byte 1 is not a string'],
    ['a number as second key', '82a161010102', 'Map key at byte 4 is not a string'],
    ['an unsafe unsigned integer', 'cf0020000000000000', 'Integer at byte 0 is beyond 2^53 - 1'],
    ['an unsafe signed integer', 'd3ffe0000000000000', 'Integer at byte 0 is beyond 2^53 - 1'],
    ['text that is not UTF-8', 'a2c328', 'Bad text at byte 1'],
    ['a lone surrogate', 'a3eda080', 'Bad text at byte 1'],
    ['a byte order mark', 'a3efbbbf', 'Bad text at byte 1'],
  ])('rejects %s', (_, hex, error) => {
    const bytes = Buffer.from(hex.replaceAll(' ', ''), 'hex');
    expect(decode(bytes)).toEqual({ ok: false, error });
  });

  test('decodes 64-bit integers within the safe range as numbers', () => {
    expect(decode(Buffer.from('cf001fffffffffffff', 'hex'))).toEqual({
      ok: true,
      value: 2 ** 53 - 1,
    });
    expect(decode(Buffer.from('d3ffe0000000000001', 'hex'))).toEqual({
      ok: true,
      value: -(2 ** 53) + 1,
    });
  });

  test(`accepts depth ${depthMax} and rejects one more level`, () => {
    const nested = (depth: number) => Buffer.from(`${'91'.repeat(depth)}01`, 'hex');
    expect(decode(nested(depthMax)).ok).toBe(true);
    expect(decode(nested(depthMax + 1))).toEqual({
      ok: false,
      error: `Nested deeper than ${depthMax} at byte ${depthMax}`,
    });
  });

  test('does not count a finished sibling toward the depth limit', () => {
    const value = [[[[[[[[]]]]]]], [[[[[[[]]]]]]]];
    expect(decode(encode(value))).toEqual({ ok: true, value });
  });

  test('decodes a __proto__ key without changing the prototype', () => {
    const decoded = decode(Buffer.from('81a95f5f70726f746f5f5f81a16101', 'hex'));
    expect(decoded.ok && Object.getPrototypeOf(decoded.value)).toBe(Object.prototype);
    expect(JSON.stringify(decoded)).toContain('{"__proto__":{"a":1}}');
  });

  test('never throws on random bytes, and agrees with msgpackr on those it accepts', () => {
    let taken = 0;
    fc.assert(
      fc.property(fc.uint8Array({ maxLength: 40 }), (bytes) => {
        const decoded = decode(bytes);
        if (!decoded.ok) return;
        taken++;
        expect(decoded.value).toEqual(other.decode(bytes));
      }),
      { numRuns: 20_000 },
    );
    expect(taken).toBeGreaterThan(0);
  });

  test('never throws on corrupted or truncated input, and can re-encode what it accepts', () => {
    let taken = 0;
    const change = fc.tuple(fc.nat(), fc.nat(255));
    fc.assert(
      fc.property(plain, fc.array(change, { maxLength: 3 }), fc.nat(3), (value, changes, cut) => {
        const bytes = Buffer.from(encode(value));
        for (const [at, byte] of changes) bytes[at % bytes.length] = byte;
        // Not a `Buffer`, because msgpackr would then return binary data as a `Buffer` too.
        const rest = Uint8Array.from(bytes.subarray(0, bytes.length - cut));
        const decoded = decode(rest);
        if (!decoded.ok) return;
        taken++;
        expect(decode(encode(decoded.value)).ok).toBe(true);
        expect(decoded.value).toEqual(other.decode(rest));
      }),
      { examples: [[2.0522684006491881e-289, [[0, 0xc4]], 3]], numRuns: 5_000 },
    );
    expect(taken).toBeGreaterThan(100);
  });

  test('rejects every proper prefix of a valid encoding', () => {
    fc.assert(
      fc.property(fc.array(plain, { maxLength: 5 }), (value) => {
        const bytes = encode(value);
        const taken = [...bytes.keys()].filter((length) => decode(bytes.subarray(0, length)).ok);
        expect(taken).toEqual([]);
      }),
      { numRuns: 200 },
    );
  });
});

function isPlainText(value: string): boolean {
  return Buffer.from(value).toString() === value && !value.startsWith('\ufeff');
}
