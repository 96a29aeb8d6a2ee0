/**
 * Converts a trace into the data that diagrams show: events, messages, held locks and faults. Items
 * refer to events and lanes by index.
 */

import { isAdoptionMarker, vanishedHolderOf } from '../../protocol/model/adoption.ts';
import type { FrameArrived } from '../../protocol/model/input.ts';
import type { Resource } from '../../protocol/model/message.ts';
import type { SendFrame } from '../../protocol/model/output.ts';
import { type EventKind, isKeepAlive, kindOf, labelOf, titleOf } from './describe-event.ts';
import { timesOf } from './merge.ts';
import {
  claimsHeldFrom,
  isPeerEvent,
  type PeerEvent,
  type Trace,
  type TraceEvent,
} from './trace-event.ts';

export interface TimelineEvent {
  readonly event: TraceEvent;
  /** Time since the first event, in milliseconds. */
  readonly at: number;
  /** Lane index, or -1 for a fault or a violation. */
  readonly lane: number;
  readonly kind: EventKind;
  readonly title: string;
  /** Index of the event that caused this one, or -1 if unknown. */
  readonly cause: number;
  readonly resources: readonly string[];
}

/** A delivered frame. */
export interface TimelineMessage {
  readonly from: number;
  readonly to: number;
  readonly label: string;
  readonly isKeepAlive: boolean;
  readonly resources: readonly string[];
}

/** The period during which a claim held one resource. */
export interface TimelineHold {
  readonly resource: string;
  readonly lane: number;
  readonly mode: 'exclusive' | 'shared';
  readonly token: number;
  readonly from: number;
  /** Index of the event that ends the hold, or of the last event if the end is unknown. */
  to: number;
  end: 'released' | 'lost' | 'process ended' | 'not known';
}

export interface TimelineFault {
  readonly lanes: readonly number[];
  readonly what: string;
  readonly from: number;
  to: number;
}

export interface Timeline {
  readonly lanes: readonly string[];
  readonly resources: readonly string[];
  readonly events: readonly TimelineEvent[];
  readonly messages: readonly TimelineMessage[];
  readonly holds: readonly TimelineHold[];
  readonly faults: readonly TimelineFault[];
}

export function timelineOf(trace: Trace): Timeline {
  const lanes = [...new Set(trace.filter(isPeerEvent).map(({ lane }) => lane))].sort();
  const names = new Resources(trace);
  const times = timesOf(trace);
  const indices = new Map(trace.map(({ id }, index) => [id, index]));
  const messages: TimelineMessage[] = [];
  const events = trace.map((event, index): TimelineEvent => {
    const cause = event.cause === null ? -1 : (indices.get(event.cause) ?? -1);
    if (event.type === 'step' && event.input.type === 'frame' && cause >= 0) {
      const { frame } = event.input;
      const resources = namesOf(names.ofFrame(event, event.input));
      const label = labelOf(frame);
      messages.push({ from: cause, to: index, label, isKeepAlive: isKeepAlive(frame), resources });
    }
    const at = times[index] ?? 0;
    const lane = isPeerEvent(event) ? lanes.indexOf(event.lane) : -1;
    const resources = namesOf(names.ofEvent(event));
    return { event, at, lane, cause, kind: kindOf(event), title: titleOf(event), resources };
  });
  const holds = holdsOf(trace, lanes, names);
  const resources = new Set(events.flatMap((event) => event.resources));
  const faults = faultsOf(trace, lanes);
  return { lanes, events, messages, holds, faults, resources: [...resources].sort() };
}

function holdsOf(
  trace: Trace,
  lanes: readonly string[],
  names: Resources,
): readonly TimelineHold[] {
  const all: TimelineHold[] = [];
  const open = new Map<string, readonly TimelineHold[]>();
  const end = (key: string, to: number, how: TimelineHold['end']): void => {
    for (const hold of open.get(key) ?? []) {
      hold.to = to;
      hold.end = how;
    }
    open.delete(key);
  };
  for (const [index, event] of trace.entries()) {
    if (!isPeerEvent(event) || event.type === 'start') continue;
    const { process } = event;
    if (event.type === 'end') {
      for (const key of open.keys())
        if (key.startsWith(`${process} `)) end(key, index, 'process ended');
      continue;
    }
    const { input, outputs } = event;
    if (input.type === 'release') end(`${process} ${input.claim}`, index, 'released');
    for (const { claim, token } of claimsHeldFrom(event)) {
      const resources = names.ofClaim(event, claim);
      // Voters hold an adopted lock together, which would look like a violation (rule 13.25).
      if (vanishedHolderOf(resources) !== null) continue;
      const lane = lanes.indexOf(event.lane);
      const holds = resources.map(({ name, mode }): TimelineHold => {
        const what = { resource: name, mode, lane, token };
        return { ...what, from: index, to: trace.length - 1, end: 'not known' };
      });
      open.set(`${process} ${claim}`, holds);
      all.push(...holds);
    }
    for (const it of outputs) if (it.type === 'lost') end(`${process} ${it.claim}`, index, 'lost');
  }
  return all;
}

