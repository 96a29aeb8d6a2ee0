/**
 * Reads a frame's integers, strings and arrays from MessagePack, in one pass and without copying.
 * The first byte of each value, its *head*, identifies the value's format.
 */

import type { FieldSource } from '../../protocol/wire/fields.ts';
import { decodeAt, isText } from './codec.ts';

/** ASCII text up to this length is decoded in JavaScript, which is faster than `Buffer`. */
const shortMax = 64;

/** A head byte that MessagePack never uses. It represents the end of the input. */
const unused = 0xc1;

/** Width in bytes of each number format that `FrameWriter` never uses, keyed by head byte. */
const rareWidths: ReadonlyMap<number, number> = new Map([
  [0xca, 4],
  [0xcb, 8],
  [0xd0, 1],
  [0xd1, 2],
  [0xd2, 4],
  [0xd3, 8],
]);

const noBytes = new Uint8Array(0);

export class FrameReader implements FieldSource {
  #bytes: Uint8Array = noBytes;
  #at = 0;
  #fault: string | undefined;

  open(bytes: Uint8Array): void {
    this.#bytes = bytes;
    this.#at = 0;
    this.#fault = undefined;
  }

  /** Drops the reference to the bytes. Returns the first error, if any. */
  close(): string | undefined {
    const left = this.#bytes.length - this.#at;
    this.#bytes = noBytes;
    if (this.#fault !== undefined || left === 0) return this.#fault;
    return `${left} bytes too many`;
  }

  get fault(): string | undefined {
    return this.#fault;
  }

  get isAtArray(): boolean {
    const head = this.#head();
    return (head >= 0x90 && head <= 0x9f) || head === 0xdc || head === 0xdd;
  }

  integer(name: string, min: number, max: number): number {
    const at = this.#at;
    const head = this.#head();
    const value = head <= 0x7f ? head : this.#readWideInteger(head);
    if (head <= 0x7f) this.#at = at + 1;
    if (value >= min && value <= max) return value;
    this.#refuseAt(at, name, `a whole number from ${min} to ${max}`);
    return min;
  }

  text(name: string, bytesMax: number): string {
    const at = this.#at;
    const length = this.#textLength();
    const from = this.#at;
    if (length < 0 || length > bytesMax || length > this.#bytes.length - from) {
      this.#refuseAt(at, name, `text of at most ${bytesMax} bytes`);
      return '';
    }
    this.#at = from + length;
    return (
      (length <= shortMax ? asciiText(this.#bytes, from, this.#at) : undefined) ??
      this.#utf8(name, from)
    );
  }

  array(name: string, min: number, max: number): number {
    const at = this.#at;
    const length = this.#arrayLength();
    // Each item takes at least one byte.
    const most = Math.min(max, this.#bytes.length - this.#at);
    if (length >= min && length <= most) return length;
    this.#refuseAt(at, name, `an array of ${min === max ? min : `${min} to ${max}`}`);
    return 0;
  }

  refuse(name: string, wanted: string, got: string): void {
    this.#fault ??= `${name} should be ${wanted}, is ${got}`;
  }

  /** Returns the first byte of the next value, without consuming it. */
  #head(): number {
    const at = this.#at;
    return at < this.#bytes.length ? (this.#bytes[at] ?? unused) : unused;
  }

  /** Reads an integer that is stored after its head byte. Returns NaN for any other value. */
  #readWideInteger(head: number): number {
    switch (head) {
      case 0xcc:
        return this.#unsigned(1);
      case 0xcd:
        return this.#unsigned(2);
      case 0xce:
        return this.#unsigned(4);
      case 0xcf:
        return this.#unsigned(8);
      default:
        return this.#readRareInteger(head);
    }
  }

  /** Reads an integer that a different encoder wrote in a float or signed format. */
  #readRareInteger(head: number): number {
    const width = rareWidths.get(head);
    const found = width === undefined ? undefined : decodeAt(this.#bytes, this.#at);
    if (width === undefined || found?.ok !== true || !Number.isSafeInteger(found.value)) {
      return Number.NaN;
    }
    this.#at += 1 + width;
    return Number(found.value);
  }

  /** Reads the unsigned integer in the `width` bytes after the head. Returns NaN if truncated. */
  #unsigned(width: number): number {
    const bytes = this.#bytes;
    const from = this.#at + 1;
    const to = from + width;
    if (to > bytes.length) return Number.NaN;
    this.#at = to;
    if (width === 8) return read32(bytes, from) * 2 ** 32 + read32(bytes, from + 4);
    if (width === 4) return read32(bytes, from);
    let value = 0;
    for (let at = from; at < to; at++) value = value * 0x100 + (bytes[at] ?? 0);
    return value;
  }

  /** Reads a string's header. Returns the length in bytes, or -1 for any other type. */
  #textLength(): number {
    const head = this.#head();
    if (head >= 0xa0 && head <= 0xbf) {
      this.#at += 1;
      return head - 0xa0;
    }
    return this.#length(head === 0xd9 ? 1 : head === 0xda ? 2 : head === 0xdb ? 4 : 0);
  }

  /** Reads an array's header. Returns the length, or -1 for any other type. */
  #arrayLength(): number {
    const head = this.#head();
    if (head >= 0x90 && head <= 0x9f) {
      this.#at += 1;
      return head - 0x90;
    }
    return this.#length(head === 0xdc ? 2 : head === 0xdd ? 4 : 0);
  }

  #length(width: number): number {
    const length = width === 0 ? Number.NaN : this.#unsigned(width);
    return Number.isNaN(length) ? -1 : length;
  }

  /** Decodes the bytes between `from` and the current offset. */
  #utf8(name: string, from: number): string {
    const bytes = Buffer.from(this.#bytes.buffer, this.#bytes.byteOffset + from, this.#at - from);
    if (isText(bytes)) return bytes.toString();
    this.refuse(name, 'text', `bad text at byte ${from}`);
    return '';
  }

  #refuseAt(at: number, name: string, wanted: string): void {
    if (this.#fault !== undefined) return;
    const found = decodeAt(this.#bytes, at);
    this.refuse(name, wanted, found.ok ? describeValue(found.value) : `no value: ${found.error}`);
  }
}

/**
 * Decodes ASCII text, or returns `undefined` for other text. Builds the string in a single call,
 * because a concatenated string is slower to read.
 */
function asciiText(bytes: Uint8Array, from: number, to: number): string | undefined {
  const codes = new Array<number>(to - from);
  for (let at = from; at < to; at++) {
    const byte = bytes[at] ?? 0;
    if (byte >= 0x80) return undefined;
    codes[at - from] = byte;
  }
  return String.fromCharCode(...codes);
}

/** Reads an unsigned 32-bit big-endian integer. */
function read32(bytes: Uint8Array, at: number): number {
  const high = ((bytes[at] ?? 0) << 8) | (bytes[at + 1] ?? 0);
  return high * 0x1_0000 + (((bytes[at + 2] ?? 0) << 8) | (bytes[at + 3] ?? 0));
}

/** Describes a value for an error message, truncated because the sender controls its size. */
function describeValue(value: unknown): string {
  if (Array.isArray(value)) return `an array of ${value.length}`;
  if (typeof value === 'string') return JSON.stringify(value.slice(0, 32));
  if (typeof value === 'object' && value !== null) return 'an object';
  return String(value);
}
