/**
 * Encodes and decodes MessagePack for the handshake, discovery and the state file. Frames use
 * frame-codec.ts instead.
 *
 * Extension types, records and dates cannot be disabled in msgpackr's reader, so an unauthenticated
 * client could make it construct classes or functions. All input is therefore validated first. Only
 * nil, booleans, floats, safe integers, valid UTF-8, binary data, arrays and maps with string keys
 * reach msgpackr.
 */

import { isUtf8 } from 'node:buffer';
import { types } from 'node:util';
import { Packr, Unpackr } from './msgpack.ts';

export type Decoded =
  { readonly ok: true; readonly value: unknown } | { readonly ok: false; readonly error: string };

/** Maximum nesting depth of arrays and maps. The outermost level counts as 1. */
export const depthMax = 8;

const packr = new Packr({ encodeUndefinedAsNil: true, useRecords: false, variableMapSize: true });
const unpackr = new Unpackr({ int64AsType: 'number', mapsAsObjects: false, useRecords: false });

/** Encodes a plain value. Strings must be well formed, and not begin with a byte order mark. */
export function encode(value: unknown): Uint8Array {
  return packr.encode(value);
}

/** Decodes exactly one value. Never throws, and keeps no reference to `bytes`. */
export function decode(bytes: Uint8Array): Decoded {
  const validator = new Validator(bytes, 0);
  const error =
    validator.validate() ?? (validator.left > 0 ? `${validator.left} bytes too many` : undefined);
  return error === undefined ? read(bytes) : { ok: false, error };
}

/** Decodes the value at offset `at`, and ignores the rest. Never throws. */
export function decodeAt(bytes: Uint8Array, at: number): Decoded {
  const validator = new Validator(bytes, at);
  const error = validator.validate();
  return error === undefined ? read(bytes.subarray(at, validator.at)) : { ok: false, error };
}

/**
 * Returns whether the bytes are UTF-8 without a leading byte order mark, which decoders may drop.
 */
export function isText(bytes: Uint8Array): boolean {
  return isUtf8(bytes) && !(bytes[0] === 0xef && bytes[1] === 0xbb && bytes[2] === 0xbf);
}

function read(validated: Uint8Array): Decoded {
  // Copy the input, because msgpackr adds a property to it and returns views into it.
  return { ok: true, value: withObjects(unpackr.unpack(new Uint8Array(validated))) };
}

/**
 * Converts maps to objects, with every key as an own property. msgpackr's own conversion assigns
 * the keys, and renames `__proto__`.
 */
function withObjects(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withObjects);
  if (!types.isMap(value)) return value;
  const entries: [unknown, unknown][] = [];
  for (const [key, item] of value) entries.push([key, withObjects(item)]);
  return Object.fromEntries(entries);
}

/**
 * Meaning of a *head*, the first byte of an encoded value, and of the `width` bytes after it.
 *
 * - `plain`: the bytes are the value. If `width` is 0, the head itself contains the value.
 * - `integer`: the bytes are a 64-bit integer, which must be a safe integer.
 * - `bytes`, `text`, `array`, `map`: the bytes are a length or an item count.
 * - `extension`, `unused`: the value is rejected.
 */
interface Head {
  readonly kind: 'plain' | 'integer' | 'bytes' | 'text' | 'array' | 'map' | 'extension' | 'unused';
  readonly width: number;
  /** Length or item count contained in the head itself, used if `width` is 0. */
  readonly count: number;
}

