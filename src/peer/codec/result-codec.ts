/**
 * MessagePack for the results of `runOnce`. Unlike codec.ts, this reads with msgpackr, because a
 * result may have dates, maps and sets. Only authenticated peers send results.
 */

import { isDeepStrictEqual } from 'node:util';
import { Packr } from 'msgpackr/pack';

/** The most bytes of an encoded result. */
export const resultBytesMax: number = 64 * 1_024;

/** With records, msgpackr tells a `Map` from an object. */
const options = { moreTypes: true, useRecords: true, copyBuffers: true };

/** @throws an error that says why other peers would not get an equal value */
export function encodeResult(result: unknown): string {
  const bytes = new Packr(options).pack(result);
  if (bytes.length > resultBytesMax) {
    throw new Error(`it has ${bytes.length} bytes, and the limit is ${resultBytesMax}`);
  }
  const text = bytes.toString('base64');
  if (isDeepStrictEqual(decodeResult(text), result)) return text;
  throw new Error('it has a function, an instance of a class, or another value that is no data');
}

export function decodeResult(text: string): unknown {
  return new Packr(options).unpack(Buffer.from(text, 'base64'));
}
