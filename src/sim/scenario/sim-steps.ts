/** Implements `sim.stepwise()`, which lets a scenario deliver messages one at a time. */

import type { RunState } from '../state/run-state.ts';
import { kindOfMessage, type Link, type Parcel, type ParcelWire } from '../world/link.ts';
import type { PointEvent } from '../world/point.ts';
import type { SimNodeName } from './sim-node.ts';

/** Maximum time that `meet` waits for either node to redial, in milliseconds. */
const redialMsMax = 100;

/** Maximum number of steps in `meet`. This is more than two simultaneous handshakes need. */
const movesMax = 200;

type Ends = readonly [to: string, from: string];

/**
 * Delivers messages between nodes one at a time. See {@link Sim.stepwise}. You do not need to
 * deliver keep-alives or channel messages yourself. They arrive automatically, once any messages
 * queued ahead of them have been delivered.
 *
 * Delivering a message takes no virtual time. The promise returned by `hear()` resolves once the
 * receiving node has handled the message.
 */
export class SimSteps {
  readonly #runState: RunState;
  readonly #idOf: (which: SimNodeName) => string;
  /** Number of links established since the last `meet`, keyed by `keyOf([node, other])`. */
  readonly #newLinkCounts = new Map<string, number>();
  /** Keys of the `[node, other]` pairs in which `node` has seen the link go down. */
  readonly #disconnected = new Set<string>();
  /** The connections that have not finished their handshake. */
  readonly #handshaking = new Set<ParcelWire>();
  readonly #passesBy = (parcel: Parcel): boolean => this.#isAutoDelivered(parcel);
  /** Switches a link to manual delivery if both of its ends are nodes. */
  readonly #hold = (link: Link): void => {
    const ends = this.#runState.hosts.filter(({ name }) => name === link.from || name === link.to);
    if (ends.length === 2) link.holdEach(this.#passesBy);
  };

