/**
 * Public types for trace records. A trace has one record for each step of a peer's core, with
 * enough detail to replay it (see src/sim/trace). A trace file contains one JSON record per line,
 * with `Infinity` written as `null`.
 */

import type { Input } from '../../protocol/model/input.ts';
import type { NodeOptions } from '../../protocol/model/options.ts';
import type { Output } from '../../protocol/model/output.ts';

/** Fields common to all trace records, which identify the peer and its local time. */
export interface TraceHead {
  /** The id of the peer. */
  readonly peer: string;
  /** A number that increases each time the peer starts. */
  readonly incarnation: number;
  /**
   * Sequence number of the record, which resets to 1 each time the peer starts. A gap in the
   * numbers means that some records were not written.
   */
  readonly sequence: number;
  /** The peer's monotonic clock, in whole milliseconds. */
  readonly now: number;
  /** The peer's wall clock, in whole milliseconds since the Unix epoch. */
  readonly wall: number;
}

/** The first trace record after each start of a peer. */
export interface TraceStart extends TraceHead {
  readonly type: 'start';
  /** Version of the trace format. */
  readonly version: number;
  /**
   * Version of the protocol logic that produced the trace. Replaying the trace requires the same
   * version. If this field is absent, the version is 2.
   */
  readonly protocol?: number;
  /** Options of the protocol state machine. They can contain voter URLs, but no secrets. */
  readonly options: NodeOptions;
}

/** A trace record for one input to the protocol state machine and the outputs it produced. */
export interface TraceStep extends TraceHead {
  readonly type: 'step';
  readonly input: Input;
  readonly outputs: readonly Output[];
}

/** The last trace record before a peer stops or restarts. */
export interface TraceEnd extends TraceHead {
  readonly type: 'end';
  /** The internal error that stopped the peer, or `null` if it stopped for any other reason. */
  readonly error: string | null;
  /**
   * The input that triggered the error. It is `null` if there was no error, or if the error
   * occurred outside a protocol step.
   */
  readonly input: Input | null;
}

/** A single event in a peer's trace. */
export type TraceRecord = TraceStart | TraceStep | TraceEnd;

/** A function that receives each of a peer's trace records. */
export type TraceListener = (record: TraceRecord) => void;
