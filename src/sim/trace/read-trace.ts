/** Parses traces from newline-delimited JSON. */

import { recognizeAcrossCopies } from '../../peer/api/across-copies.ts';
import { printable } from '../../peer/api/printable.ts';
import { type JsonLine, linesOf, parseLine } from '../input/json-lines.ts';
import { mergeTraces } from './merge.ts';
import { readEvent } from './read-event.ts';
import { InvalidValue } from './readers.ts';
import type { RecordedEvent, Trace } from './trace-event.ts';

/** Thrown when a trace contains a malformed line. */
export class TraceSyntaxError extends Error {
  override readonly name = 'TraceSyntaxError';
  /** A stable error code. Check this instead of the message, which may change. */
  readonly code = 'ERR_TRACE_SYNTAX';
  /** The line number, starting at 1. */
  readonly line: number;

  /** @internal */
  constructor(line: number, problem: string) {
    super(`Cannot read trace: line ${line}: ${printable(problem)}`);
    this.line = line;
  }
}

/**
 * Parses trace files written by peers or by a simulation, and merges their events into a single
 * sequence. Each peer event is annotated with a vector clock and, if known, the event that caused
 * it. If a process exited in the middle of writing a line, that line is ignored.
 *
 * @param texts the contents of the files, as newline-delimited JSON
 * @throws {TraceSyntaxError} for a malformed line
 * @example
 * ```ts
 * import { createPeer } from 'lockmesh';
 * import { readTrace } from 'lockmesh/sim';
 *
 * const lines: string[] = []; // or read the file that the `trace` option points to
 * const traced = await createPeer({ trace: (record) => lines.push(JSON.stringify(record)) });
 * await traced.close();
 * console.log(readTrace(lines.join('\n')).at(-1)?.type); // => 'end'
 * ```
 */
export function readTrace(...texts: readonly string[]): Trace {
  return mergeTraces(texts.map((text) => readRecords(linesOf(text))));
}

/** Reads the events of one file, without merging them. */
export function readRecords(
  lines: readonly JsonLine[],
  onUnfinished?: (number: number) => void,
): readonly RecordedEvent[] {
  return lines.flatMap(({ number, text }, index): readonly RecordedEvent[] => {
    if (text === '') return [];
    const parsed = parseLine(text);
    if (!parsed.ok) {
      if (!isUnfinished(lines, index))
        throw new TraceSyntaxError(number, `an event ${parsed.problem}`);
      onUnfinished?.(number);
      return [];
    }
    try {
      return [readEvent(parsed.value)];
    } catch (error) {
      throw error instanceof InvalidValue ? new TraceSyntaxError(number, error.message) : error;
    }
  });
}

/**
 * Returns whether a line was truncated. Such a line either has no line ending, or is followed by
 * the empty line that a restarted process writes. After a power failure, the truncated line may
 * consist of NUL bytes.
 */
function isUnfinished(lines: readonly JsonLine[], index: number): boolean {
  const isMarked = lines[index + 1]?.text === '' && index + 2 < lines.length;
  return (isMarked || index + 1 === lines.length) && /^[{\0]/.test(lines[index]?.text ?? '');
}

recognizeAcrossCopies({ TraceSyntaxError });
