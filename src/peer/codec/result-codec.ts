/**
 * Encodes and decodes `runOnce` results as MessagePack. Unlike codec.ts, it does not validate its
 * input first, because a result may contain dates, maps and sets. Only authenticated peers send
 * results.
 */

import { isDeepStrictEqual, types } from 'node:util';
import { inOwnRealm, Packr } from './msgpack.ts';

/** Maximum size of an encoded result, in bytes. */
export const resultBytesMax: number = 64 * 1_024;

/** Results estimated to exceed this size are not encoded, so their warning has no exact size. */
const packedBytesMax = 4 * resultBytesMax;

/** `useRecords` lets msgpackr distinguish a `Map` from an object. */
const options = { moreTypes: true, useRecords: true, copyBuffers: true };

/** Encodes a result as base64. @throws if it is too large, or would not decode to an equal value */
export function encodeResult(result: unknown): string {
  const bytes = roomAfter(result, packedBytesMax) < 0 ? null : new Packr(options).pack(result);
  if (bytes === null || bytes.length > resultBytesMax) {
    const size = bytes?.length ?? `over ${packedBytesMax}`;
    throw new Error(
      `the result is ${size} bytes, but the limit is ${resultBytesMax} bytes. Return less data`,
    );
  }
  const text = bytes.toString('base64');
  const change = findChange(result, decodeResult(text), 'result');
  if (change === null) return text;
  throw new Error(`${change.path} would not be preserved by serialization. ${adviceOn(change)}`);
}

/** A part of a result that a round trip has changed, or whose key it has changed. */
interface Change {
  readonly path: string;
  readonly part: unknown;
}

/** Matches the strings that may change on their way through UTF-8. */
function isFragile(part: unknown): part is string {
  return typeof part === 'string' && /^\uFEFF|\p{Surrogate}/u.test(part);
}

function adviceOn({ part }: Change): string {
  if (!isFragile(part)) return 'Return plain data, without functions or class instances';
  return part.isWellFormed()
    ? 'The string starts with a byte order mark. Remove the mark, or return a Buffer'
    : 'The string has a lone surrogate, such as half of an emoji. Call toWellFormed() on it';
}

/**
 * Returns `room` minus a lower bound on the value's encoded size, stopping early below 0. Object
 * keys are not counted, because repeated keys are encoded only once.
 */
function roomAfter(value: unknown, room: number): number {
  if (typeof value === 'string') return room - 1 - value.length;
  if (typeof value !== 'object' || value === null) return room - 1;
  if (ArrayBuffer.isView(value) || types.isAnyArrayBuffer(value)) return room - value.byteLength;
  let left = room - 1;
  for (const part of partsOf(value)) {
    left = roomAfter(part, left);
    if (left < 0) break;
  }
  return left;
}

function* partsOf(value: object): Iterable<unknown> {
  if (types.isMap(value)) for (const entry of value) yield* entry;
  else if (Array.isArray(value) || types.isSet(value)) yield* value;
  else for (const key of Object.keys(value)) yield Reflect.get(value, key);
}

/** Returns the first part that a round trip changed, or `null`. Treats -0 as 0. */
function findChange(sent: unknown, received: unknown, path: string): Change | null {
  const value = inOwnRealm(sent);
  const copy = inOwnRealm(received);
  if (value === copy || isSameDate(value, copy)) return null;
  if (isCollection(value) && isCollection(copy)) return findChange([...value], [...copy], path);
  if (!isPlain(value) || !isPlain(copy))
    return isDeepStrictEqual(value, copy) ? null : { path, part: value };
  for (const key of Object.keys(value)) {
    const change = findChange(value[key], copy[key], `${path}.${key}`);
    if (change === null) continue;
    return isFragile(key) && !Object.hasOwn(copy, key) ? { ...change, part: key } : change;
  }
  return null;
}

/** Compares dates by time, because under fake timers a real date decodes to the fake class. */
function isSameDate(value: unknown, copy: unknown): boolean {
  if (!types.isDate(value) || !types.isDate(copy)) return false;
  const isBare = value.constructor.name === 'Date' && Reflect.ownKeys(value).length === 0;
  return isBare && value.getTime() === copy.getTime();
}

/** Matches a plain `Map` or `Set`. Encoding would lose a subclass or extra properties. */
function isCollection(value: unknown): value is Iterable<unknown> {
  if (typeof value !== 'object' || value === null) return false;
  return (
    (value.constructor === Map || value.constructor === Set) && Object.keys(value).length === 0
  );
}

export function isPlain(value: unknown): value is Readonly<Record<string, unknown>> {
  if (typeof value !== 'object' || value === null) return false;
  // Do not compare with `Object.prototype`: a test runner may give each file its own `Object`.
  const prototype: unknown = Object.getPrototypeOf(value);
  return Array.isArray(value) || prototype === null || Object.getPrototypeOf(prototype) === null;
}

export function decodeResult(text: string): unknown {
  return new Packr(options).unpack(Buffer.from(text, 'base64'));
}
