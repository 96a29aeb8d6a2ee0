/**
 * Tracks the state of the link to one other peer.
 *
 *                 dial due                 welcomed
 *         waiting ────────▶ dialing ──────────────────▶ up
 *            ▲  ▲──────────────┘ failed, refused         │
 *            └───────────────────────────────────────────┘ lost, dropped
 *
 * An authenticated inbound connection leads to `up` from any state, replacing any dial or link.
 */

import type { Incarnation, PeerId } from '../../protocol/model/ids.ts';
import type { PeerIdentity } from '../handshake/handshake.ts';
import type { RefusalCode } from '../handshake/handshake-messages.ts';
import type { Refused } from '../handshake/handshake-refusals.ts';
import type { CurrentMesh } from '../options/current-mesh.ts';
import type { Cause, FaultCode } from '../runtime/cause.ts';
import type { Runtime } from '../runtime/runtime.ts';
import type { Connection } from '../runtime/transport.ts';
import { type RedialReason, redialDelayMs } from './backoff.ts';

/** Status of the link to one peer. `sinceMs` is on the monotonic clock. */
export type LinkStatus =
  | {
      readonly state: 'up';
      readonly peer: PeerId;
      readonly sinceMs: number;
      readonly incarnation: Incarnation;
      readonly remote: string;
      /** See `Connection.isExposed`. An encrypted link is not exposed. */
      readonly isExposed: boolean;
    }
  | {
      readonly state: 'down';
      readonly peer: PeerId;
      readonly sinceMs: number;
      /** When the last message arrived on a link, or -Infinity if none has. */
      readonly heardAtMs: number;
      /** URL to dial, or `null` if the peer is not dialed automatically. */
      readonly address: string | null;
      /** Number of consecutive failed dials and short-lived links. */
      readonly attempts: number;
      /** Why the last dial or link ended, or `null` if none has ended. */
      readonly lastError: string | null;
      readonly cause: Cause | null;
    };

export type RemoteState =
  | {
      readonly state: 'waiting';
      /** When to dial, or Infinity if the peer is not dialed automatically. */
      readonly dialAtMs: number;
    }
  | Dialing
  | {
      readonly state: 'up';
      readonly connection: Connection;
      readonly incarnation: Incarnation;
      readonly version: number;
      readonly hasOtherAddresses: boolean;
      readonly isReporter: boolean;
      readonly sinceMs: number;
    };

export interface Dialing {
  readonly state: 'dialing';
  readonly connection: Connection;
  readonly deadlineMs: number;
  /** Whether the connection is open, and the handshake has begun. */
  readonly opened: boolean;
}

/**
 * Minimum lifetime of a healthy link. A link that closes sooner counts as a failure, so that
 * redials back off if a peer keeps disconnecting immediately.
 */
const stableLinkMs = 1_000;

/** The local peer's id and mesh. */
export interface RemoteOptions {
  readonly id: PeerId;
  readonly mesh: CurrentMesh;
}

export class Remote {
  readonly peer: PeerId;
  /** URL to dial, or `null` if the peer is not dialed automatically. */
  address: string | null = null;
  /** Alternative URL, used for every second dial (rule 16.13). */
  fallback: string | null = null;
  readonly #us: RemoteOptions;
  readonly #runtime: Pick<Runtime, 'random'>;
  #state: RemoteState = { state: 'waiting', dialAtMs: Number.POSITIVE_INFINITY };
  /** Newest incarnation ever linked, ignoring those with an address mismatch (see admission.ts). */
  #newest: Incarnation | null = null;
  /** Incarnation that most recently responded to a dial, or `null` if none has. */
  #respondingIncarnation: Incarnation | null = null;
  /** When the last message arrived on the current or most recent link. */
  #heardAtMs = Number.NEGATIVE_INFINITY;
  #downSinceMs: number;
  /** Number of consecutive failed dials and short-lived links. */
  #failures = 0;
  /** Number of consecutive refusals among the most recent failures. */
  #refusals = 0;
  #lastError: string | null = null;
  #cause: Cause | null = null;
  /**
   * When the remote peer began its unbroken run of `duplicate` refusals of this process, or `null`
   * if there is no such run.
   */
  #duplicateSinceMs: number | null = null;

