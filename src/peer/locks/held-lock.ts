/**
 * The lock object that a caller gets. It records how the lock ended. Until then, the core decides
 * whether the lock is held.
 *
 *     held ──release()──▶ released
 *      └──lost, or closed by the peer──▶ ended (signal aborted)
 */

import type { ClaimId } from '../../protocol/model/ids.ts';
import type { Resource } from '../../protocol/model/message.ts';
import { sharedOnly } from '../../protocol/model/resources.ts';
import type { LockLostError, PeerClosedError } from '../api/errors.ts';
import type { Lock, LockMode } from '../api/lock.ts';
import type { DriverSupervisor } from '../driver/driver-supervisor.ts';
import { describeNames } from '../options/call-checks.ts';
import { bindMethods } from '../runtime/bind-methods.ts';
import { createController } from '../runtime/listen.ts';
import { type HeldByCaller, runHoldingNothing } from '../runtime/reentrancy.ts';
import type { CallSite } from './call-site.ts';
import { type ClaimRequest, modeOfAll, namesOf } from './lock-request.ts';

/** The part of the lock manager that a lock uses. */
export interface LockKeeper {
  readonly core: DriverSupervisor;
  /** When the lock is lost if no voter renews it, in milliseconds since 1970. */
  deadlineOf(lock: HeldLock): number;
  /** How long the lock's own `maxHold` lasts, if the core does not know it. Else Infinity. */
  holdLeftMs(lock: HeldLock): number;
  release(lock: HeldLock): void;
  /** The last work under a lock has ended, after the lock itself. */
  onWorkEnded(lock: HeldLock): void;
  /** Ends a drain if no call waits and no holder works. */
  checkIdle(): void;
  /** Ends a lock that has expired by the clock, without waiting for the timer. */
  reportLoss(lock: HeldLock): void;
}

/** Why a lock ended before its holder released it. */
export type LockEnd = LockLostError | PeerClosedError;

type State =
  | { readonly state: 'held' }
  | { readonly state: 'released' }
  | { readonly state: 'ended'; readonly error: LockEnd };

const held: State = Object.freeze({ state: 'held' });
const released: State = Object.freeze({ state: 'released' });

/** The changing state of a lock. The caller's lock object shares it with its stand-in. */
export interface LockRecord {
  resources: readonly Resource[];
  state: State;
  /** Made on first use, because a controller costs more than a lock. */
  controller: AbortController | undefined;
  contended: AbortController | undefined;
  /** Made on first use. */
  onEnds: Set<(error: LockEnd) => void> | undefined;
  /** Set only for the lock of a leader. */
  onReleased: (() => void) | null;
  /** Set only for a permit. */
  onGone: (() => void) | null;
  isRemembered: boolean;
  /** How many callbacks and jobs run under this lock, nested callbacks included. */
  workCount: number;
  scans: number;
}

export class HeldLock implements Lock, HeldByCaller {
  readonly acquiredAt: number;
  readonly name: string;
  readonly names: readonly string[];
  readonly token: number;
  readonly #claim: ClaimId;
  readonly #grant: Grant;
  readonly #keeper: LockKeeper;
  readonly #record: LockRecord;
  /** Returns the caller's lock object, if this object is a stand-in. */
  #original: (() => HeldLock | undefined) | null = null;
  #callSite: CallSite | null = null;

