/**
 * Detects named protocol points, the moments at which a fault is most likely to reveal a bug. A
 * scenario can wait for a host to reach a point. Listeners are called at the end of that host's
 * turn, before any other event.
 */

import type { WatchedAttempt } from '../../peer/runtime/runtime.ts';
import type { Frame, Message } from '../../protocol/model/message.ts';
import { type Host, nodeOfPeer } from './host.ts';
import { currentRun } from './run-context.ts';
import type { OutsideRequest } from './tcp.ts';
import type { SeenStep, WorldListener } from './world.ts';

/**
 * A protocol event that a scenario can wait for.
 *
 * - `commit sent`, `vote delivered` and so on: a node has sent or received a message of that type.
 *   At a `sent` event, the message is still in transit.
 * - `all votes in`: a lock has just been granted. The `commit` message that announces the grant to
 *   the voters may already be in transit.
 * - `claim failed`: a lock request has failed.
 * - `claim lost`: a held lock has been lost.
 * - `link up`, `link down`: a node's connection to another peer has opened or closed.
 * - `mark asked`: a voter has started saving its high-water mark to disk. The voter uses this
 *   number after a restart to make sure that fencing tokens keep increasing.
 * - `request made`, `request sent`: a program has called `request()` or written to a server outside
 *   the nodes, or that request has left.
 */
export type Point =
  | `${Message['type']} sent`
  | `${Message['type']} delivered`
  | 'all votes in'
  | 'claim failed'
  | 'claim lost'
  | 'link up'
  | 'link down'
  | 'mark asked'
  | 'request made'
  | 'request sent';

// A `Record` type, so that a missing message type is a compile error.
const allTypes: Readonly<Record<Message['type'], true>> = Object.freeze({
  abort: true,
  chase: true,
  commit: true,
  contended: true,
  copied: true,
  copy: true,
  fetch: true,
  hello: true,
  inquire: true,
  leader: true,
  live: true,
  look: true,
  observe: true,
  offer: true,
  prepare: true,
  probe: true,
  queued: true,
  read: true,
  record: true,
  recovered: true,
  refuse: true,
  release: true,
  revoke: true,
  settled: true,
  state: true,
  view: true,
  vote: true,
  watch: true,
  write: true,
  yield: true,
});

export const messageTypes = Object.keys(allTypes) as readonly Message['type'][];

export const pointNames: readonly Point[] = [
  ...messageTypes.flatMap((type): Point[] => [`${type} sent`, `${type} delivered`]),
  'all votes in',
  'claim failed',
  'claim lost',
  'link up',
  'link down',
  'mark asked',
  'request made',
  'request sent',
];

/**
 * Returns a frame's message types as scenarios name them. A committed PREPARE also counts as
 * `commit`, because it announces a grant to a voter that has not voted (rule 5.2). The exception is
 * a PREPARE in a frame with LIVE, which only resends an existing round (rule 3.4).
 */
export function typesIn({ messages }: Frame): readonly Message['type'][] {
  const isResend = messages.some(({ type }) => type === 'live');
  return messages.flatMap((message) => {
    const commits = message.type === 'prepare' && message.committed && !isResend;
    return commits ? ['prepare', 'commit'] : message.type;
  });
}

/** The event of a host reaching a point. */
export interface PointEvent {
  readonly point: Point;
  readonly host: Host;
  /** The node at the other end of the message or link; `null` for other points. */
  readonly other: string | null;
  /** The request, at `request made` and `request sent`. */
  readonly request?: OutsideRequest;
  /** At `request made`, the scheduled attempt that has made the request. */
  readonly attempt?: WatchedAttempt | undefined;
}

/** Called whenever a host reaches a point. The listener is removed when it returns `true`. */
type PointListener = (event: PointEvent) => boolean;

export class Points implements WorldListener {
  /**
   * Whether a request leaves in a task of its own, so that a fault can come between the caller's
   * last check and the request. It is off until needed, because the task changes a seed's events.
   */
  defersRequests = false;
  /** Whether a node has made a request, at which a fault could be aimed. */
  hasSeenRequest = false;
  readonly #listeners = new Set<PointListener>();
  #reached: PointEvent[] = [];

  /** Calls `listener` whenever a host reaches a point, until the listener returns `true`. */
  listen(listener: PointListener): void {
    this.#listeners.add(listener);
  }

  forget(listener: PointListener): void {
    this.#listeners.delete(listener);
  }

  /** Notes a point that is not a step of the core. */
  reach(point: Point, host: Host | undefined, request: OutsideRequest): void {
    this.hasSeenRequest ||= host !== undefined;
    if (!host || this.#listeners.size === 0) return;
    this.#reached.push({ point, host, other: null, request, attempt: currentRun()?.attempt });
  }

  onStep(seen: SeenStep): void {
    if (this.#listeners.size > 0) this.#note(seen);
  }

  onTurn(): void {
    if (this.#reached.length === 0) return;
    const reached = this.#reached;
    this.#reached = [];
    for (const event of reached) {
      for (const listener of [...this.#listeners]) {
        if (listener(event)) this.#listeners.delete(listener);
      }
    }
  }

  #note({ host, step: { input, outputs } }: SeenStep): void {
    const reach = (point: Point, other: string | null = null): void => {
      this.#reached.push({ point, host, other: other && nodeOfPeer(other) });
    };
    if (input.type === 'link-up') reach('link up', input.peer);
    if (input.type === 'link-down') reach('link down', input.peer);
    if (input.type === 'frame') {
      for (const type of typesIn(input.frame)) reach(`${type} delivered`, input.peer);
    }
    for (const output of outputs) {
      if (output.type === 'granted') reach('all votes in');
      else if (output.type === 'failed') reach('claim failed');
      else if (output.type === 'lost') reach('claim lost');
      else if (output.type === 'unlink') reach('link down', output.peer);
      else if (output.type === 'persist') reach('mark asked');
      else if (output.type === 'frame') {
        for (const type of typesIn(output.frame)) reach(`${type} sent`, output.to);
      }
    }
  }
}
