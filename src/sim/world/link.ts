/**
 * Simulates one direction of the network between two machines. A link delays, holds or damages
 * messages. Each message's delay and fault are derived from its index, so they do not depend on
 * what happens to other messages.
 */

import { parseFrame } from '../../peer/codec/frame-codec.ts';
import { delayUs, type Latency } from './latency.ts';
import { draw } from './random.ts';

/** The connection that a parcel belongs to. */
export interface ParcelWire {
  /** The machine that dialed. */
  readonly dialer: string;
  /** Whether the connection is between programs rather than peers. */
  readonly isProgram: boolean;
}

/** A unit of traffic that can wait on a held link. */
export interface Parcel {
  /** A message, a close notification, a dial, or the reply to a dial. */
  readonly kind: 'message' | 'end' | 'dial' | 'answer';
  readonly wire: ParcelWire;
  /** The bytes of a message; `null` for the other kinds. */
  readonly bytes: Uint8Array | null;
  /** Returns whether the parcel is lost or its receiver is gone, so delivery has no effect. */
  isObsolete(): boolean;
}

/** Classifies a message. An `empty` frame is a keep-alive. */
export function kindOfMessage(bytes: Uint8Array): 'handshake' | 'frame' | 'empty' {
  const parsed = parseFrame(bytes);
  if (!parsed.ok) return 'handshake';
  return parsed.frame.messages.length === 0 ? 'empty' : 'frame';
}

/** The ways in which a `hostile` fault can affect a message. */
export type Mishap =
  | 'lost'
  | 'repeated'
  | 'reordered'
  | 'corrupted'
  | 'truncated'
  | 'oversized'
  | 'replayed';

/** The probability of each message fault, in parts per million. */
export type Hostility = Readonly<Partial<Record<Mishap, number>>>;

/** Rewrites a message, or returns `null` to drop it. Only scripted scenarios use a tap. */
export type Tap = (bytes: Uint8Array) => Uint8Array | null;

interface Waiting {
  readonly parcel: Parcel | null;
  readonly pass: () => void;
}

export class Link {
  readonly from: string;
  readonly to: string;
  latency: Latency;
  /** The factor by which each delay is multiplied. */
  slowness = 1;
  /** Extra delay for each message, in microseconds. */
  extraUs = 0;
  hostility: Hostility | null = null;
  tap: Tap | null = null;
  readonly #key: number;
  #waiting: Waiting[] = [];
  /** During manual delivery, a predicate for the parcels that pass without a call to `take`. */
  #passesBy: ((parcel: Parcel) => boolean) | null = null;
  #index = 0;
  #holds = 0;
  #refusals = 0;

  constructor(ends: { readonly from: string; readonly to: string }, key: number, latency: Latency) {
    this.from = ends.from;
    this.to = ends.to;
    this.latency = latency;
    this.#key = key;
  }

  get isHeld(): boolean {
    return this.#holds > 0 || this.#passesBy !== null;
  }

  get refusesDials(): boolean {
    return this.#refusals > 0;
  }

  /** Holds all traffic until `release`. Each `hold` needs its own `release`. */
  hold(): void {
    this.#holds += 1;
  }

  release(): void {
    this.#holds = Math.max(0, this.#holds - 1);
    this.#flush();
  }

  /** Starts manual delivery, which has no latency. Holds each parcel that `passesBy` rejects. */
  holdEach(passesBy: (parcel: Parcel) => boolean): void {
    this.#passesBy = passesBy;
  }

  /** Ends manual delivery if it started with this `passesBy`. Calls to `hold` stay in effect. */
  releaseEach(passesBy: (parcel: Parcel) => boolean): void {
    if (this.#passesBy === passesBy) this.#passesBy = null;
    this.#flush();
  }

  /**
   * The held parcels, oldest first. Held calls to external services have no parcel, so they are not
   * included.
   */
  get parcels(): readonly Parcel[] {
    return this.#waiting.flatMap(({ parcel }) => parcel ?? []);
  }

  /** Delivers or drops one of the held `parcels`. */
  take(parcel: Parcel, how: 'pass' | 'lose'): void {
    const found = this.#waiting.find((each) => each.parcel === parcel);
    if (found === undefined) return;
    this.#waiting = this.#waiting.filter((each) => each !== found);
    if (how === 'pass') found.pass();
    this.#passFree();
  }

  /** Refuses dials until `accept`. Each `refuse` needs its own `accept`. */
  refuse(): void {
    this.#refusals += 1;
  }

  accept(): void {
    this.#refusals = Math.max(0, this.#refusals - 1);
  }

  /** Calls `pass` now if the link is open, or else when it is released. */
  whenOpen(parcel: Parcel | null, pass: () => void): void {
    const isFree = !this.isHeld || (parcel !== null && this.#isFree(parcel));
    if (isFree) pass();
    else this.#waiting.push({ parcel, pass });
  }

  /** Allocates the index for the next message. */
  next(): number {
    this.#index += 1;
    return this.#index;
  }

  delayUs(index: number): number {
    if (this.#passesBy !== null) return 0;
    const usual = delayUs(this.latency, draw(this.#key, index));
    return Math.floor(usual * this.slowness) + this.extraUs;
  }

  /** Returns the fault that affects the message with this index, or `null` if there is none. */
  mishap(index: number): Mishap | null {
    if (this.hostility === null) return null;
    let rest = draw(this.#key ^ 0x5bd1e995, index) % 1_000_000;
    for (const [mishap, ppm] of Object.entries(this.hostility)) {
      rest -= ppm;
      if (rest < 0) return mishaps.find((each) => each === mishap) ?? null;
    }
    return null;
  }

  /** Returns a random integer below `bound` for a message, independent of its delay and fault. */
  choice(index: number, bound: number): number {
    return draw(this.#key ^ 0x27d4eb2f, index) % bound;
  }

  /** Clears all faults on this link. The base latency is unchanged. */
  heal(): void {
    this.slowness = 1;
    this.extraUs = 0;
    this.hostility = null;
    this.tap = null;
    this.#refusals = 0;
    this.#holds = 0;
    this.#passesBy = null;
    this.#flush();
  }

  #flush(): void {
    if (this.isHeld) this.#passFree();
    else for (const { pass } of this.#waiting.splice(0)) pass();
  }

  #passFree(): void {
    for (const next of [...this.#waiting]) {
      if (next.parcel === null || !this.#isFree(next.parcel)) continue;
      this.#waiting = this.#waiting.filter((each) => each !== next);
      next.pass();
    }
  }

  /**
   * Returns whether `#passesBy` accepts a parcel, and no other parcel is waiting ahead of it on its
   * connection.
   */
  #isFree(parcel: Parcel): boolean {
    if (this.#holds > 0) return false;
    if (this.#passesBy?.(parcel) !== true) return false;
    const first = this.#waiting.find((each) => each.parcel?.wire === parcel.wire);
    return first === undefined || first.parcel === parcel;
  }
}

export const mishaps: readonly Mishap[] = [
  'lost',
  'repeated',
  'reordered',
  'corrupted',
  'truncated',
  'oversized',
  'replayed',
];
