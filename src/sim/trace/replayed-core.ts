/**
 * Replays one process's recorded inputs on a new core, so that the checks can query which claims it
 * holds.
 */

import type { WatchedCore } from '../../peer/runtime/runtime.ts';
import {
  type ClaimId,
  type Incarnation,
  type PeerId,
  timeMs,
  wallMs,
} from '../../protocol/model/ids.ts';
import type { Input, Time } from '../../protocol/model/input.ts';
import type { NodeOptions } from '../../protocol/model/options.ts';
import type { Output } from '../../protocol/model/output.ts';
import { Node } from '../../protocol/node.ts';
import { claimsEndedBy, type PeerEvent } from './trace-event.ts';

/** An event with its time, in milliseconds since the first event of the trace. */
export type TimedEvent = PeerEvent & { readonly at: number };

/** The current time of a replay, and the maximum clock skew between two machines. */
export interface ReplayClock {
  at: number;
  readonly skewMs: number;
}

/** Returns the events of a process up to the first missing record. */
export function untilGap(events: readonly TimedEvent[]): readonly TimedEvent[] {
  const first = events[0]?.sequence ?? 0;
  const gap = events.findIndex(({ sequence }, index) => sequence !== first + index);
  return gap < 0 ? events : events.slice(0, gap);
}

export class ReplayedCore implements WatchedCore {
  readonly peer: PeerId;
  readonly incarnation: Incarnation;
  readonly node: Node;
  readonly #clock: ReplayClock;
  readonly #events: readonly TimedEvent[];
  /** The time at which each claim ends. */
  readonly #ends = new Map<number, number>();
  /** The time after which a missing record may have ended any claim. */
  readonly #knownUntil: number;
  #position = 0;

  constructor(options: NodeOptions, events: readonly TimedEvent[], clock: ReplayClock) {
    this.peer = options.id;
    this.incarnation = options.incarnation;
    this.#events = events;
    this.#clock = clock;
    for (const event of events) {
      for (const claim of claimsEndedBy(event)) this.#ends.set(claim, event.at);
    }
    const last = untilGap(events).at(-1);
    // A real process's file may be truncated, but a simulation records until the run ends.
    const isWhole = last === events.at(-1) && last?.host !== undefined;
    this.#knownUntil = isWhole ? Infinity : (last?.at ?? 0);
    this.node = new Node(options, this.#timeAt(clock.at));
  }

  /** Applies the next event's input to the core. */
  step(input: Input): readonly Output[] {
    this.#position += 1;
    return this.node.step(input, this.#timeAt(this.#clock.at));
  }

  /** Returns whether the claim is certainly held now, even with the maximum clock skew. */
  holds(claim: ClaimId): boolean {
    const at = this.#clock.at + this.#clock.skewMs;
    if (Math.min(this.#ends.get(claim) ?? Infinity, this.#knownUntil) < at) return false;
    return this.node.holds(claim, this.#timeAt(at));
  }

  /** Interpolates the process's clocks between its latest event and its next event. */
  #timeAt(at: number): Time {
    const last = this.#events[this.#position] ?? { at: 0, now: 1, wall: 0 };
    const next = this.#events[this.#position + 1];
    const passed = Math.max(0, at - last.at);
    const read = (clock: 'now' | 'wall'): number => {
      if (next === undefined) return Math.floor(last[clock] + passed);
      const share = next.at > last.at ? Math.min(1, passed / (next.at - last.at)) : 0;
      return Math.floor(last[clock] + share * (next[clock] - last[clock]));
    };
    return { now: timeMs(read('now')), wall: wallMs(read('wall')) };
  }
}
