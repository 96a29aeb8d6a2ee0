/**
 * Encodes and parses frames as MessagePack, value by value, without intermediate arrays.
 * docs/internals/bench.md gives the reason.
 */

import type { Frame } from '../../protocol/model/message.ts';
import { type ParseResult, readFrame, writeFrame } from '../../protocol/wire/frame.ts';
import { FrameReader } from './frame-reader.ts';
import { FrameWriter } from './frame-writer.ts';

// All frames can share these, because each call finishes its frame and never calls back.
const writer = new FrameWriter();
const reader = new FrameReader();

/** The bytes of a frame. The caller owns them: the encoder never writes to them again. */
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
