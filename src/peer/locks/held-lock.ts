/**
 * The lock that a holder has in hand. It knows its own end; whether it is still held is the core's
 * to say.
 *
 *     held ──release()──▶ released
 *      └──lost, or closed by the peer──▶ ended (signal aborted)
 */

import type { ClaimId } from '../../protocol/model/ids.ts';
import type { Resource } from '../../protocol/model/message.ts';
import { sharedOnly } from '../../protocol/model/resources.ts';
import type { LockLostError, PeerClosedError } from '../api/errors.ts';
import type { Lock, LockMode } from '../api/lock.ts';
import { describeNames } from '../options/call-checks.ts';
import { createController } from '../runtime/listen.ts';
import { type HeldByCaller, runHoldingNothing } from '../runtime/reentrancy.ts';
import { modeOfAll, namesOf } from './lock-request.ts';

/** What keeps the claim that a lock stands for. */
export interface LockKeeper {
  /** Whether the claim is held, by the clock of this moment. */
  holds(claim: ClaimId): boolean;
  /** Until when it is held if nothing more is heard, in milliseconds since 1970. */
  deadlineOf(claim: ClaimId): number;
  /** The holder is done with it. */
  release(claim: ClaimId): void;
  /** Resolves once the releases of this turn have been sent. */
  sent(): Promise<void>;
  /** The holder is to be told when others want it. */
  heed(claim: ClaimId): void;
  /** The holder shares it from now on. */
  downgrade(claim: ClaimId): void;
  /** A holder is done with what stays held. */
  onRemembered(): void;
  /** `holds` was false: what has been lost is to be told now rather than at the next wake-up. */
  settle(claim: ClaimId): void;
}

/** Why a lock ended without its holder's doing. */
export type LockEnd = LockLostError | PeerClosedError;

type State =
  | { readonly state: 'held' }
  | { readonly state: 'released' }
  | { readonly state: 'ended'; readonly error: LockEnd };

const held: State = Object.freeze({ state: 'held' });
const released: State = Object.freeze({ state: 'released' });

/** What changes while a lock is held. The objects that stand for one lock share it. */
export interface Tenure {
  resources: readonly Resource[];
  state: State;
  /** Made on first use: it costs more than a lock does. */
  controller: AbortController | undefined;
  wanted: AbortController | undefined;
  /** Made on first use. */
  onEnds: Set<(error: LockEnd) => void> | undefined;
  /** Of one that leads. */
  onReleased: (() => void) | null;
  isRemembered: boolean;
  looks: number;
}

export class HeldLock implements Lock, HeldByCaller {
  readonly acquiredAt: number;
  readonly name: string;
  readonly names: readonly string[];
  readonly token: number;
  readonly #claim: ClaimId;
  readonly #keeper: LockKeeper;
  readonly #tenure: Tenure;
  /** The lock object of the caller, if this one stands in for it. */
  #original: (() => HeldLock | undefined) | null = null;

