/** Writes a trace record to a sink for the start, each step and the end of a peer's cores. */

import type { Time } from '../../protocol/model/input.ts';
import { coreVersion } from '../../protocol/wire/version.ts';
import { isError } from '../api/thrown-values.ts';
import type { TraceHead, TraceRecord } from '../api/trace-record.ts';
import type {
  CoreEnd,
  CoreStart,
  StepWatcher,
  WatchedCore,
  WatchedStep,
} from '../runtime/runtime.ts';
import { hideInInput, hideInOutput } from './hide-records.ts';

/**
 * The trace format version. Increment it when the format changes, and keep supporting the older
 * formats. Formats 1 and 2 have the same fields, and format 3 adds inputs, outputs and messages. If
 * the core's response to an input changes, increment `coreVersion` instead, so that stored traces
 * are not replayed.
 */
export const traceVersion = 3;

export interface TraceSink {
  /** Callback for the sink's errors, set by the code that runs the peer. */
  onTrouble: (error: unknown) => void;
  /** Writes or drops a record. Never throws or blocks. */
  take(record: TraceRecord): void;
  /** Resolves once all records are written. Never rejects. */
  close(): Promise<void>;
}

export class Tracer implements StepWatcher {
  readonly #sink: TraceSink;
  /** The number of records so far for each running core. */
  readonly #counts = new Map<WatchedCore, number>();

  constructor(sink: TraceSink) {
    this.#sink = sink;
  }

  set onTrouble(callback: (error: unknown) => void) {
    this.#sink.onTrouble = callback;
  }

  onStart(core: WatchedCore, { options, time }: CoreStart): void {
    const head = this.#head(core, time);
    const protocol = coreVersion;
    this.#sink.take({ ...head, type: 'start', version: traceVersion, protocol, options });
  }

  onStep(core: WatchedCore, { input, time, outputs }: WatchedStep): void {
    const { peer, incarnation, sequence, now, wall } = this.#head(core, time);
    const type = 'step';
    const step = { input: hideInInput(input), outputs: outputs.map(hideInOutput) };
    this.#sink.take({ type, peer, incarnation, sequence, now, wall, ...step });
  }

  onEnd(core: WatchedCore, { time, error, input }: CoreEnd): void {
    const head = this.#head(core, time);
    this.#counts.delete(core);
    const text = isError(error) ? (error.stack ?? error.message) : String(error);
    this.#sink.take({
      ...head,
      type: 'end',
      error: error === null ? null : text,
      input: input && hideInInput(input),
    });
  }

  close(): Promise<void> {
    return this.#sink.close();
  }

  #head(core: WatchedCore, { now, wall }: Time): TraceHead {
    const { peer, incarnation } = core;
    const sequence = (this.#counts.get(core) ?? 0) + 1;
    this.#counts.set(core, sequence);
    return { peer, incarnation, sequence, now, wall };
  }
}
