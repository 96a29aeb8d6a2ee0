/**
 * One direction between two machines. It delays, holds or damages messages. The fate of a message
 * is drawn from its index, so it does not depend on the fate of other messages.
 */

import { parseFrame } from '../../peer/codec/frame-codec.ts';
import { delayUs, type Latency } from './latency.ts';
import { draw } from './random.ts';

/** The connection that something belongs to. */
export interface ParcelWire {
  /** The machine that dialled. */
  readonly dialler: string;
  /** Whether a program, rather than a peer, reads what arrives. */
  readonly isProgram: boolean;
}

/** An item that waits on a held link. */
export interface Parcel {
  /** A message, the notice that an end has closed, a dial, or the answer to a dial. */
  readonly kind: 'message' | 'end' | 'dial' | 'answer';
  readonly wire: ParcelWire;
  /** The bytes of a message; `null` for the other kinds. */
  readonly bytes: Uint8Array | null;
  /** Whether the receiver is gone, so that delivery would have no effect. */
  isMoot(): boolean;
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

/** The probability of each mishap for a message, in millionths. */
export type Hostility = Readonly<Partial<Record<Mishap, number>>>;

/** Changes the bytes of each message, or loses it with `null`. Only scripted scenarios use it. */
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
  /** Added to each delay, in microseconds. */
  extraUs = 0;
  hostility: Hostility | null = null;
  tap: Tap | null = null;
  readonly #key: number;
  #waiting: Waiting[] = [];
  /** With manual delivery: tests whether a parcel passes without a call of `take`. */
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

  /** Begins manual delivery: holds each parcel that fails `passesBy`. Delivery takes no time. */
  holdEach(passesBy: (parcel: Parcel) => boolean): void {
    this.#passesBy = passesBy;
  }

  /** Ends manual delivery, if it began with this `passesBy`. Each `hold` stays. */
  releaseEach(passesBy: (parcel: Parcel) => boolean): void {
    if (this.#passesBy === passesBy) this.#passesBy = null;
    this.#flush();
  }

  /** The held parcels, oldest first. Calls to outside services have no parcel. */
  get parcels(): readonly Parcel[] {
    return this.#waiting.flatMap(({ parcel }) => parcel ?? []);
  }

  /** Lets one of `parcels` through, or loses it. */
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

  /** The index of the next message. */
  next(): number {
    this.#index += 1;
    return this.#index;
  }

  delayUs(index: number): number {
    if (this.#passesBy !== null) return 0;
    const usual = delayUs(this.latency, draw(this.#key, index));
    return Math.floor(usual * this.slowness) + this.extraUs;
  }

  /** The mishap of the message with this index; `null` if it has none. */
  mishap(index: number): Mishap | null {
    if (this.hostility === null) return null;
    let rest = draw(this.#key ^ 0x5bd1e995, index) % 1_000_000;
    for (const [mishap, chance] of Object.entries(this.hostility)) {
      rest -= chance;
      if (rest < 0) return mishaps.find((each) => each === mishap) ?? null;
    }
    return null;
  }

  /** A whole number below `bound` for this message, independent of its delay and mishap. */
  choice(index: number, bound: number): number {
    return draw(this.#key ^ 0x27d4eb2f, index) % bound;
  }

  /** Ends all faults of this link. Its latency stays. */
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

  /** Whether a parcel passes `#passesBy`, and no parcel of its connection waits before it. */
  #isFree(parcel: Parcel): boolean {
    if (this.#holds > 0) return false;
    if (this.#passesBy?.(parcel) !== true) return false;
    const first = this.#waiting.find((each) => each.parcel?.wire === parcel.wire);
    return first === undefined || first.parcel === parcel;
  }
}

const mishaps: readonly Mishap[] = [
  'lost',
  'repeated',
  'reordered',
  'corrupted',
  'truncated',
  'oversized',
  'replayed',
];