function faultsOf(trace: Trace, lanes: readonly string[]): readonly TimelineFault[] {
  const faults = new Map<number, TimelineFault>();
  for (const [index, event] of trace.entries()) {
    if (event.type !== 'fault') continue;
    const begun = faults.get(event.fault);
    if (begun !== undefined) begun.to = index;
    else {
      const affected = event.hosts.map((host) => lanes.indexOf(host)).filter((lane) => lane >= 0);
      const to = event.phase === 'begins' ? trace.length - 1 : index;
      faults.set(event.fault, { lanes: affected, what: event.what, from: index, to });
    }
  }
  return [...faults.values()];
}

function namesOf(resources: readonly Resource[]): readonly string[] {
  return [...new Set(resources.map(({ name }) => name))].filter((it) => !isAdoptionMarker(it));
}

/** Message types whose round belongs to the receiver. In all others, it belongs to the sender. */
const replies: ReadonlySet<string> = new Set(['vote', 'queued', 'refuse', 'inquire', 'chase']);

/** Maps the claim numbers and round numbers in events to their resources. */
class Resources {
  readonly #claims = new Map<string, readonly Resource[]>();
  readonly #rounds = new Map<string, readonly Resource[]>();
  /** The incarnation at the other end of each link. */
  readonly #linked = new Map<string, number>();
  /** The first incarnation of each peer, used for links that opened before the trace starts. */
  readonly #firsts = new Map<string, number>();

  constructor(trace: Trace) {
    for (const event of trace) {
      if (event.type !== 'step') continue;
      const { input, outputs, peer, incarnation, process } = event;
      if (!this.#firsts.has(peer)) this.#firsts.set(peer, incarnation);
      if (input.type === 'acquire') this.#claims.set(`${process} ${input.claim}`, input.resources);
      for (const { claim, resources } of input.type === 'carry' ? input.locks : []) {
        this.#claims.set(`${process} ${claim}`, resources);
      }
      const sent = outputs.flatMap((each) => (each.type === 'frame' ? each.frame.messages : []));
      for (const { round, resources } of sent.filter((each) => each.type === 'prepare')) {
        this.#rounds.set(`${peer} ${incarnation} ${round}`, resources);
      }
    }
  }

  ofClaim({ process }: PeerEvent, claim: number): readonly Resource[] {
    return this.#claims.get(`${process} ${claim}`) ?? [];
  }

  /** Returns an event's resources. Call it for every event in order, because it tracks links. */
  ofEvent(event: TraceEvent): readonly Resource[] {
    if (event.type !== 'step') return [];
    const { input, outputs, process } = event;
    if (input.type === 'link-up') this.#linked.set(`${process} ${input.peer}`, input.incarnation);
    return [input, ...outputs].flatMap((each) => {
      if (each.type === 'heed' || each.type === 'refresh' || each.type === 'downgrade') return [];
      if (each.type === 'expire') return [];
      if (each.type === 'frame') return this.ofFrame(event, each);
      if (each.type === 'carry') return each.locks.flatMap(({ resources }) => resources);
      return 'claim' in each ? this.ofClaim(event, each.claim) : [];
    });
  }

  ofFrame(event: PeerEvent, transfer: FrameArrived | SendFrame): readonly Resource[] {
    const isReceived = 'peer' in transfer;
    const peer = isReceived ? transfer.peer : transfer.to;
    const own = `${event.peer} ${event.incarnation}`;
    const linked = this.#linked.get(`${event.process} ${peer}`) ?? this.#firsts.get(peer);
    const other = `${peer} ${linked}`;
    return transfer.frame.messages.flatMap((message) => {
      if (message.type === 'prepare') return message.resources;
      if (!('round' in message)) return [];
      const coordinator = isReceived === replies.has(message.type) ? own : other;
      return this.#rounds.get(`${coordinator} ${message.round}`) ?? [];
    });
  }
}