  /** @internal */
  constructor(runState: RunState, idOf: (which: SimNodeName) => string) {
    this.#runState = runState;
    this.#idOf = idOf;
    const { network } = runState.world;
    for (const link of network.links()) this.#hold(link);
    network.onLink.add(this.#hold);
    runState.onHeal.add(() => network.onLink.delete(this.#hold));
    runState.points.listen((event) => this.#note(event));
  }

  /**
   * Delivers the next batch of messages that `from` sent to `node`, even across a partition. A
   * batch contains the messages that were sent in one turn of the sender's event loop.
   *
   * @returns whether there was a batch to deliver
   */
  async hear(node: SimNodeName, from: SimNodeName): Promise<boolean> {
    const ends: Ends = [this.#idOf(node), this.#idOf(from)];
    const frame = this.#find(ends, ({ kind, bytes }) => {
      return kind === 'message' && bytes !== null && kindOfMessage(bytes) !== 'handshake';
    });
    if (frame === undefined) return false;
    // First deliver the rest of the handshake on the same connection.
    for (const parcel of this.#waiting(ends)) {
      if (parcel === frame) break;
      if (parcel.wire === frame.wire) await this.#deliver(ends, parcel);
    }
    await this.#deliver(ends, frame);
    return true;
  }

  /**
   * Makes `node` notice that its connection to `from` has closed. Undelivered messages are lost.
   *
   * @returns whether there was a closed connection to notice
   */
  async part(node: SimNodeName, from: SimNodeName): Promise<boolean> {
    const ends: Ends = [this.#idOf(node), this.#idOf(from)];
    const end = this.#find(ends, ({ kind }) => kind === 'end');
    if (end === undefined) return false;
    const link = this.#link(ends);
    for (const parcel of this.#waiting(ends)) {
      if (parcel.wire === end.wire && parcel.kind === 'message') link.take(parcel, 'lose');
    }
    await this.#deliver(ends, end);
    return true;
  }

  /**
   * Reconnects `node` to `from` after their previous connection has closed. If either node has not
   * yet noticed that the old connection closed, this method first notifies that node. The method
   * then waits up to 100 ms for one of the nodes to start reconnecting.
   *
   * The handshake is paused as soon as `node` considers itself connected. If `node` accepted the
   * connection, `from` may still be waiting for the handshake to finish. If `node` opened the
   * connection, both nodes are connected, because the accepting side always finishes first.
   *
   * @returns whether `node` has a new connection
   */
  async meet(node: SimNodeName, from: SimNodeName): Promise<boolean> {
    const ends: Ends = [this.#idOf(node), this.#idOf(from)];
    const back: Ends = [ends[1], ends[0]];
    const untilMs = this.#runState.nowMs + redialMsMax;
    for (let moves = 0; moves < movesMax; moves += 1) {
      if ((this.#newLinkCounts.get(keyOf(ends)) ?? 0) > 0) {
        this.#newLinkCounts.set(keyOf(ends), 0);
        return true;
      }
      if (await this.part(...ends)) continue;
      if (await this.part(...back)) continue;
      if (await this.#advanceHandshake(ends, back)) continue;
      const isDisconnected =
        this.#disconnected.has(keyOf(ends)) || this.#disconnected.has(keyOf(back));
      if (!isDisconnected || this.#runState.nowMs > untilMs) return false;
      await this.#settle(1);
    }
    return false;
  }

  /**
   * Breaks the connection between two nodes. Messages that are already in transit can still be
   * delivered until the receiving node notices the break. Messages sent after the break are lost.
   */
  cut(one: SimNodeName, other: SimNodeName): void {
    this.#runState.world.network.sever(this.#idOf(one), this.#idOf(other));
  }

  /** Restores automatic delivery. Partitions and `link.hold()` remain in effect. */
  open(): void {
    const { network } = this.#runState.world;
    network.onLink.delete(this.#hold);
    for (const link of network.links()) link.releaseEach(this.#passesBy);
  }

  /** Delivers one handshake parcel between the two nodes. Returns `false` if none is queued. */
  async #advanceHandshake(ends: Ends, back: Ends): Promise<boolean> {
    const found = [ends, back].flatMap((way) => {
      const parcels = this.#waiting(way).filter(isOfHandshake);
      return parcels.map((parcel) => ({ way, parcel }));
    });
    // Prefer the connection that `from` dialed, because `node` accepts that one, and the accepting
    // side finishes the handshake first.
    const [, from] = ends;
    const next = found.find(({ parcel }) => parcel.wire.dialer === from) ?? found[0];
    if (next === undefined) return false;
    await this.#deliver(next.way, next.parcel);
    return true;
  }

  #find(ends: Ends, matches: (parcel: Parcel) => boolean): Parcel | undefined {
    return this.#waiting(ends).find(matches);
  }

  /** Returns the parcels in transit, after discarding those whose receiver is gone. */
  #waiting(ends: Ends): readonly Parcel[] {
    const link = this.#link(ends);
    for (const parcel of link.parcels) if (parcel.isObsolete()) link.take(parcel, 'lose');
    return link.parcels;
  }

  #link([to, from]: Ends): Link {
    return this.#runState.world.network.link(from, to);
  }

  async #deliver(ends: Ends, parcel: Parcel): Promise<void> {
    this.#link(ends).take(parcel, 'pass');
    await this.#settle(0);
  }

  /** Waits for `ms`, and then for the follow-up tasks at the same virtual time. */
  async #settle(ms: number): Promise<void> {
    const wait = this.#runState.waits.begin(null, 'is waiting for a sim.stepwise() step to finish');
    await this.#later(ms);
    await this.#later(0);
    this.#runState.waits.end(wait);
  }

  #later(ms: number): Promise<void> {
    return new Promise((resolve) => {
      this.#runState.later(ms, resolve);
    });
  }

  #note({ point, host, other }: PointEvent): boolean {
    if (other === null) return false;
    const key = keyOf([host.name, other]);
    if (point === 'link up') {
      this.#disconnected.delete(key);
      this.#newLinkCounts.set(key, (this.#newLinkCounts.get(key) ?? 0) + 1);
    } else if (point === 'link down') this.#disconnected.add(key);
    return false;
  }

  /**
   * Returns whether a parcel is delivered automatically. This applies to keep-alives, channel
   * messages, and the close of a connection whose handshake failed.
   */
  #isAutoDelivered({ kind, wire, bytes }: Parcel): boolean {
    const messageKind = bytes === null ? null : kindOfMessage(bytes);
    if (kind === 'dial') this.#handshaking.add(wire);
    if (messageKind === 'frame' || messageKind === 'empty') this.#handshaking.delete(wire);
    return (
      wire.isProgram || messageKind === 'empty' || (kind === 'end' && this.#handshaking.has(wire))
    );
  }
}

function keyOf([to, from]: Ends): string {
  return `${to}←${from}`;
}

function isOfHandshake({ kind, bytes }: Parcel): boolean {
  if (kind === 'dial' || kind === 'answer') return true;
  return kind === 'message' && bytes !== null && kindOfMessage(bytes) === 'handshake';
}
