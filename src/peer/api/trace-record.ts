/**
 * The records of a trace: one for each step of a peer's protocol core, complete enough to replay it
 * (src/sim/trace). In a file, each record is one line of JSON, in which `Infinity` is `null`.
 */

import type { Input } from '../../protocol/model/input.ts';
import type { NodeOptions } from '../../protocol/model/options.ts';
import type { Output } from '../../protocol/model/output.ts';

/** The fields of every record: the peer, and the time by its own clocks. */
export interface TraceHead {
  /** The id of the peer. */
  readonly peer: string;
  /** A number that increases at each start of the peer. */
  readonly incarnation: number;
  /** 1, 2, 3, … within the incarnation. A number that is missing was not written. */
  readonly sequence: number;
  /** The monotonic clock of the core, in whole milliseconds. */
  readonly now: number;
  /** The wall clock, in whole milliseconds since 1970. */
  readonly wall: number;
}

/** The core has started. The first record of each incarnation. */
export interface TraceStart extends TraceHead {
  readonly type: 'start';
  /** The version of the format. */
  readonly version: number;
  /** The version of the core's behaviour. Only such a core can replay it. 2 if absent. */
  readonly protocol?: number;
  /** The options of the core. They may contain the urls of voters, but no secrets. */
  readonly options: NodeOptions;
}

/** The core received one input, and returned these outputs. */
export interface TraceStep extends TraceHead {
  readonly type: 'step';
  readonly input: Input;
  readonly outputs: readonly Output[];
}

/** The incarnation is over. */
export interface TraceEnd extends TraceHead {
  readonly type: 'end';
  /** The bug that ended the incarnation; `null` if it was closed. */
  readonly error: string | null;
  /** The input that triggered the bug; `null` if there was no bug, or it was outside a step. */
  readonly input: Input | null;
}

/** One thing that happened to one peer. */
export type TraceRecord = TraceStart | TraceStep | TraceEnd;

/** Receives each record of a peer. */
export type TraceListener = (record: TraceRecord) => void;
