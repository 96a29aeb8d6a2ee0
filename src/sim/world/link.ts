/**
 * Simulates one direction of the network between two machines. A link delays, holds or damages
 * messages. Each message's delay and fault are derived from its index, so they do not depend on
 * what happens to other messages.
 */

import { delayUs, type Latency } from './latency.ts';
import { draw } from './random.ts';

/** A unit of traffic that can wait on a held link. */
export interface Parcel {
  /** A message, a close notification, a dial, or the reply to a dial. */
  readonly kind: 'message' | 'end' | 'dial' | 'answer';
  /** The connection that the parcel belongs to. */
  readonly wire: object;
}

/** The ways in which a `hostile` fault can affect a message. */
export type Mishap =
  'lost' | 'repeated' | 'reordered' | 'corrupted' | 'truncated' | 'oversized' | 'replayed';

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
  /** During `holdEach`, a predicate for the parcels that still pass. */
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

  /** Holds each parcel that `passesBy` rejects, like a firewall. The others have no latency. */
  holdEach(passesBy: (parcel: Parcel) => boolean): void {
    this.#passesBy = passesBy;
  }

  /** Ends `holdEach` if it started with this `passesBy`. Calls to `hold` stay in effect. */
  releaseEach(passesBy: (parcel: Parcel) => boolean): void {
    if (this.#passesBy === passesBy) this.#passesBy = null;
    this.#flush();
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

/** Reordering these changes the faults of every seed. */
export const mishaps: readonly Mishap[] = [
  'lost',
  'repeated',
  'reordered',
  'corrupted',
  'truncated',
  'oversized',
  'replayed',
];
