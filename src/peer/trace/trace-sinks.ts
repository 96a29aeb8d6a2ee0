/**
 * Writes a trace to a function, a stream or a file. A sink must never block or crash the peer. It
 * drops the records that it cannot write, which leaves a gap in their sequence numbers.
 */

import { once } from 'node:events';
import { createWriteStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import type { Writable } from 'node:stream';
import { types } from 'node:util';
import { ConfigError } from '../api/errors.ts';
import { messageOf } from '../api/thrown-values.ts';
import type { TraceListener, TraceRecord } from '../api/trace-record.ts';
import type { TraceLimits } from '../options/limits.ts';
import { describeDenial } from '../runtime/permission-model.ts';
import type { TraceSink } from './tracer.ts';

/** @throws {ConfigError} if the file cannot be opened */
export async function openSink(
  to: string | Writable | TraceListener,
  limits: TraceLimits,
): Promise<TraceSink> {
  if (typeof to === 'function') return new FunctionSink(to);
  if (typeof to !== 'string') return new StreamSink(to, limits);
  return await openFile(to, limits);
}

async function openFile(path: string, limits: TraceLimits): Promise<TraceSink> {
  // The trace reveals lock names and holders, so only the file's owner may read it.
  const file = createWriteStream(path, { flags: 'a', mode: 0o600 });
  try {
    await once(file, 'open');
    const { size } = await stat(path);
    // Terminate any partial line left by an earlier process, and add an empty line as a marker.
    if (size > 0) file.write('\n\n');
    return new StreamSink(file, limits, limits.traceFileBytesMax - size);
  } catch (error) {
    file.destroy();
    const why = describeDenial(error, 'write', path) ?? messageOf(error);
    const message = `Cannot create peer: the trace file is not writable: ${why}`;
    throw new ConfigError(message, { field: 'trace', cause: error });
  }
}

class FunctionSink implements TraceSink {
  onTrouble: (error: unknown) => void = () => {};
  readonly #listener: (record: TraceRecord) => unknown;

  constructor(listener: TraceListener) {
    this.#listener = listener;
  }

  take(record: TraceRecord): void {
    try {
      const result = this.#listener(record);
      // Nothing else awaits an async listener, so handle its rejection here.
      if (types.isPromise(result)) result.catch((error: unknown) => this.onTrouble(error));
    } catch (error) {
      this.onTrouble(error);
    }
  }

  async close(): Promise<void> {}
}

const typicalRecordBytes = 500;

/** Writes one line of JSON per record, and stops at the stream's first error. */
class StreamSink implements TraceSink {
  onTrouble: (error: unknown) => void = () => {};
  readonly #stream: Writable;
  readonly #backlogBytesMax: number;
  /** Whether this sink opened the stream, and must end it. */
  readonly #isOwn: boolean;
  #bytesLeft: number;
  #isOpen = true;
  #isBehind = false;

  /** @param bytesLeft how much the file may still grow. Passed only if this module opened it */
  constructor(stream: Writable, limits: TraceLimits, bytesLeft?: number) {
    this.#stream = stream;
    this.#backlogBytesMax = limits.traceBacklogBytesMax;
    this.#isOwn = bytesLeft !== undefined;
    this.#bytesLeft = bytesLeft ?? Number.POSITIVE_INFINITY;
    // Keep this listener after `close`, because an unhandled error would crash the process.
    stream.on('error', (error) => this.#giveUp(error));
  }

  take(record: TraceRecord): void {
    if (!this.#isOpen) return;
    this.#noteBacklog();
    if (this.#isBehind) return;
    const line = `${JSON.stringify(record)}\n`;
    this.#bytesLeft -= Buffer.byteLength(line);
    if (this.#bytesLeft < 0) {
      const why =
        'the file reached its size limit (limits.traceFileBytesMax), so tracing has stopped';
      this.#giveUp(new RangeError(why));
    } else if (this.#stream.writable) this.#stream.write(line);
    else this.#giveUp(this.#stream.errored ?? new Error('the stream has ended'));
  }

  async close(): Promise<void> {
    const wasOpen = this.#isOpen;
    this.#isOpen = false;
    if (!this.#isOwn) return;
    // A file stream that has failed is already closed.
    if (!wasOpen && this.#stream.destroyed) return;
    await new Promise<void>((resolve) => {
      this.#stream.once('close', () => resolve());
      this.#stream.end();
    });
  }

  #noteBacklog(): void {
    // An object stream counts records instead of bytes.
    const { writableLength, writableObjectMode } = this.#stream;
    const bytes = writableObjectMode ? writableLength * typicalRecordBytes : writableLength;
    const isBehind = bytes > this.#backlogBytesMax;
    if (isBehind && !this.#isBehind) {
      const why = 'trace records are being dropped because the file or stream is too slow';
      this.onTrouble(
        new RangeError(`${why}. Use a faster destination, or raise limits.traceBacklogBytesMax`),
      );
    }
    this.#isBehind = isBehind;
  }

  #giveUp(error: unknown): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    this.onTrouble(error);
  }
}
