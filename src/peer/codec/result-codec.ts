/**
 * MessagePack for the results of `runOnce`. Unlike codec.ts, this reads without a guard, because a
 * result may have dates, maps and sets. Only authenticated peers send results.
 */

import { isDeepStrictEqual, types } from 'node:util';
import { inOwnRealm, Packr } from './msgpack.ts';

/** The most bytes of an encoded result. */
export const resultBytesMax: number = 64 * 1_024;

/** A result beyond this size is not packed, so its warning has no exact size. */
const packedBytesMax = 4 * resultBytesMax;

/** With records, msgpackr tells a `Map` from an object. */
const options = { moreTypes: true, useRecords: true, copyBuffers: true };

/** @throws an error that says why other peers would not get an equal value */
export function encodeResult(result: unknown): string {
  const bytes = roomAfter(result, packedBytesMax) < 0 ? null : new Packr(options).pack(result);
  if (bytes === null || bytes.length > resultBytesMax) {
    const size = bytes?.length ?? `over ${packedBytesMax}`;
    throw new Error(
      `the result is ${size} bytes, but the limit is ${resultBytesMax} bytes. Return less data`,
    );
  }
  const text = bytes.toString('base64');
  const path = changedIn(result, decodeResult(text), 'result');
  if (path === null) return text;
  throw new Error(
    `${path} would not be preserved by serialization. Return plain data, without functions or ` +
      'class instances',
  );
}

/** Subtracts the least bytes that a value needs, and stops below 0. Equal keys are packed once. */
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

/** The path of the first value that `copy` does not have. It ignores the sign of 0. */
function changedIn(sent: unknown, received: unknown, path: string): string | null {
  const value = inOwnRealm(sent);
  const copy = inOwnRealm(received);
  if (value === copy || isSameDate(value, copy)) return null;
  if (isCollection(value) && isCollection(copy)) return changedIn([...value], [...copy], path);
  if (!isPlain(value) || !isPlain(copy)) return isDeepStrictEqual(value, copy) ? null : path;
  for (const key of Object.keys(value)) {
    const changed = changedIn(value[key], copy[key], `${path}.${key}`);
    if (changed !== null) return changed;
  }
  return null;
}

/** Under fake timers, the copy of a real date has the fake class. */
function isSameDate(value: unknown, copy: unknown): boolean {
  if (!types.isDate(value) || !types.isDate(copy)) return false;
  const isBare = value.constructor.name === 'Date' && Reflect.ownKeys(value).length === 0;
  return isBare && value.getTime() === copy.getTime();
}

/** A subclass, or a field beside the entries, would be lost. */
function isCollection(value: unknown): value is Iterable<unknown> {
  if (typeof value !== 'object' || value === null) return false;
  return (
    (value.constructor === Map || value.constructor === Set) && Object.keys(value).length === 0
  );
}

export function isPlain(value: unknown): value is Readonly<Record<string, unknown>> {
  if (typeof value !== 'object' || value === null) return false;
  // A test runner may give each file its own `Object`.
  const prototype: unknown = Object.getPrototypeOf(value);
  return Array.isArray(value) || prototype === null || Object.getPrototypeOf(prototype) === null;
}

export function decodeResult(text: string): unknown {
  return new Packr(options).unpack(Buffer.from(text, 'base64'));
}
