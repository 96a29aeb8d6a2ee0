/** Tests that frames survive encoding and parsing, and that no input makes the parser throw. */

import * as fc from 'fast-check';
import { Unpackr } from 'msgpackr/pack';
import { describe, expect, test } from 'vitest';
import { decode, encode } from '../../../src/peer/codec/codec.ts';
import { encodeFrame, parseFrame } from '../../../src/peer/codec/frame-codec.ts';
import { type Frame, leaseTimeMs, stamp } from '../../support/protocol.ts';
import { exclusively, prepareOf } from '../../support/samples.ts';
import { anyFrame } from './arbitrary-frames.ts';

/** An independent MessagePack decoder. */
const other = new Unpackr({ int64AsType: 'number', mapsAsObjects: true, useRecords: false });

describe('encodeFrame()', () => {
  test('writes standard MessagePack that decodes to nested arrays', () => {
    fc.assert(
      fc.property(anyFrame, (frame) => {
        const bytes = encodeFrame(frame);
        const value: unknown = other.decode(bytes);
        expect(decode(bytes)).toEqual({ ok: true, value });
        const { sequence, stamp, echo, clock, messages } = frame;
        expect(value).toEqual([sequence, stamp, echo, clock, expect.any(Array)]);
        expect(value).toHaveProperty('4.length', messages.length);
      }),
      { numRuns: 500 },
    );
  });

  test('returns bytes that parse to the same frame, even after more frames are encoded', () => {
    fc.assert(
      fc.property(fc.array(anyFrame, { maxLength: 20 }), (frames) => {
        const written = frames.map((frame) => encodeFrame(frame));
        const read = written.map((bytes) => parseFrame(bytes));
        expect(read).toEqual(frames.map((frame) => ({ ok: true, frame })));
      }),
      { numRuns: 200 },
    );
  });

  test('writes names of every length', () => {
    for (const [unit, most] of [
      ['x', 1_024],
      ['ü', 512],
      ['€', 341],
      ['😀', 256],
    ] as const) {
      for (let length = 1; length <= most; length++) {
        const frame = frameOf([unit.repeat(length)]);
        const bytes = encodeFrame(frame);
        expect(parseFrame(bytes)).toEqual({ ok: true, frame });
        if (length === most)
          expect(parseFrame(encodeFrame(frameOf([unit.repeat(most + 1)]))).ok).toBe(false);
      }
    }
  });
});

