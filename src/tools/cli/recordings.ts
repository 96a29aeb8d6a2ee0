/**
 * Streams the input files of `lockmesh trace`, and rejects input that is too large for the heap.
 */

import { isUtf8 } from 'node:buffer';
import { createReadStream, statSync } from 'node:fs';
import { getHeapStatistics } from 'node:v8';
import { messageOf } from '../../peer/api/thrown-values.ts';
import { type JsonLine, lineEnd } from '../../sim/input/json-lines.ts';
import { formatCount } from '../report/text.ts';
import { Failure } from './failure.ts';
import { isStart, type TracePeriod } from './trace-period.ts';

export interface Recording {
  readonly path: string;
  readonly lines: readonly JsonLine[];
}

/** Maximum heap bytes needed to parse, check and render one byte of input. */
const heapPerByte = 20;
/**
 * Minimum length of a record. The byte limit divided by this value is the line limit, which is
 * needed because even an empty line uses memory.
 */
const bytesPerLine = 80;
/**
 * Cost of one vector clock entry, in equivalent input bytes. Each event's vector clock has one
 * entry per process.
 */
const bytesPerClockEntry = 6;

/** @param period the time range to keep, or `null` to keep everything */
export async function readRecordings(
  paths: readonly string[],
  period: TracePeriod | null,
): Promise<readonly Recording[]> {
  const budget = new Budget(paths);
  // A pipe reports size 0, so it is rejected only once too much has been read from it.
  const sizes = paths.map((path) =>
    path === '-' ? 0 : Number(statSync(path, { bigint: true }).size),
  );
  if (period === null) budget.require(sizes.reduce((sum, size) => sum + size));
  const recordings: Recording[] = [];
  for (const path of paths) {
    const lines: JsonLine[] = [];
    const keep = (line: JsonLine): void => {
      budget.spend(line.text);
      lines.push(line);
    };
    try {
      const stream = path === '-' ? process.stdin : createReadStream(path);
      if (period !== null) await readLines(stream, budget, period.select(keep));
      else await readLines(await collect(stream, budget), budget, keep);
    } catch (error) {
      throw error instanceof Failure ? error : new Error(`${path}: ${messageOf(error)}`);
    }
    recordings.push({ path, lines });
  }
  return recordings;
}

/**
 * Buffers the whole stream. Lines are split only afterward, so that an endless stream reaches the
 * size limit sooner.
 */
async function collect(stream: AsyncIterable<Buffer>, budget: Budget): Promise<readonly Buffer[]> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of stream) {
    bytes += chunk.length;
    budget.require(bytes);
    chunks.push(chunk);
  }
  return chunks;
}

async function readLines(
  chunks: AsyncIterable<Buffer> | Iterable<Buffer>,
  budget: Budget,
  take: (line: JsonLine) => void,
): Promise<void> {
  let decoder: Decoder | undefined;
  let number = 0;
  let rest = '';
  let isAfterReturn = false;
  const finish = (text: string): void => {
    number += 1;
    take({ number, text: decoder?.ofLine(text, number).trim() ?? '' });
  };
  for await (const chunk of chunks) {
    decoder ??= decoderFor(chunk);
    const text = decoder.ofChunk(chunk);
    const fresh = isAfterReturn && text.startsWith('\n') ? text.slice(1) : text;
    const parts = fresh.split(text.includes('\r') ? lineEnd : '\n'); // faster than a regex
    isAfterReturn = text.endsWith('\r');
    parts[0] = rest + parts[0];
    rest = parts.pop() ?? '';
    for (const part of parts) finish(part);
    budget.require(rest.length);
  }
  finish(rest);
}

interface Decoder {
  ofChunk(bytes: Buffer): string;
  ofLine(text: string, number: number): string;
}

/**
 * Chooses a decoder from a file's first bytes, because Windows PowerShell writes UTF-16. Without a
 * byte-order mark, detection relies on the first character of a record being ASCII.
 */
export function decoderFor(head: Buffer): Decoder {
  if (isCompressed(head)) throw new Error('the file is compressed. Decompress it first');
  const [first, second] = head;
  const isLittle = (first === 0xff && second === 0xfe) || (first !== 0 && second === 0);
  const isBig = (first === 0xfe && second === 0xff) || (first === 0 && Boolean(second));
  if (!isLittle && !isBig) return { ofChunk: (bytes) => bytes.toString('latin1'), ofLine: asUtf8 };
  const utf16 = new TextDecoder(isLittle ? 'utf-16le' : 'utf-16be');
  return { ofChunk: (bytes) => utf16.decode(bytes, { stream: true }), ofLine: (text) => text };
}

export function isCompressed(head: Buffer): boolean {
  return head[0] === 0x1f && head[1] === 0x8b;
}

/**
 * Decodes one line as UTF-8. Invalid bytes are allowed only in a truncated line, which may end in
 * the middle of a character.
 */
function asUtf8(latin1: string, number: number): string {
  if (Buffer.byteLength(latin1) === latin1.length) return latin1; // ASCII
  const bytes = Buffer.from(latin1, 'latin1');
  if (isUtf8(bytes) || !latin1.trimEnd().endsWith('}')) return bytes.toString();
  // Reject the line, because replacement characters could make two different names equal.
  throw new Error(`line ${number} is not UTF-8. Save the file as UTF-8`);
}

/** Limits the input by estimating the memory for the kept lines, before any of them is parsed. */
class Budget {
  readonly #bytesMax = getHeapStatistics().heap_size_limit / heapPerByte;
  readonly #paths: readonly string[];
  #bytes = 0;
  #lines = 0;
  #processes = 0;

  constructor(paths: readonly string[]) {
    this.#paths = paths;
  }

  spend(text: string): void {
    this.#bytes += text.length;
    this.#lines += 1;
    if (isStart(text)) this.#processes += 1;
    this.require(0);
    const linesMax = Math.floor(this.#bytesMax / bytesPerLine);
    if (this.#lines > linesMax) this.#refuse(formatCount(linesMax, 'line'));
    const entriesMax = Math.floor(this.#bytesMax / bytesPerClockEntry);
    if (this.#lines * this.#processes > entriesMax) {
      this.#refuse(`${formatCount(this.#lines - 1, 'line')} from ${this.#processes} processes`);
    }
  }

  /** @throws {Failure} unless there is room for this many more bytes */
  require(bytes: number): void {
    if (this.#bytes + bytes > this.#bytesMax)
      this.#refuse(`${Math.floor(this.#bytesMax / 1e6)} MB`);
  }

  #refuse(size: string): never {
    const names = this.#paths.map((path) => (path === '-' ? 'stdin' : path));
    throw new Failure(
      'usage',
      `Cannot read ${names.join(', ')}: the input is too large for the heap (limit: ${size})`,
      'To raise the limit, set NODE_OPTIONS to --max-old-space-size=MB. Each megabyte of input ' +
        `needs about ${heapPerByte} MB of heap. For a trace, you can also select a shorter ` +
        'time range with --from and --to.',
    );
  }
}
