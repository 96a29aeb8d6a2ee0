/**
 * The locks that the callers of one peer hold. The peer keeps a `Grant` for each, which records how
 * the lock ended. Until then, the core decides whether the lock is held.
 *
 *     held ──release()──▶ released
 *      └──lost, or taken back by `close`──▶ ended (signal aborted)
 */

import { Table } from '../../protocol/collections/table.ts';
import type { ClaimId } from '../../protocol/model/ids.ts';
import type { Resource } from '../../protocol/model/message.ts';
import { sharedOnly } from '../../protocol/model/resources.ts';
import type { LockLostError, LostReason, PeerClosedError } from '../api/errors.ts';
import type { Lock, LockMode } from '../api/lock.ts';
import { describeNames } from '../api/words.ts';
import type { PeerContext } from '../driver/peer-context.ts';
import { bindMethods } from '../runtime/bind-methods.ts';
import { createController } from '../runtime/listen.ts';
import { type HeldByCaller, runHoldingNothing } from '../runtime/reentrancy.ts';
import type { CallSite } from './call-site.ts';
import { lostError } from './failures.ts';
import { type ClaimRequest, modeOfAll, namesOf } from './lock-request.ts';
import { SharedClaims } from './shared-claims.ts';

/** Why a lock ended before its holder released it. */
export type LockEnd = LockLostError | PeerClosedError;

/**
 * The lock object that a caller gets. It is only a handle to the peer's `Grant`, so the garbage
 * collector can take it once the caller drops it (see unreleased.ts).
 */
export class HeldLock implements Lock {
  readonly acquiredAt: number;
  readonly name: string;
  readonly names: readonly string[];
  readonly token: number;
  /** Private, so that a log line or a copy of the lock does not show the whole peer. */
  readonly #grant: Grant;

  constructor(grant: Grant) {
    this.acquiredAt = grant.acquiredAt;
    this.names = grant.names;
    this.name = grant.names[0] ?? '';
    this.token = grant.token;
    this.#grant = grant;
    bindMethods<Lock>(this, detachable);
  }

  get grant(): Grant {
    return this.#grant;
  }

  get contended(): AbortSignal {
    const grant = this.#grant;
    if (grant.contended === undefined) {
      const { claim, id, owner, state } = grant;
      grant.contended = createController();
      // A lock uses another lock's claim only because a writer waits.
      if (id !== claim) grant.contended.abort();
      else if (state === 'held') owner.context.core.driver.tell({ type: 'heed', claim });
    }
    return grant.contended.signal;
  }

  get deadline(): number {
    const grant = this.#grant;
    if (grant.state !== 'held') return 0;
    const { core, runtime } = grant.owner.context;
    const validForMs = Math.min(core.driver.validForMs(grant.claim), grant.holdLeftMs);
    return validForMs > 0 ? Math.floor(runtime.wall() + validForMs) : 0;
  }

  get held(): boolean {
    return this.#grant.held;
  }