  constructor(keeper: LockKeeper, resources: readonly Resource[], grant: Grant) {
    this.acquiredAt = grant.at;
    this.names = namesOf(resources);
    this.name = this.names[0] ?? '';
    this.token = grant.token;
    this.#claim = grant.claim;
    this.#keeper = keeper;
    this.#tenure = grant.tenure ?? {
      resources,
      state: held,
      controller: undefined,
      wanted: undefined,
      onEnds: undefined,
      onReleased: null,
      isRemembered: false,
      looks: 0,
    };
  }

  get contended(): AbortSignal {
    if (this.#tenure.wanted === undefined) {
      this.#tenure.wanted = createController();
      if (this.#tenure.state.state === 'held') this.#keeper.heed(this.#claim);
    }
    return this.#tenure.wanted.signal;
  }

  get deadline(): number {
    return this.#tenure.state.state === 'held' ? this.#keeper.deadlineOf(this.#claim) : 0;
  }

  get held(): boolean {
    return this.#tenure.state.state === 'held' && this.#keeper.holds(this.#claim);
  }

  /** Whether the work is done, and the lock is held only to keep other claims out for a while. */
  get isRemembered(): boolean {
    return this.#tenure.isRemembered;
  }

  /** Whether its holder is done with it. */
  get isReleased(): boolean {
    return this.#tenure.state.state === 'released';
  }

  get mode(): LockMode {
    return modeOfAll(this.#tenure.resources);
  }

  get resources(): readonly Resource[] {
    return this.#tenure.resources;
  }

  get signal(): AbortSignal {
    if (this.#tenure.controller === undefined) {
      this.#tenure.controller = createController();
      if (this.#tenure.state.state === 'ended')
        this.#tenure.controller.abort(this.#tenure.state.error);
    }
    return this.#tenure.controller.signal;
  }

  async downgrade(): Promise<void> {
    this.throwIfLost();
    if (this.#tenure.state.state !== 'held' || this.mode === 'shared') return;
    if (this.#tenure.onReleased !== null) {
      const why = 'the lock of a leader is always exclusive';
      const message = `Cannot downgrade ${describeNames(this.names)}: ${why}`;
      throw new DOMException(message, 'InvalidStateError');
    }
    this.#tenure.resources = sharedOnly(this.#tenure.resources);
    this.#keeper.downgrade(this.#claim);
  }

  release(): Promise<void> {
    if (this.#tenure.state.state === 'held') {
      this.#tenure.state = released;
      this.#keeper.release(this.#claim);
      this.#tenure.onReleased?.();
    }
    return this.#keeper.sent();
  }

  throwIfLost(): void {
    if (this.#tenure.state.state === 'held' && !this.held) this.#keeper.settle(this.#claim);
    if (this.#tenure.state.state === 'ended') throw this.#tenure.state.error;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }

  /**
   * Counts the looks for locks that their callers hold for long. The first look finds it new.
   *
   * @returns how many looks have found it, this one included
   */
  look(): number {
    this.#tenure.looks += 1;
    return this.#tenure.looks;
  }

  /** Whether a caller has to release it. If not, the peer does so by itself. */
  get isOfCaller(): boolean {
    const { isRemembered, onEnds, onReleased } = this.#tenure;
    return !isRemembered && !onEnds?.size && onReleased === null;
  }

  /**
   * Another object for the same lock. If the peer keeps that one, and not this one, the garbage
   * collector can take this one once the caller has dropped it.
   *
   * @param original returns this object until it is collected
   */
  standIn(original: () => HeldLock | undefined): HeldLock {
    const grant = { claim: this.#claim, token: this.token, at: this.acquiredAt };
    const tenure = this.#tenure;
    const other = new HeldLock(this.#keeper, tenure.resources, { ...grant, tenure });
    other.#original = original;
    return other;
  }

  /** The lock object that the caller knows, unless it was garbage-collected. */
  get original(): HeldLock {
    return this.#original?.() ?? this;
  }

  /** The claim that it stands for, if that is one of this keeper. */
  claimOf(keeper: object): ClaimId | undefined {
    return keeper === this.#keeper ? this.#claim : undefined;
  }

  remember(): void {
    this.#tenure.isRemembered = true;
    this.#keeper.onRemembered();
  }

  /** Its holder works under it again, after `remember`. */
  reuse(): void {
    this.#tenure.isRemembered = false;
  }

  /**
   * Calls back when the lock is lost or the peer closes; at once if that has happened.
   *
   * @returns removes the callback
   */
  whenEnded(callback: (error: LockEnd) => void): () => void {
    const tenure = this.#tenure;
    tenure.onEnds ??= new Set();
    if (tenure.state.state === 'ended') callback(tenure.state.error);
    else tenure.onEnds.add(callback);
    return () => void tenure.onEnds?.delete(callback);
  }

  /** It is held to lead: it is not to be shared, and calls back when it is released. */
  lead(onReleased: () => void): void {
    this.#tenure.onReleased = onReleased;
  }

  /** Others want it. */
  want(): void {
    runHoldingNothing(() => this.#tenure.wanted?.abort());
  }

  /** Lost, or taken back by `close`. Does nothing to a lock that is not held. */
  end(error: LockEnd): void {
    if (this.#tenure.state.state !== 'held') return;
    this.#tenure.state = { state: 'ended', error };
    runHoldingNothing(() => this.#tenure.controller?.abort(error));
    for (const callback of this.#tenure.onEnds ?? []) callback(error);
  }
}

/** What is known of a grant when it comes. */
export interface Grant {
  readonly claim: ClaimId;
  readonly token: number;
  /** In milliseconds since 1970. */
  readonly at: number;
  /** Of a lock for which there is an object already. */
  readonly tenure?: Tenure;
}
