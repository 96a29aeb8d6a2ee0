/**
 * The remote to one other peer: what links.ts remembers of it, and in which of three states it is.
 *
 *             dial due                 welcomed
 *     waiting ────────▶ dialling ─────────────────▶ up
 *        ▲  ▲──────────────┘ failed, refused         │
 *        │                                           │  ▲ the peer dialled us and proved itself:
 *        └───────────────────────────────────────────┘  │ from any state, in place of a dial or
 *                    lost, dropped                        an older link
 */

import type { Incarnation, PeerId } from '../../protocol/model/ids.ts';
import type { PeerIdentity } from '../handshake/handshake.ts';
import type { RefusalCode } from '../handshake/handshake-messages.ts';
import type { Refused } from '../handshake/handshake-refusals.ts';
import type { Connection } from '../runtime/transport.ts';
import { redialDelayMs, type Setback } from './backoff.ts';

/** How the remote to one peer stands. `sinceMs` is a moment of the runtime's monotonic clock. */
export type LinkStatus =
  | {
      readonly state: 'up';
      readonly peer: PeerId;
      readonly sinceMs: number;
      readonly incarnation: Incarnation;
      readonly remote: string;
    }
  | {
      readonly state: 'down';
      readonly peer: PeerId;
      readonly sinceMs: number;
      /** Where it is dialled; `null` when it is not. */
      readonly address: string | null;
      /** Failed dials, and links that broke at once, in a row. */
      readonly attempts: number;
      /** What became of the last one, or why the link went; `null` before the first. */
      readonly lastError: string | null;
    };

export type RemoteState =
  | {
      readonly state: 'waiting';
      /** When to dial; Infinity for a peer that is never dialled. */
      readonly dialAtMs: number;
    }
  | {
      readonly state: 'dialling';
      readonly connection: Connection;
      readonly deadlineMs: number;
      /** Whether the connection stands and the handshake is under remote. */
      readonly opened: boolean;
    }
  | {
      readonly state: 'up';
      readonly connection: Connection;
      readonly incarnation: Incarnation;
      readonly isElsewhere: boolean;
      readonly sinceMs: number;
    };

/**
 * A link that lasted less is one more failure: a peer that drops us at once is not dialled at once.
 */
const steadyMs = 1_000;

export interface RemoteOptions {
  readonly us: PeerId;
  readonly peer: PeerId;
  /** Where it listens; `null` when it is not to be dialled. */
  readonly address: string | null;
  readonly leaseMs: number;
  readonly nowMs: number;
  random(): number;
}

export class Remote {
  readonly peer: PeerId;
  readonly address: string | null;
  readonly #options: RemoteOptions;
  #state: RemoteState;
  /** The newest incarnation that was ever linked, of those not elsewhere; `null` before. */
  #newest: Incarnation | null = null;
  /** The incarnation that answered the latest dial; `null` before the first answer. */
  #answered: Incarnation | null = null;
  /** When the last message came on the present or latest link. */
  #heardAtMs = Number.NEGATIVE_INFINITY;
  #downSinceMs: number;
  /** Failed dials and short-lived links in a row. */
  #failures = 0;
  /** Those of them, up to the last, that were refusals in a row. */
  #refusals = 0;
  #lastError: string | null = null;
  /** Since when every answer of this peer was that we are a duplicate. */
  #duplicateSinceMs: number | null = null;

  constructor(options: RemoteOptions) {
    this.peer = options.peer;
    this.address = options.address;
    this.#options = options;
    this.#downSinceMs = options.nowMs;
    this.#state = { state: 'waiting', dialAtMs: this.#earliest(options.nowMs) };
  }

  get state(): RemoteState {
    return this.#state;
  }

  get newest(): Incarnation | null {
    return this.#newest;
  }

  get heardAtMs(): number {
    return this.#heardAtMs;
  }

  get downSinceMs(): number {
    return this.#downSinceMs;
  }

  /** Whether the peer is to be dialled, and no dial has failed since the start or the last link. */
  get isFirstDial(): boolean {
    return this.address !== null && this.#failures === 0;
  }

  /** When something is due on this remote; Infinity when nothing is. */
  get wakeAtMs(): number {
    const { state } = this;
    if (state.state === 'up') return Number.POSITIVE_INFINITY;
    return state.state === 'waiting' ? state.dialAtMs : state.deadlineMs;
  }

  dialled(connection: Connection, deadlineMs: number): void {
    this.#state = { state: 'dialling', connection, deadlineMs, opened: false };
  }