function headOf(byte: number): Head {
  if (byte <= 0x7f || byte >= 0xe0) return { kind: 'plain', width: 0, count: 0 };
  if (byte <= 0x8f) return { kind: 'map', width: 0, count: byte & 0x0f };
  if (byte <= 0x9f) return { kind: 'array', width: 0, count: byte & 0x0f };
  if (byte <= 0xbf) return { kind: 'text', width: 0, count: byte & 0x1f };
  if (byte === 0xc1) return { kind: 'unused', width: 0, count: 0 };
  if (byte <= 0xc3) return { kind: 'plain', width: 0, count: 0 };
  if (byte <= 0xc6) return { kind: 'bytes', width: 1 << (byte - 0xc4), count: 0 };
  if (byte <= 0xc9) return { kind: 'extension', width: 0, count: 0 };
  if (byte <= 0xcb) return { kind: 'plain', width: byte === 0xca ? 4 : 8, count: 0 };
  if (byte === 0xcf || byte === 0xd3) return { kind: 'integer', width: 8, count: 0 };
  if (byte <= 0xce) return { kind: 'plain', width: 1 << (byte - 0xcc), count: 0 };
  if (byte <= 0xd2) return { kind: 'plain', width: 1 << (byte - 0xd0), count: 0 };
  if (byte <= 0xd8) return { kind: 'extension', width: 0, count: 0 };
  if (byte <= 0xdb) return { kind: 'text', width: 1 << (byte - 0xd9), count: 0 };
  if (byte <= 0xdd) return { kind: 'array', width: byte === 0xdc ? 2 : 4, count: 0 };
  return { kind: 'map', width: byte === 0xde ? 2 : 4, count: 0 };
}

/** Validates an encoded value without decoding it. Each method returns the first error, if any. */
class Validator {
  at: number;
  readonly #bytes: Buffer;
  /**
   * Number of unread items at all depths. Each item takes at least one byte, so the input is
   * truncated if this number exceeds the number of remaining bytes.
   */
  #pending = 1;

  constructor(bytes: Uint8Array, at: number) {
    this.#bytes = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    this.at = at;
  }

  get left(): number {
    return this.#bytes.length - this.at;
  }

  /** Validates and skips the next value, which is nested in `depth` arrays or maps. */
  validate(depth = 0, isKey = false): string | undefined {
    const { at } = this;
    const byte = this.#bytes[at];
    if (byte === undefined) return `Truncated at byte ${at}`;
    const { kind, width, count: inHead } = headOf(byte);
    if (isKey && kind !== 'text') return `Map key at byte ${at} is not a string`;
    this.at += 1 + width;
    this.#pending--;
    if (this.left < 0) return `Truncated at byte ${at}`;
    if (kind === 'plain') return undefined;
    if (kind === 'extension') return `Extension type 0x${byte.toString(16)} at byte ${at}`;
    if (kind === 'unused') return `Unused code 0x${byte.toString(16)} at byte ${at}`;
    if (kind === 'integer') return this.#checkInteger(at, byte === 0xd3);
    const count = width === 0 ? inHead : this.#bytes.readUIntBE(at + 1, width);
    if (kind === 'bytes' || kind === 'text') return this.#validateBytes(count, kind);

    const items = kind === 'map' ? 2 * count : count;
    this.#pending += items;
    if (this.#pending > this.left) return `Truncated array or map of size ${count} at byte ${at}`;
    if (depth >= depthMax) return `Nested deeper than ${depthMax} at byte ${at}`;
    for (let index = 0; index < items; index++) {
      const fault = this.validate(depth + 1, kind === 'map' && index % 2 === 0);
      if (fault !== undefined) return fault;
    }
    return undefined;
  }

  #checkInteger(at: number, isSigned: boolean): string | undefined {
    const bytes = this.#bytes;
    const value = Number(isSigned ? bytes.readBigInt64BE(at + 1) : bytes.readBigUInt64BE(at + 1));
    return Number.isSafeInteger(value) ? undefined : `Integer at byte ${at} is beyond 2^53 - 1`;
  }

  #validateBytes(count: number, kind: 'bytes' | 'text'): string | undefined {
    const from = this.at;
    if (count > this.left) return `Truncated ${count}-byte value at byte ${from}`;
    this.at += count;
    const isValid = kind === 'bytes' || isText(this.#bytes.subarray(from, this.at));
    return isValid ? undefined : `Bad text at byte ${from}`;
  }
}