  constructor(keeper: LockKeeper, resources: readonly Resource[], grant: Grant) {
    this.acquiredAt = grant.at;
    this.names = grant.kind.shownAs === undefined ? namesOf(resources) : [grant.kind.shownAs];
    this.name = this.names[0] ?? '';
    this.token = grant.token;
    this.#claim = grant.claim;
    this.#grant = grant;
    this.#keeper = keeper;
    this.#record = grant.record ?? {
      resources,
      state: held,
      controller: undefined,
      contended: undefined,
      onEnds: undefined,
      onReleased: null,
      onGone: null,
      isRemembered: false,
      workCount: 0,
      scans: 0,
    };
    bindMethods<Lock>(this, detachable);
  }

  get claim(): ClaimId {
    return this.#claim;
  }

  /** Differs from `claim` if the lock uses the claim of a shared lock around it. */
  get id(): ClaimId {
    return this.#grant.id;
  }

  /** As in `Grant`. */
  get until(): number | undefined {
    return this.#grant.until;
  }

  /** Where the lock was requested. It is known only while a callback holds the lock. */
  get callSite(): CallSite | null {
    return this.#callSite;
  }

  set callSite(callSite: CallSite | null) {
    this.#callSite = callSite;
  }

  /** The number of permits of the semaphore; `null` if this is no permit. */
  get permits(): number | null {
    return this.#grant.kind.semaphore?.permits ?? null;
  }

  get isOfJob(): boolean {
    return this.#grant.kind.shownAs !== undefined;
  }

  get contended(): AbortSignal {
    if (this.#record.contended === undefined) {
      this.#record.contended = createController();
      // A lock uses another lock's claim only because a writer waits.
      if (this.id !== this.#claim) this.#record.contended.abort();
      else if (this.#record.state.state === 'held') {
        this.#keeper.core.driver.tell({ type: 'heed', claim: this.#claim });
      }
    }
    return this.#record.contended.signal;
  }

  get deadline(): number {
    return this.#record.state.state === 'held' ? this.#keeper.deadlineOf(this) : 0;
  }

  get held(): boolean {
    if (this.#record.state.state !== 'held' || this.#keeper.holdLeftMs(this) <= 0) return false;
    return this.#keeper.core.driver.holds(this.#claim);
  }

  /** Whether the work is done, and the lock is held only to keep other claims out for a while. */
  get isRemembered(): boolean {
    return this.#record.isRemembered;
  }

  get isOfLeader(): boolean {
    return this.#record.onReleased !== null;
  }

  get isReleased(): boolean {
    return this.#record.state.state === 'released';
  }

  get mode(): LockMode {
    return modeOfAll(this.#record.resources);
  }

  get resources(): readonly Resource[] {
    return this.#record.resources;
  }

  get signal(): AbortSignal {
    if (this.#record.controller === undefined) {
      this.#record.controller = createController();
      if (this.#record.state.state === 'ended')
        this.#record.controller.abort(this.#record.state.error);
    }
    return this.#record.controller.signal;
  }

  async downgrade(): Promise<void> {
    requireLock(this, 'downgrade');
    this.throwIfLost();
    if (this.#record.state.state !== 'held' || this.mode === 'shared') return;
    if (this.#record.onReleased !== null) {
      const why = 'the lock of a leader is always exclusive';
      const message = `Cannot downgrade ${describeNames(this.names)}: ${why}`;
      throw new DOMException(message, 'InvalidStateError');
    }
    this.#record.resources = sharedOnly(this.#record.resources);
    this.#keeper.core.driver.tell({ type: 'downgrade', claim: this.#claim });
  }

  release(): Promise<void> {
    if (this.#record.state.state === 'held') {
      this.#record.state = released;
      this.#keeper.release(this);
      this.#record.onReleased?.();
    }
    return this.#keeper.core.driver.sent();
  }

  throwIfLost(): void {
    requireLock(this, 'throwIfLost');
    this.endIfExpired();
    if (this.#record.state.state === 'ended') throw this.#record.state.error;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }

  /** Reports a loss that no timer has seen yet, because the event loop was blocked. */
  endIfExpired(): void {
    if (this.#record.state.state === 'held' && !this.held) this.#keeper.reportLoss(this);
  }

  /** Returns how many scans of `Unreleased` have found this lock, including the current scan. */
  countScan(): number {
    this.#record.scans += 1;
    return this.#record.scans;
  }

  /** Whether the application must release this lock. The peer releases the other locks. */
  get isOfCaller(): boolean {
    const { isRemembered, onEnds, onReleased } = this.#record;
    return !isRemembered && !onEnds?.size && onReleased === null;
  }

  /**
   * Makes a second object for this lock. The peer keeps only that stand-in, so the garbage
   * collector can take the caller's object once the caller drops it.
   *
   * @param original returns this object until it is collected
   */
  standIn(original: () => HeldLock | undefined): HeldLock {
    const record = this.#record;
    const other = new HeldLock(this.#keeper, record.resources, { ...this.#grant, record });
    other.#original = original;
    return other;
  }

  /** The lock object that the caller knows, unless it was garbage-collected. */
  get original(): HeldLock {
    return this.#original?.() ?? this;
  }

  /** The claim of this lock; `undefined` for the keeper of another peer. */
  claimOf(keeper: object): ClaimId | undefined {
    return keeper === this.#keeper ? this.#claim : undefined;
  }

  /** Whether a callback or a job runs under this lock, even if the lock has ended. */
  get hasWork(): boolean {
    return this.#record.workCount > 0;
  }

  beginWork(): void {
    this.#record.workCount += 1;
  }

  endWork(): void {
    const record = this.#record;
    record.workCount -= 1;
    if (!this.hasWork && record.state.state === 'ended') this.#keeper.onWorkEnded(this);
  }

  remember(): void {
    this.#record.isRemembered = true;
    this.#keeper.checkIdle();
  }

  /** Undoes `remember`, because work runs under this lock again. */
  reuse(): void {
    this.#record.isRemembered = false;
  }

  /**
   * Calls back when the lock is lost or the peer closes; at once if that has happened.
   *
   * @returns removes the callback
   */
  whenEnded(callback: (error: LockEnd) => void): () => void {
    const record = this.#record;
    record.onEnds ??= new Set();
    if (record.state.state === 'ended') callback(record.state.error);
    else record.onEnds.add(callback);
    return () => void record.onEnds?.delete(callback);
  }

  /** Calls back once the peer no longer has the lock, for whatever reason; at once if so. */
  whenGone(callback: () => void): void {
    if (this.#record.state.state === 'held') this.#record.onGone = callback;
    else callback();
  }

  onGone(): void {
    this.#record.onGone?.();
  }

  /** Marks the lock of a leader, which cannot be downgraded. */
  lead(onReleased: () => void): void {
    this.#record.onReleased = onReleased;
  }

  onContended(): void {
    runHoldingNothing(() => this.#record.contended?.abort());
  }

  /** Ends a held lock that was lost, or that `close` takes back. */
  end(error: LockEnd): void {
    if (this.#record.state.state !== 'held') return;
    this.#record.state = { state: 'ended', error };
    runHoldingNothing(() => this.#record.controller?.abort(error));
    for (const callback of this.#record.onEnds ?? []) callback(error);
  }
}

/** To bind a method costs a fiftieth of a lock. So the other methods only explain the mistake. */
const detachable = ['release'] as const;

function requireLock(lock: unknown, method: string): void {
  if (lock instanceof HeldLock) return;
  throw new TypeError(`Cannot call ${method} without its lock. Write () => lock.${method}()`);
}

export interface Grant {
  readonly claim: ClaimId;
  readonly id: ClaimId;
  readonly token: number;
  /** In milliseconds since 1970. */
  readonly at: number;
  /** Not the request itself, which would keep the caller's signal and locks in memory. */
  readonly kind: { readonly [Key in 'semaphore' | 'shownAs']?: ClaimRequest[Key] | undefined };
  /** If the lock uses another lock's claim: the end of its `maxHold`, by the monotonic clock. */
  readonly until?: number;
  /** Set only for a stand-in. */
  readonly record?: LockRecord;
}
