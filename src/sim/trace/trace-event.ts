/** The events of a trace: as they are recorded, and with their place after merging. */

import type { TraceRecord } from '../../peer/api/trace-record.ts';

/** What the simulator adds to the record of a peer. */
export interface FromSimulator {
  /** True time in milliseconds. */
  readonly at?: number;
  /** The machine. It distinguishes processes that use the same peer id. */
  readonly host?: string;
  /** Whether the process was killed. */
  readonly killed?: true;
}

/** The start or the end of a fault. */
export interface TraceFault {
  readonly type: 'fault';
  /** True time in milliseconds. */
  readonly at: number;
  /** The number of the fault in its run, from 1. Its start and its end have the same number. */
  readonly fault: number;
  readonly phase: 'begins' | 'ends' | 'once';
  /** The affected machines. */
  readonly hosts: readonly string[];
  /** A description of the fault. */
  readonly what: string;
}

/** A check found a violation. */
export interface TraceViolation {
  readonly type: 'violation';
  /** True time in milliseconds. */
  readonly at: number;
  /** The check that found it. */
  readonly check: string;
  readonly message: string;
}

/** An event of a peer before merging. */
export type RecordedStep = TraceRecord & FromSimulator;

/** Any event before merging. */
export type RecordedEvent = RecordedStep | TraceFault | TraceViolation;

/** The position of an event in a trace. */
export interface TracePlace {
  /** Unique within the trace. */
  readonly id: string;
  /**
   * The id of the event that caused this event. `null` if unknown, as for a timer or an API call.
   */
  readonly cause: string | null;
}

/** The place of an event of a peer. */
export interface PeerPlace extends TracePlace {
  /** The timeline of the event: its machine if known, otherwise the id of its peer. */
  readonly lane: string;
  /** One incarnation: `a` for the first of lane a that is known, then `a#2`, `a#3`, …. */
  readonly process: string;
  /**
   * The vector clock: for each process, how many of its events led to this event, including the
   * event itself. If neither of two events led to the other, their order is unknown.
   */
  readonly clock: Readonly<Record<string, number>>;
}

/** An event of a peer, with its position in the trace. */
export type PeerEvent = TraceRecord & FromSimulator & PeerPlace;

/** A fault or a violation from the simulator, with its position in the trace. */
export type WorldEvent = (TraceFault | TraceViolation) & TracePlace;

/** One event of a trace. */
export type TraceEvent = PeerEvent | WorldEvent;

/** Events in an order in which they may have happened: causes come before their effects. */
export type Trace = readonly TraceEvent[];

export function isOfPeer(event: TraceEvent): event is PeerEvent {
  return event.type === 'start' || event.type === 'step' || event.type === 'end';
}

/** Whether the true time of every event is known, as in a simulation. */
export function isTimed(trace: Trace): boolean {
  return trace.every(({ at }) => at !== undefined);
}

/** The claims that are granted or carried in an event. */
export function claimsHeldFrom(event: RecordedStep): readonly { claim: number; token: number }[] {
  if (event.type !== 'step') return [];
  const { input, outputs } = event;
  const granted = outputs.filter((output) => output.type === 'granted');
  return input.type === 'carry' ? [...input.locks, ...granted] : granted;
}

/** The claims that are released, lost or failed in an event. */
export function claimsEndedBy(event: RecordedStep): readonly number[] {
  if (event.type !== 'step') return [];
  const { input, outputs } = event;
  const ended = outputs.flatMap((output) => {
    return output.type === 'lost' || output.type === 'failed' ? [output.claim] : [];
  });
  return input.type === 'release' ? [...ended, input.claim] : ended;
}
