/** Defines trace events, both as recorded and with the positions that merging adds. */

import type { TraceRecord } from '../../peer/api/trace-record.ts';

/** A program's request, at the moment when it reaches the external system. */
export interface TraceRequest {
  /** The virtual time of the arrival, in milliseconds. */
  readonly at: number;
  /** The machine that made the request. */
  readonly host: string;
  /** A description of the request. */
  readonly what: string;
}

/** The fields that the simulator adds to a peer's trace records. */
export interface FromSimulator {
  /** The virtual time of the event, in milliseconds. */
  readonly at?: number;
  /** The name of the machine. It distinguishes processes that use the same peer id. */
  readonly host?: string;
  /** Whether the process was killed. */
  readonly killed?: true;
  /** The requests that arrived between this event and the next. */
  readonly requests?: readonly TraceRequest[];
}

/** The start or the end of a fault. */
export interface TraceFault {
  readonly type: 'fault';
  /** The virtual time of the event, in milliseconds. */
  readonly at: number;
  /**
   * The fault's sequence number within the run, starting at 1. The events for the start and end of
   * a fault have the same number.
   */
  readonly fault: number;
  readonly phase: 'begins' | 'ends' | 'once';
  /** The affected machines. */
  readonly hosts: readonly string[];
  /** A description of the fault. */
  readonly what: string;
  /** The requests that arrived between this event and the next. */
  readonly requests?: readonly TraceRequest[];
}

/** A violation that a check found. */
export interface TraceViolation {
  readonly type: 'violation';
  /** The virtual time of the event, in milliseconds. */
  readonly at: number;
  /** The name of the check that found the violation. */
  readonly check: string;
  readonly message: string;
}

/** An event recorded by a peer (a start, step or end), before merging. */
export type RecordedStep = TraceRecord & FromSimulator;

/** Any event before merging. */
export type RecordedEvent = RecordedStep | TraceFault | TraceViolation;

/** The position of an event in a trace. */
export interface TracePlace {
  /** The id of the event, which is unique within the trace. */
  readonly id: string;
  /**
   * The id of the event that caused this one. It is `null` if the cause is not recorded in the
   * trace, for example when the event was triggered by a timer or an API call.
   */
  readonly cause: string | null;
}

/** The position of a peer's event in a trace. */
export interface PeerPlace extends TracePlace {
  /** The timeline that the event belongs to: the machine name if known, otherwise the peer id. */
  readonly lane: string;
  /**
   * The process that recorded the event. A lane has several processes if its peer restarts. For
   * example, the processes in lane `a` are named `a`, `a#2`, `a#3` and so on.
   */
  readonly process: string;
  /**
   * The vector clock of the event. It maps each process to the number of events in that process
   * that are known to have happened before this one. For the process that recorded this event, the
   * count also includes the event itself. To find out which of two events came first, compare their
   * vector clocks. If neither clock is ahead of the other, the order is unknown.
   */
  readonly clock: Readonly<Record<string, number>>;
}

/** An event of a peer, with its position in the trace. */
export type PeerEvent = TraceRecord & FromSimulator & PeerPlace;

/** A fault or a violation from the simulator, with its position in the trace. */
export type WorldEvent = (TraceFault | TraceViolation) & TracePlace;

/** One event of a trace. */
export type TraceEvent = PeerEvent | WorldEvent;

/** A list of events in causal order, so that causes always come before their effects. */
export type Trace = readonly TraceEvent[];

export function isPeerEvent(event: TraceEvent): event is PeerEvent {
  return event.type === 'start' || event.type === 'step' || event.type === 'end';
}

/** Returns whether every event has a true time, as in a simulation. */
export function isTimed(trace: Trace): boolean {
  return trace.every(({ at }) => at !== undefined);
}

/** Returns the claims that an event grants or carries over. */
export function claimsHeldFrom(event: RecordedStep): readonly { claim: number; token: number }[] {
  if (event.type !== 'step') return [];
  const { input, outputs } = event;
  const granted = outputs.filter((output) => output.type === 'granted');
  return input.type === 'carry' ? [...input.locks, ...granted] : granted;
}

/** Returns the claims that are released, lost or failed in an event. */
export function claimsEndedBy(event: RecordedStep): readonly number[] {
  if (event.type !== 'step') return [];
  const { input, outputs } = event;
  const ended = outputs.flatMap((output) => {
    return output.type === 'lost' || output.type === 'failed' ? [output.claim] : [];
  });
  return input.type === 'release' ? [...ended, input.claim] : ended;
}
