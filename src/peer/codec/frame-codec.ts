/**
 * Encodes and parses frames as MessagePack, value by value, without intermediate arrays. See
 * docs/internals/ARCHITECTURE.md for why frames do not use msgpackr.
 */

import type { Frame } from '../../protocol/model/message.ts';
import { type ParseResult, readFrame, writeFrame } from '../../protocol/wire/frame.ts';
import { FrameReader } from './frame-reader.ts';
import { FrameWriter } from './frame-writer.ts';

/** First byte of a discovery message. A frame starts with a MessagePack array header instead. */
export const noteMark = 0xc0;

// Sharing these is safe, because each call finishes its frame without running any callback.
const writer = new FrameWriter();
const reader = new FrameReader();

/** Encodes a frame. The caller owns the returned bytes, which the encoder never overwrites. */
export function encodeFrame(frame: Frame): Uint8Array {
  writeFrame(frame, writer);
  return writer.take();
}

/** Parses exactly one frame. Never throws, and keeps no reference to `bytes`. */
export function parseFrame(bytes: Uint8Array): ParseResult {
  reader.open(bytes);
  const parsed = readFrame(reader);
  const error = reader.close();
  return error === undefined ? parsed : { ok: false, error };
}