describe('parseFrame()', () => {
  test('rejects arbitrary JSON values without throwing', () => {
    fc.assert(
      fc.property(fc.jsonValue({ maxDepth: 6 }), (value) => {
        expect(parseFrame(encode(value)).ok).toBe(false);
      }),
      { numRuns: 2_000 },
    );
  });

  test('never throws if a part of a frame is replaced', () => {
    let refused = 0;
    fc.assert(
      fc.property(anyFrame, fc.nat(), fc.jsonValue(), (frame, place, value) => {
        const decoded = decode(encodeFrame(frame));
        const bytes = encode(replaced(decoded.ok && decoded.value, place, value));
        if (!parseFrame(bytes).ok) refused += 1;
      }),
      { numRuns: 2_000 },
    );
    expect(refused).toBeGreaterThan(500);
  });

  test('never throws on arbitrary bytes', () => {
    fc.assert(
      fc.property(fc.uint8Array({ maxLength: 64 }), (bytes) => {
        parseFrame(bytes);
      }),
      { numRuns: 5_000 },
    );
  });

  test('never throws on a corrupted frame, and can re-encode any that it accepts', () => {
    let taken = 0;
    let refused = 0;
    const change = fc.tuple(fc.nat(), fc.nat(255));
    fc.assert(
      fc.property(anyFrame, fc.array(change, { minLength: 1, maxLength: 3 }), (frame, changes) => {
        const bytes = Uint8Array.from(encodeFrame(frame));
        for (const [at, byte] of changes) bytes[at % bytes.length] = byte;
        const parsed = parseFrame(bytes);
        if (!parsed.ok) {
          refused += 1;
          return;
        }
        taken += 1;
        // The accepted frame must match what the general-purpose decoder reads from these bytes.
        const decoded = decode(bytes);
        const again = decode(encodeFrame(parsed.frame));
        expect(again).toEqual(decoded);
      }),
      { numRuns: 5_000 },
    );
    expect(taken).toBeGreaterThan(200);
    expect(refused).toBeGreaterThan(200);
  });

  test('rejects every truncated frame, and a frame with a trailing byte', () => {
    fc.assert(
      fc.property(anyFrame, fc.nat(255), (frame, more) => {
        const bytes = encodeFrame(frame);
        const taken = [...bytes.keys()].filter(
          (length) => parseFrame(bytes.subarray(0, length)).ok,
        );
        expect(taken).toEqual([]);
        expect(parseFrame(Uint8Array.of(...bytes, more))).toEqual({
          ok: false,
          error: '1 bytes too many',
        });
      }),
      { numRuns: 100 },
    );
  });

  test('parses a valid frame after rejecting an invalid one', () => {
    const frame = frameOf(['x']);
    expect(parseFrame(Uint8Array.of(0xc1)).ok).toBe(false);
    expect(parseFrame(encodeFrame(frame))).toEqual({ ok: true, frame });
  });

  test('accepts integers that a different encoder wrote as floats', () => {
    const frame = frameOf(['x']);
    const ticket = frame.clock;
    const bytes = encode([1, 1, 0, ticket, [[5, 1, ['x'], ticket, ticket, 0, 0, []]]]);
    expect(Buffer.from(bytes).includes(0xcb)).toBe(true);
    expect(parseFrame(bytes)).toEqual({ ok: true, frame });
  });

  test.each([
    ['a frame that is not an array', {}, 'frame should be an array of 5, is an object'],
    ['a short array', [1, 1, 0, 0], 'frame should be an array of 5, is an array of 4'],
    [
      'a sequence of 0',
      [0, 1, 0, 0, []],
      /^frame: sequence should be a whole number from 1 to .* 0$/,
    ],
    ['a fraction', [1, 1.5, 0, 0, []], /^frame: stamp should be a whole number from 1 to .* 1\.5$/],
    ['a negative echo', [1, 1, -1, 0, []], /^frame: echo should be a whole number from 0 .* -1$/],
    ['a string clock', [1, 1, 0, 'x', []], /^frame: clock should be a whole number .* "x"$/],
    [
      'a lone surrogate',
      Buffer.from('9501010000919805 0191a3eda080 0101000090'.replaceAll(' ', ''), 'hex'),
      /^prepare: resources should be text, is bad text at byte 11/,
    ],
    [
      'a byte order mark',
      Buffer.from('9501010000919805 0191a4efbbbf61 0101000090'.replaceAll(' ', ''), 'hex'),
      /^prepare: resources should be text, is bad text at byte 11/,
    ],
    [
      'an extension type',
      Buffer.from('9501d6ff000000000000', 'hex'),
      /^frame: stamp should be .* no value: Extension type 0xd6 at byte 2/,
    ],
    [
      'more messages than bytes',
      Buffer.from('9501010000dd0001000001', 'hex'),
      /messages should be an array of 0 to 100000/,
    ],
    [
      'an unsafe integer',
      Buffer.from('95cf002000000000000001000090', 'hex'),
      /sequence should be .* no value: Integer at byte 1 is beyond/,
    ],
  ])('rejects %s', (_, value, error) => {
    const result = parseFrame(value instanceof Uint8Array ? value : encode(value));
    expect(result.ok ? '' : result.error).toMatch(error);
  });

  test.each([
    ['an unknown message', [99], /^message: tag should be a whole .* 1 to 30, is 99/],
    ['not an array', null, /^message should be an array of 1 to 9, is null/],
    ['an empty message', [], /^message should be an array of 1 to 9, is an array of 0/],
    ['a field too many', [3, 0], 'recovered should be an array of 1, is an array of 2'],
    ['a field too few', [11, 5], 'commit should be an array of 3, is an array of 2'],
    [
      'no names',
      [5, 1, [], 1, 1, 0, 0, []],
      /^prepare: resources should be an array of 1 to 256, is an array of 0/,
    ],
    ['a duplicate name', [5, 1, ['x', ['x']], 1, 1, 0, 0, []], /should be distinct names, is "x"/],
    [
      'a duplicate among many names',
      [5, 1, [...'abcdefghijka'], 1, 1, 0, 0, []],
      /distinct names, is "a"/,
    ],
    ['stealing a shared lock', [5, 1, [['x']], 1, 1, 8, 0, []], /exclusive ones of a/],
    ['an empty name', [5, 1, [''], 1, 1, 0, 0, []], /be a name, is ""/],
    [
      'a shared resource with two names',
      [5, 1, [['x', 'y']], 1, 1, 0, 0, []],
      /should be an array of 1, is an array of 2/,
    ],
    ['an invalid round ID', [6, 1, 1, 1, ['a/b'], 1], /after should be round ids, is "a\/b"/],
    [
      'a holder with an invalid peer ID',
      [8, 1, 0, [['a b', 1]], 0],
      /holder: peer should be a peer id, is "a b"/,
    ],
    ['a short holder', [8, 1, 0, [['a']], 0], /holders should be an array of 2, is an array of 1/],
    [
      'more than one value',
      [5, 1, ['x'], 1, 1, 0, 0, ['p', 'q']],
      /^prepare: value should be an array of 0 to 1, is an array of 2/,
    ],
    [
      'a value that is too long',
      [20, 'x', 1, ['p', 'v'.repeat(1_025)]],
      /^leader: leader should be text of at most 1024 bytes/,
    ],
    [
      'an incomplete leader',
      [20, 'x', 1, ['p']],
      'leader: leader should be an array of 0 or 2, is an array of 1',
    ],
    [
      'a leader with an invalid peer ID',
      [20, 'x', 1, ['a b', '']],
      'leader: leader should be a peer id, is "a b"',
    ],
    ['an election without a name', [19, '', 1], 'observe: name should be a name, is ""'],
    ['an invalid boolean', [19, 'x', 2], /^observe: isOn should be a whole number from 0 to 1/],
    ['a record without a name', [24, 1, '', 1], 'read: name should be a name, is ""'],
    ['an incomplete record', [25, 1, 'x', [1, 1]], /^write: record should be an array of 6/],
    [
      'a record that is too long',
      [25, 1, 'x', [1, 1, 0, 0, 0, 'v'.repeat(90_001)]],
      /^record: value should be text of at most 90000 bytes/,
    ],
    ['a record that is too old', [25, 1, 'x', [1, 1, 2 ** 51, 0, 0, '']], /^record: ageMs should/],
    ['an unknown outcome', [26, 1, 4, 0, []], /^record: outcome should be a whole .* 0 to 3/],
    [
      'a copy with too many slots',
      [29, Array(1_001).fill(['x', 1, []]), 0],
      /^copy: slots should be an array of 0 to 1000/,
    ],
    ['an unknown `ends` in a copy', [29, [], 3], /^copy: ends should be a whole .* 0 to 2/],
  ])('rejects a message: %s', (_, message, error) => {
    const result = parseFrame(encode([1, 1, 0, 0, [message]]));
    expect(result.ok ? '' : result.error).toMatch(error);
  });
});

function frameOf(names: readonly string[]): Frame {
  const messages = [prepareOf(1, { resources: exclusively(...names), ticket: 2 ** 50 })];
  const clock = stamp(2 ** 50);
  return { sequence: 1, stamp: leaseTimeMs(1), echo: leaseTimeMs(0), clock, messages };
}

/** Returns the value with its `place`-th part, counted depth first, replaced. */
function replaced(value: unknown, place: number, by: unknown): unknown {
  const count = countParts(value);
  let left = place % count;
  const visit = (part: unknown): unknown => {
    if (left === 0) {
      left -= 1;
      return by;
    }
    left -= 1;
    return Array.isArray(part) ? part.map(visit) : part;
  };
  return visit(value);
}

function countParts(value: unknown): number {
  if (!Array.isArray(value)) return 1;
  return value.reduce<number>((sum, part) => sum + countParts(part), 1);
}