  constructor(peer: PeerId, us: RemoteOptions, runtime: Pick<Runtime, 'monotonic' | 'random'>) {
    this.peer = peer;
    this.#us = us;
    this.#runtime = runtime;
    this.#downSinceMs = runtime.monotonic();
  }

  get state(): RemoteState {
    return this.#state;
  }

  /** URL of the current or next dial. */
  get url(): string | null {
    return this.#failures % 2 === 1 ? (this.fallback ?? this.address) : this.address;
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

  /** Whether the peer has a URL, and no dial has failed since startup or the last link. */
  get isFirstDial(): boolean {
    return this.address !== null && this.#failures === 0;
  }

  /** Why the peer is not linked, or `undefined` if it is linked or its first dial is pending. */
  get fault(): FaultCode | undefined {
    return this.#state.state === 'up' || this.isFirstDial ? undefined : this.#cause?.code;
  }

  /** When the next dial or timeout is due, or Infinity if there is none. */
  get wakeAtMs(): number {
    const { state } = this;
    if (state.state === 'up') return Number.POSITIVE_INFINITY;
    return state.state === 'waiting' ? state.dialAtMs : state.deadlineMs;
  }

  /** Sets the URL for future dials, or stops dialing if it is `null`. An open link is kept. */
  moveTo(address: string | null, nowMs: number): void {
    if (address === this.address) return;
    this.address = address;
    const { state } = this;
    if (state.state === 'up') return;
    if (state.state === 'dialing') state.connection.destroy("The voter's URL has changed");
    this.#failures = 0;
    this.#refusals = 0;
    this.#state = { state: 'waiting', dialAtMs: this.#dialTimeOrNever(nowMs) };
  }

  isDialing(connection: Connection): boolean {
    return this.#state.state === 'dialing' && this.#state.connection === connection;
  }

  dialed(connection: Connection, deadlineMs: number): void {
    this.#state = { state: 'dialing', connection, deadlineMs, opened: false };
  }

  /** Records that the dial's connection has opened. The handshake gets its own deadline. */
  opened(deadlineMs: number): void {
    if (this.#state.state !== 'dialing') return;
    this.#state = { ...this.#state, opened: true, deadlineMs };
  }

  /** Records which authenticated process responded to a dial. */
  answered({ incarnation }: PeerIdentity): void {
    this.#respondingIncarnation = incarnation;
  }

  /**
   * Returns whether the process has an address mismatch (see admission.ts). The process that
   * responded to our last dial never has one.
   */
  hasOtherAddresses({ incarnation, hasOtherAddresses }: PeerIdentity): boolean {
    return (
      hasOtherAddresses && this.address !== null && incarnation !== this.#respondingIncarnation
    );
  }

  linked(connection: Connection, peer: PeerIdentity, nowMs: number): void {
    const { incarnation, version } = peer;
    const hasOtherAddresses = this.hasOtherAddresses(peer);
    const isReporter = peer.role === 'reporter';
    this.#state = {
      state: 'up',
      connection,
      incarnation,
      version,
      hasOtherAddresses,
      isReporter,
      sinceMs: nowMs,
    };
    if (!hasOtherAddresses) this.#newest = incarnation;
    this.#heardAtMs = nowMs;
    this.#duplicateSinceMs = null;
  }

  heard(nowMs: number): void {
    this.#heardAtMs = nowMs;
  }

  /** Records that a dial ended because one side refused the other. */
  refused({ refusal, byUs }: Refused, cause: Cause, nowMs: number): void {
    const { code } = refusal;
    const who = byUs ? 'this peer refused it' : 'it refused this peer';
    this.ended(redialReasonOf(code, byUs), cause, nowMs);
    if (code !== 'crossing') this.#lastError = `${who} (${code}): ${cause.detail}`;
  }

  /**
   * Records the end of a dial or link, and schedules the next dial. `crossing` does not count as a
   * failure, because it means that the peer is dialing us.
   */
  ended(redialReason: RedialReason | 'crossing', cause: Cause, nowMs: number): void {
    if (redialReason !== 'crossing') {
      this.#cause = cause;
      this.#lastError = cause.detail;
      const wasSteady = this.#state.state === 'up' && nowMs - this.#state.sinceMs >= stableLinkMs;
      this.#failures = wasSteady ? 0 : this.#failures + 1;
      this.#refusals = redialReason === 'refused' ? this.#refusals + 1 : 0;
      if (redialReason === 'failed') this.#duplicateSinceMs = null;
    }
    if (this.#state.state === 'up') this.#downSinceMs = nowMs;
    this.#state = {
      state: 'waiting',
      dialAtMs: this.#dialTimeOrNever(nowMs + this.#delayMs(redialReason)),
    };
  }

  /** Closes the dial or link, and never redials. A link sends its backlog first. */
  close(reason: string, nowMs: number): void {
    const { state } = this;
    if (state.state === 'up') state.connection.close(reason);
    if (state.state === 'dialing') state.connection.destroy(reason);
    this.#cause = { code: 'closed', detail: reason };
    this.#lastError = reason;
    if (state.state === 'up') this.#downSinceMs = nowMs;
    this.#state = { state: 'waiting', dialAtMs: Number.POSITIVE_INFINITY };
  }

  /** Records an authenticated refusal by the remote peer. */
  refusedUs(code: RefusalCode, nowMs: number): void {
    this.#duplicateSinceMs = code === 'duplicate' ? (this.#duplicateSinceMs ?? nowMs) : null;
  }

  /**
   * Returns whether the peer has refused us as a duplicate for longer than the link of a crashed
   * process could appear alive.
   */
  provesDuplicate(nowMs: number): boolean {
    if (this.#duplicateSinceMs === null) return false;
    return nowMs - this.#duplicateSinceMs > this.#us.mesh.options.leaseMs / 2;
  }

  status(): LinkStatus {
    const { peer } = this;
    if (this.#state.state === 'up') {
      const { connection, incarnation, sinceMs } = this.#state;
      const { remote, isExposed } = connection;
      return { state: 'up', peer, sinceMs, incarnation, remote, isExposed };
    }
    return {
      state: 'down',
      peer,
      sinceMs: this.#downSinceMs,
      heardAtMs: this.#heardAtMs,
      address: this.address,
      attempts: this.#failures,
      lastError: this.#lastError,
      cause: this.#cause,
    };
  }

  #delayMs(redialReason: RedialReason | 'crossing'): number {
    const { leaseMs } = this.#us.mesh.options;
    // Both peers lose the link together. Only the peer with the smaller id redials immediately, so
    // that their dials do not cross.
    if (this.#failures === 0 && redialReason === 'lost' && this.#us.id < this.peer) return 0;
    const random = this.#runtime.random();
    if (redialReason === 'crossing') {
      return redialDelayMs({ redialReason: 'failed', attempts: 1, leaseMs, random });
    }
    // Count refusals separately, so that a long outage does not lengthen the first refusal's delay.
    const attempts = redialReason === 'refused' ? this.#refusals : this.#failures;
    return redialDelayMs({ redialReason, attempts, leaseMs, random });
  }

  #dialTimeOrNever(atMs: number): number {
    return this.address === null ? Number.POSITIVE_INFINITY : atMs;
  }
}

function redialReasonOf(code: RefusalCode, byUs: boolean): RedialReason | 'crossing' {
  if (code === 'crossing') return 'crossing';
  if (code === 'crowded' || code === 'timeout') return 'failed';
  return code === 'duplicate' && !byUs ? 'duplicate' : 'refused';
}