  get mode(): LockMode {
    return modeOfAll(this.#grant.resources);
  }

  get signal(): AbortSignal {
    const grant = this.#grant;
    if (grant.controller === undefined) {
      grant.controller = createController();
      if (typeof grant.state === 'object') grant.controller.abort(grant.state);
    }
    return grant.controller.signal;
  }

  async downgrade(): Promise<void> {
    requireLock(this, 'downgrade');
    this.throwIfLost();
    const grant = this.#grant;
    if (grant.state !== 'held' || this.mode === 'shared') return;
    if (grant.isOfLeader) {
      const why = "a leader's lock is always exclusive";
      const message = `Cannot downgrade ${describeNames(this.names)}: ${why}`;
      throw new DOMException(message, 'InvalidStateError');
    }
    grant.resources = sharedOnly(grant.resources);
    grant.owner.context.core.driver.tell({ type: 'downgrade', claim: grant.claim });
  }

  release(): Promise<void> {
    const grant = this.#grant;
    if (grant.state === 'held') {
      grant.state = 'released';
      grant.owner.release(grant);
      grant.onReleased?.();
    }
    return grant.owner.context.core.driver.sent();
  }

  throwIfLost(): void {
    requireLock(this, 'throwIfLost');
    this.#grant.endIfExpired();
    if (typeof this.#grant.state === 'object') throw this.#grant.state;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }
}

/** To bind a method costs a fiftieth of a lock. So the other methods only explain the mistake. */
const detachable = ['release'] as const;

function requireLock(lock: unknown, method: string): void {
  if (lock instanceof HeldLock) return;
  throw new TypeError(
    `${method}() must be called on a lock object. To pass it as a callback, use ` +
      `() => lock.${method}()`,
  );
}

/** What the peer knows about one lock. */
export class Grant implements HeldByCaller {
  readonly owner: Grants;
  readonly claim: ClaimId;
  /** Differs from `claim` if the lock uses the claim of a shared lock around it. */
  readonly id: ClaimId;
  readonly token: number;
  /** In milliseconds since 1970. */
  readonly acquiredAt: number;
  readonly names: readonly string[];
  /** The number of permits of the semaphore; `null` if this is no permit. */
  readonly permits: number | null;
  readonly isOfJob: boolean;
  resources: readonly Resource[];
  state: 'held' | 'released' | LockEnd = 'held';
  /** The end of a `maxHold` that the core does not know, by the monotonic clock. */
  until: number | null = null;
  /** Returns the caller's object. `Unreleased` makes this reference weak. */
  lock: () => HeldLock;
  /** Where the lock was requested, if a warning may need that. */
  callSite: CallSite | null = null;
  /** How many scans of `Unreleased` have found this lock. */
  scans = 0;
  /** Whether the work is done, and the lock is held only to keep other claims out for a while. */
  isRemembered = false;
  /** The lock of a job's fire, if the work holds it beside this one (rules 15.1, 15.6). */
  ofFire: Grant | null = null;
  /** How many callbacks and jobs run under this lock, nested ones included, even after its end. */
  workCount = 0;
  /** Both are made on first use, because a controller costs more than a lock. */
  controller: AbortController | undefined;
  contended: AbortController | undefined;
  /** Called when the peer forgets the lock, before the core can grant its name again. */
  onGone: (() => void) | null = null;
  /** Set only for the lock of a leader. Called after the core has got the release. */
  onReleased: (() => void) | null = null;
  #onEnds: Set<(error: LockEnd) => void> | undefined;

  /** Adds itself to `owner`. It drops `request`, which refers to the caller's signal and locks. */
  constructor(
    owner: Grants,
    request: ClaimRequest,
    { claim, id, resources, token }: Pick<Grant, 'claim' | 'id' | 'resources' | 'token'>,
  ) {
    this.owner = owner;
    this.claim = claim;
    this.id = id;
    this.token = token;
    this.acquiredAt = owner.context.core.driver.time.wall;
    this.names = request.shownAs === undefined ? namesOf(resources) : [request.shownAs];
    this.permits = request.semaphore?.permits ?? null;
    this.isOfJob = request.shownAs !== undefined;
    this.resources = resources;
    const lock = new HeldLock(this);
    this.lock = () => lock;
    owner.held.set(id, this);
  }

  /** Reads the clock, so it is false after a pause even before a timer reports the loss. */
  get held(): boolean {
    if (this.state !== 'held' || this.holdLeftMs <= 0) return false;
    return this.owner.context.core.driver.holds(this.claim);
  }

  get holdLeftMs(): number {
    return this.until === null ? Infinity : this.until - this.owner.context.runtime.monotonic();
  }

  get isOfLeader(): boolean {
    return this.onReleased !== null;
  }

  /** Whether the application must release this lock. The peer releases the other locks. */
  get isOfCaller(): boolean {
    return !this.isRemembered && !this.#onEnds?.size && !this.isOfLeader;
  }

  beginWork(): void {
    this.workCount += 1;
  }

  endWork(): void {
    if (--this.workCount === 0 && this.owner.unfinished.delete(this)) this.owner.release(this);
  }

  remember(): void {
    this.isRemembered = true;
    this.owner.onChange?.();
  }

  /**
   * Calls back when the lock is lost or the peer closes; at once if that has happened.
   *
   * @returns removes the callback
   */
  whenEnded(callback: (error: LockEnd) => void): () => void {
    this.#onEnds ??= new Set();
    if (typeof this.state === 'object') callback(this.state);
    else this.#onEnds.add(callback);
    return () => void this.#onEnds?.delete(callback);
  }

  /** Reports a loss that no timer has seen yet, because the event loop was blocked. */
  endIfExpired(): void {
    if (this.state !== 'held' || this.held) return;
    const { claim, id, owner } = this;
    if (this.holdLeftMs <= 0) return owner.endHold(this);
    const { core } = owner.context;
    core.driver.tell({ type: 'wake' });
    // The wake-up usually reports the loss. If not, `held` must still stay false.
    if (!owner.held.has(id) || core.driver.holds(claim)) return;
    core.driver.tell({ type: 'release', claim }, false);
    owner.onLost(claim, 'lease');
  }

  /** Tells the holder that the lock is lost, or that `close` takes it back. */
  end(error: LockEnd): void {
    if (this.state !== 'held') return;
    this.state = error;
    runHoldingNothing(() => this.controller?.abort(error));
    for (const callback of this.#onEnds ?? []) callback(error);
  }
}

/** All grants of one peer. */
export class Grants {
  readonly context: PeerContext;
  /** By id, in the order of the grants. */
  readonly held: Table<ClaimId, Grant> = new Table();
  /** The locks that have ended for their holders. The core keeps them until their work ends. */
  readonly unfinished: Set<Grant> = new Set();
  readonly shared: SharedClaims = new SharedClaims();
  /** A core that ends would never report the loss of a lock that it grants now. */
  isCoreEnding = false;
  /** Set while a closing peer waits. Called when a lock or a call needs no more waiting. */
  onChange: (() => void) | undefined;

  constructor(context: PeerContext) {
    this.context = context;
  }

  release(grant: Grant): void {
    this.forget(grant);
    if (!this.shared.leave(grant)) return;
    // A leader's signal aborts after this call, so no frame may leave within it.
    this.context.core.driver.tell({ type: 'release', claim: grant.claim }, !grant.isOfLeader);
  }

  /** The next holder must not start while the work of this one still runs. */
  releaseAfterWork(grant: Grant): void {
    if (grant.workCount > 0 && grant.state !== 'released') this.unfinished.add(grant);
    else this.release(grant);
  }

  forget(grant: Grant): void {
    this.held.delete(grant.id)?.onGone?.();
    grant.callSite = null;
    this.onChange?.();
  }

  onContended(claim: ClaimId): void {
    const contended = this.held.get(claim)?.contended;
    if (contended !== undefined) runHoldingNothing(() => contended.abort());
  }

  onLost(claim: ClaimId, reason: LostReason): void {
    for (const id of this.shared.locksOn(claim)) {
      this.#lose(id, reason);
      this.shared.leave({ claim, id });
    }
  }

  /** Ends one of the locks on a shared claim, at its `maxHold`. */
  endHold(grant: Grant): void {
    if (!this.held.has(grant.id)) return;
    this.#lose(grant.id, 'max-hold');
    this.release(grant);
  }

  /** The core ends, so every lock is lost. */
  loseAll(reason: LostReason, cause?: unknown): void {
    this.isCoreEnding = true;
    for (const grant of [...this.held.values()]) {
      this.#lose(grant.id, reason, cause);
      this.releaseAfterWork(grant);
    }
  }

  /** The new core does not know the lost locks, so they need no release any more. */
  onRestarted(): void {
    if (!this.isCoreEnding) return;
    this.isCoreEnding = false;
    this.unfinished.clear();
    this.shared.clear();
  }

  #lose(id: ClaimId, reason: LostReason, cause?: unknown): void {
    const grant = this.held.get(id);
    if (grant === undefined) return;
    const { core, emitter } = this.context;
    this.unfinished.delete(grant);
    this.forget(grant);
    const error = lostError(grant, reason, { cause, interruption: core.driver.interruption });
    grant.end(error);
    emitter.emit('lost', grant.lock(), error);
  }
}
