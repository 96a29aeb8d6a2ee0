/** Implements `sim.link()`, which lets a scenario inject faults on a one-way network link. */

import { parseFrame } from '../../peer/codec/frame-codec.ts';
import type { Message } from '../../protocol/model/message.ts';
import { numberOf, wordOf } from '../input/argument-checks.ts';
import type { RunState } from '../state/run-state.ts';
import type { Link, Tap } from '../world/link.ts';
import { messageTypes, typesIn } from '../world/point.ts';

/** The type of a protocol message between peers. */
export type SimMessageType = Message['type'];

/** A rule that drops messages on a link; see {@link SimLink.drop}. */
export class SimDrop {
  readonly #type: SimMessageType | null;
  #left = Number.POSITIVE_INFINITY;
  #count = 0;

  /** @internal */
  constructor(type: SimMessageType | null) {
    this.#type = type;
  }

  /** Number of WebSocket frames that this rule has dropped so far. */
  get count(): number {
    return this.#count;
  }

  /** Limits the rule to the next matching WebSocket frame. */
  once(): this {
    return this.times(1);
  }

  /**
   * Limits the rule to the next `count` matching WebSocket frames.
   *
   * @throws `TypeError` for an invalid number
   */
  times(count: number): this {
    const bounds = { what: 'the count', least: 0, most: Number.MAX_SAFE_INTEGER, whole: true };
    this.#left = numberOf('drop', count, bounds);
    return this;
  }

  /** Disables the rule, so that it drops no more messages. */
  stop(): void {
    this.#left = 0;
  }

  /** @internal Returns whether to drop a frame with these message types, and counts the drop. */
  takes(types: readonly SimMessageType[]): boolean {
    if (this.#left === 0 || !(this.#type === null || types.includes(this.#type))) return false;
    this.#left -= 1;
    this.#count += 1;
    return true;
  }
}

/** The network path from one node to another. The opposite direction is a separate link. */
export class SimLink {
  /** The id of the sending node. */
  readonly from: string;
  /** The id of the receiving node. */
  readonly to: string;
  readonly #runState: RunState;
  readonly #link: Link;
  readonly #tap: Tap = (bytes) => this.#pass(bytes);
  readonly #undo = new Set<() => void>();
  #drops: SimDrop[] = [];

  /** @internal */
  constructor(runState: RunState, link: Link) {
    this.#runState = runState;
    this.#link = link;
    this.from = link.from;
    this.to = link.to;
  }

  /** Whether the link is blocked. */
  get isHeld(): boolean {
    return this.#link.isHeld;
  }

  /**
   * Blocks the link. Messages are queued, and are delivered after `release()` if their connection
   * is still open.
   */
  hold(): void {
    const link = this.#link;
    link.hold();
    this.#undo.add(this.#runState.registerFault(() => link.release(), link));
  }

  /** Undoes all `hold()` and `slow()` calls on this link. */
  release(): void {
    for (const undo of this.#undo) undo();
    this.#undo.clear();
  }

  /**
   * Increases the latency of the link.
   *
   * @param factor the multiplier for the delay of each message; at least 1
   * @throws `TypeError` for an invalid factor
   */
  slow(factor: number): void {
    const bounds = { what: 'the factor', least: 1, most: 1_000_000 };
    numberOf('slow a link', factor, bounds);
    const link = this.#link;
    link.slowness *= factor;
    const end = (): void => {
      link.slowness /= factor;
    };
    this.#undo.add(this.#runState.registerFault(end, link));
  }

  /**
   * Drops WebSocket frames on this link. If a dropped frame contains several messages, all of them
   * are lost. Your own connections and `request` calls are not affected. Peers can detect a missing
   * frame and reconnect, even though a real connection never loses individual frames.
   *
   * @param type if set, only frames that contain a message of this type are dropped
   * @returns a rule that keeps dropping frames until you call `sim.heal()`. To end it sooner, call
   * its `once()`, `times(n)` or `stop()` method
   * @throws `TypeError` for an unknown type
   */
  drop(type?: SimMessageType): SimDrop {
    if (type !== undefined) wordOf('drop', type, { what: 'the type', of: messageTypes });
    this.#runState.serviceChecks.hasHadFault = true;
    const drop = new SimDrop(type ?? null);
    // Healing a link removes its tap, which also ends the earlier drop rules.
    if (this.#link.tap !== this.#tap) this.#drops = [];
    this.#drops.push(drop);
    this.#link.tap = this.#tap;
    return drop;
  }

  /**
   * Breaks the connections between the two nodes in both directions. Both nodes detect the
   * disconnect immediately.
   */
  break(): void {
    this.#runState.serviceChecks.hasHadFault = true;
    this.#runState.world.network.reset(this.from, this.to, [0, 0]);
  }

  #pass(bytes: Uint8Array): Uint8Array | null {
    const parsed = parseFrame(bytes);
    // Messages that are not frames, such as those of the handshake, are never dropped.
    if (!parsed.ok) return bytes;
    const types = typesIn(parsed.frame);
    return this.#drops.some((drop) => drop.takes(types)) ? null : bytes;
  }
}
