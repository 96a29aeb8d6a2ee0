/** Reads traces from lines of JSON. */

import { mergeTraces } from './merge.ts';
import { readEvent } from './read-event.ts';
import { InvalidValue } from './readers.ts';
import type { RecordedEvent, Trace } from './trace-event.ts';

/** A line of a trace is malformed. */
export class TraceSyntaxError extends Error {
  override readonly name = 'TraceSyntaxError';
  /** Stable: branch on this rather than on the message. */
  readonly code = 'ERR_TRACE_SYNTAX';
  /** The number of the line, from 1. */
  readonly line: number;

  /** @internal */
  constructor(line: number, problem: string) {
    super(`Cannot read trace: line ${line}: ${problem}`);
    this.line = line;
  }
}

/**
 * Parses the trace files of peers or of a simulation. Merges their events into one order, with
 * vector clocks and causes. Ignores a line that a process left unfinished when it ended.
 *
 * @param texts the contents of the files: lines of JSON
 * @throws {TraceSyntaxError} for a malformed line
 */
export function readTrace(...texts: readonly string[]): Trace {
  return mergeTraces(texts.map(readRecords));
}

/** Reads the events of one file, without merging them. */
export function readRecords(text: string): readonly RecordedEvent[] {
  const lines = text.split('\n');
  // The text after the last newline is an unfinished line.
  lines.pop();
  return lines.flatMap((line, index): readonly RecordedEvent[] => {
    if (line === '') return [];
    try {
      return [readEvent(JSON.parse(line))];
    } catch (error) {
      if (!(error instanceof InvalidValue || error instanceof SyntaxError)) throw error;
      // A restarted process marks an unfinished line with an empty line.
      if (error instanceof SyntaxError && lines[index + 1] === '') return [];
      throw new TraceSyntaxError(index + 1, error.message);
    }
  });
}