  /** The connection stands: the handshake on it has time of its own. */
  opened(deadlineMs: number): void {
    if (this.#state.state !== 'dialling') return;
    this.#state = { ...this.#state, opened: true, deadlineMs };
  }

  /** The peer has answered a dial, and proved who it is. */
  answered({ incarnation }: PeerIdentity): void {
    this.#answered = incarnation;
  }

  /** Whether it is another process than the one that this peer expects or has dialled. */
  isElsewhere({ incarnation, isElsewhere }: PeerIdentity): boolean {
    return isElsewhere && this.address !== null && incarnation !== this.#answered;
  }

  linked(connection: Connection, peer: PeerIdentity, nowMs: number): void {
    const { incarnation } = peer;
    const isElsewhere = this.isElsewhere(peer);
    this.#state = { state: 'up', connection, incarnation, isElsewhere, sinceMs: nowMs };
    if (!isElsewhere) this.#newest = incarnation;
    this.#heardAtMs = nowMs;
    this.#duplicateSinceMs = null;
  }

  heard(nowMs: number): void {
    this.#heardAtMs = nowMs;
  }

  /** One side refused the other when we dialled. */
  refused({ objection, byUs }: Refused, nowMs: number): void {
    const { code, detail } = objection;
    const who = byUs ? 'this peer refused it' : 'it refused this peer';
    this.ended(setbackOf(code, byUs), `${who} (${code}): ${detail}`, nowMs);
  }

  /**
   * The dial failed, or the link is gone. `crossing` counts for nothing: the peer is dialling us.
   */
  ended(setback: Setback | 'crossing', reason: string, nowMs: number): void {
    if (setback !== 'crossing') {
      this.#lastError = reason;
      const wasSteady = this.#state.state === 'up' && nowMs - this.#state.sinceMs >= steadyMs;
      this.#failures = wasSteady ? 0 : this.#failures + 1;
      this.#refusals = setback === 'refused' ? this.#refusals + 1 : 0;
      if (setback === 'failed') this.#duplicateSinceMs = null;
    }
    if (this.#state.state === 'up') this.#downSinceMs = nowMs;
    this.#state = { state: 'waiting', dialAtMs: this.#earliest(nowMs + this.#delayMs(setback)) };
  }

  /** Ends what is there, an established link after what was sent on it, for good. */
  close(reason: string, nowMs: number): void {
    const { state } = this;
    if (state.state === 'up') state.connection.close(reason);
    if (state.state === 'dialling') state.connection.destroy(reason);
    this.#lastError = reason;
    if (state.state === 'up') this.#downSinceMs = nowMs;
    this.#state = { state: 'waiting', dialAtMs: Number.POSITIVE_INFINITY };
  }

  /**
   * The peer, authenticated, refused us: whether it has done so as a duplicate for so long that what it
   * hears cannot be the remains of our earlier run.
   */
  refusedAsDuplicate(code: RefusalCode, nowMs: number): boolean {
    if (code !== 'duplicate') {
      this.#duplicateSinceMs = null;
      return false;
    }
    this.#duplicateSinceMs ??= nowMs;
    return nowMs - this.#duplicateSinceMs > this.#options.leaseMs / 2;
  }

  status(): LinkStatus {
    const { peer } = this;
    if (this.#state.state === 'up') {
      const { connection, incarnation, sinceMs } = this.#state;
      return { state: 'up', peer, sinceMs, incarnation, remote: connection.remote };
    }
    return {
      state: 'down',
      peer,
      sinceMs: this.#downSinceMs,
      address: this.address,
      attempts: this.#failures,
      lastError: this.#lastError,
    };
  }

  #delayMs(setback: Setback | 'crossing'): number {
    const { us, leaseMs } = this.#options;
    // Both peers lose a link together. Only the smaller id dials at once, so dials do not cross.
    if (this.#failures === 0 && setback === 'lost' && us < this.peer) return 0;
    const random = this.#options.random();
    if (setback === 'crossing') {
      return redialDelayMs({ setback: 'failed', attempts: 1, leaseMs, random });
    }
    // A long outage must not lengthen the delay after the first refusal.
    const attempts = setback === 'refused' ? this.#refusals : this.#failures;
    return redialDelayMs({ setback, attempts, leaseMs, random });
  }

  #earliest(atMs: number): number {
    return this.address === null ? Number.POSITIVE_INFINITY : atMs;
  }
}

function setbackOf(code: RefusalCode, byUs: boolean): Setback | 'crossing' {
  if (code === 'crossing') return 'crossing';
  if (code === 'crowded' || code === 'timeout') return 'failed';
  return code === 'duplicate' && !byUs ? 'duplicate' : 'refused';
}
