/**
 * What this peer's application waits for and holds: promises on one side, claims of the core on the
 * other.
 *
 *     ask ──▶ waiting ──granted──▶ held ──released, lost, taken back──▶ gone
 *                └──failed, aborted, given up──▶ gone
 */

import { Table } from '../../protocol/collections/table.ts';
import { type ClaimId, claimId } from '../../protocol/model/ids.ts';
import type { Time } from '../../protocol/model/input.ts';
import type { Failure } from '../../protocol/model/output.ts';
import type { LockLostError, LockmeshError, LostReason, PeerClosedError } from '../api/errors.ts';
import type { Interruption } from '../core/interruptions.ts';
import { listen } from '../runtime/listen.ts';
import { type Place, placeOfCall } from './call-site.ts';
import { lostError } from './failures.ts';
import { HeldLock, type LockKeeper } from './held-lock.ts';
import type { ClaimRequest } from './lock-request.ts';

/** What the claims need of the core's driver. */
export interface ClaimsDriver {
  acquire(claim: ClaimId, request: ClaimRequest): void;
  release(claim: ClaimId): void;
  sent(): Promise<void>;
  heed(claim: ClaimId): void;
  downgrade(claim: ClaimId): void;
  holds(claim: ClaimId): boolean;
  validForMs(claim: ClaimId): number;
  settle(): void;
  /** The clocks, in whole milliseconds, as they were when the core was last told of anything. */
  readonly time: Time;
  /** What has ended leases lately although the network works; `null` if nothing has. */
  readonly interruption: Interruption | null;
}

/** How a claim came out. */
export type Outcome = HeldLock | Failure;

/** How a call is answered. */
interface Answer {
  /** Where the call was made, if this peer records that. */
  readonly place: Place | null;
  readonly resolve: (outcome: Outcome) => void;
  readonly reject: (reason: unknown) => void;
}

/** A call that has not been answered. */
interface Waiting extends Answer {
  readonly request: ClaimRequest;
  /** By the monotonic clock. */
  askedAt: number;
  /** In milliseconds since 1970. */
  since: number;
  /** Of a call without a signal: `null`. */
  readonly stopListening: (() => void) | null;
}

export interface ClaimsSetup {
  readonly clocks: { wall(): number };
  readonly driver: ClaimsDriver;
  /** Told of each lock that was lost, once its signal has been aborted. */
  readonly onLost: (lock: HeldLock, error: LockLostError) => void;
}

/** A lock that its caller has held for long. */
export interface LongHeld {
  readonly claim: ClaimId;
  /** The lock object of the caller. */
  readonly lock: HeldLock;
  readonly place: Place | null;
}

export class Claims implements LockKeeper {
  readonly #clocks: ClaimsSetup['clocks'];
  readonly #driver: ClaimsDriver;
  readonly #onLost: ClaimsSetup['onLost'];
  /** In the order asked for. */
  readonly #waiting = new Table<ClaimId, Waiting>();
  /** In the order granted. */
  readonly #held = new Table<ClaimId, HeldLock>();
  /** Where the held locks were acquired, if this peer records that. */
  readonly #places = new Map<ClaimId, Place>();
  /** Whether this peer records where calls are made. That costs as much as a call without it. */
  recordsPlaces = false;
  #last = 0;
  /** Whether the core ends: the locks that it grants from now on would be lost without a word. */
  #isCoreEnding = false;
  #onIdle: (() => void) | undefined;

  constructor({ clocks, driver, onLost }: ClaimsSetup) {
    this.#clocks = clocks;
    this.#driver = driver;
    this.#onLost = onLost;
  }

  get heldCount(): number {
    return this.#held.size;
  }

  get waitingCount(): number {
    return this.#waiting.size;
  }

  held(): readonly HeldLock[] {
    return [...this.#held.values()];
  }

  waiting(): readonly Pick<Waiting, 'request' | 'since'>[] {
    return [...this.#waiting.values()];
  }

  /** Rejects with the reason of the request's signal, or with what `giveUp` is told. */
  ask(request: ClaimRequest): Promise<Outcome> {
    const { signal } = request;
    if (signal?.aborted === true) return Promise.reject(signal.reason);
    return new Promise((resolve, reject) => {
      this.#ask(this.#nextClaim(), request, { place: this.#place(), resolve, reject });
    });
  }

  /**
   * Makes all these claims, which share one signal. Returns the first grant, or the failure of each
   * claim. The caller never sees further grants. Rejects as `ask` does.
   */
  askAny(requests: readonly ClaimRequest[]): Promise<HeldLock | readonly Failure[]> {
    const signal = requests[0]?.signal;
    if (signal?.aborted === true) return Promise.reject(signal.reason);
    return new Promise((resolve, reject) => {
      const claims = requests.map(() => this.#nextClaim());
      const failures: Failure[] = [];
      let isOver = false;
      const end = (): void => {
        isOver = true;
        stopListening?.();
        this.#withdrawAll(claims);
      };
      const answer: Answer = {
        place: this.#place(),
        resolve: (outcome) => {
          const isGranted = outcome instanceof HeldLock;
          if (!isGranted && failures.push(outcome) < requests.length) return;
          end();
          resolve(isGranted ? outcome : failures);
        },
        reject: (reason) => {
          end();
          reject(reason);
        },
      };
      const stopListening = listen(signal, answer.reject);
      for (const [at, claim] of claims.entries()) {
        const request = requests[at];
        if (request === undefined || isOver) return;
        const oneOf = { ...request, signal: undefined, alternatives: claims };
        this.#ask(claim, oneOf, answer);
      }
    });
  }

  #place(): Place | null {
    return this.recordsPlaces ? placeOfCall() : null;
  }

  #nextClaim(): ClaimId {
    this.#last += 1;
    return claimId(this.#last);
  }

  #ask(claim: ClaimId, request: ClaimRequest, answer: Answer): void {
    const { signal } = request;
    const stopListening = listen(signal, (reason) => this.#abandon(claim, reason));
    const { place, resolve, reject } = answer;
    const call = { request, askedAt: 0, since: 0, place, resolve, reject, stopListening };
    this.#waiting.set(claim, call);
    this.#driver.acquire(claim, request);
    // To look at the clocks takes time: the driver has just done so.
    const { now, wall } = this.#driver.time;
    call.askedAt = now;
    call.since = wall;
  }

  /** The core has granted a claim. If no call waits for the claim, the lock is released. */
  onGranted(claim: ClaimId, token: number): void {
    // The next core is asked for it again, or the call rejects.
    if (this.#isCoreEnding) return;
    const call = this.#takeWaiting(claim);
    if (call === undefined) return this.#driver.release(claim);
    const at = this.#driver.time.wall;
    const lock = new HeldLock(this, call.request.resources, { claim, token, at });
    if (call.place !== null) this.#places.set(claim, call.place);
    this.#held.set(claim, lock);
    call.resolve(lock);
  }

  /** The core has given a claim up. */
  onFailed(claim: ClaimId, failure: Failure): void {
    this.#takeWaiting(claim)?.resolve(failure);
    this.#tellIfIdle();
  }

  /** Others want what the core holds for a claim. */
  onWanted(claim: ClaimId): void {
    this.#held.get(claim)?.want();
  }

  /** The core has lost a claim. */
  onLost(claim: ClaimId, reason: LostReason, cause?: unknown): void {
    const lock = this.#held.get(claim);
    if (lock === undefined) return;
    this.#drop(claim);
    const error = lostError(lock, reason, { cause, interruption: this.#driver.interruption });
    lock.end(error);
    this.#onLost(lock.original, error);
  }

  /**
   * Lets the garbage collector take the lock objects of callers that were held at the last look,
   * too. This peer keeps other objects for these locks. A lock costs nothing here if it is held for
   * a shorter time.
   *
   * @param watch is given each of these lock objects, and returns what returns it until it is
   * collected
   */
  letGoOfLongHeld(watch: (held: LongHeld) => () => HeldLock | undefined): void {
    const longHeld: LongHeld[] = [];
    for (const lock of this.#held.valuesFromLast()) {
      const looks = lock.look();
      // All locks before it were granted before, and have been found as often.
      if (looks > 2) break;
      const claim = lock.claimOf(this);
      if (looks === 1 || claim === undefined || !lock.isOfCaller) continue;
      longHeld.push({ claim, lock, place: this.#places.get(claim) ?? null });
    }
    for (const held of longHeld) {
      this.#held.set(held.claim, held.lock.standIn(watch(held)));
      this.#places.delete(held.claim);
    }
  }

  /** The lock of a claim; `undefined` if it is not held. */
  heldFor(claim: ClaimId): HeldLock | undefined {
    return this.#held.get(claim);
  }

  /** Every lock is lost, since the core ends. */
  loseAll(reason: LostReason, cause?: unknown): void {
    this.#isCoreEnding = true;
    for (const claim of [...this.#held.keys()]) {
      this.onLost(claim, reason, cause);
      this.#driver.release(claim);
    }
  }

  /** Every lock is taken back from its holder. */
  takeBack(errorFor: (lock: HeldLock) => PeerClosedError): void {
    for (const [claim, lock] of [...this.#held]) {
      // Abort the holder's signal first: the holder must stop before the next one may start.
      lock.end(errorFor(lock));
      // Voters know of what is remembered for a lease more, unless they are told otherwise.
      if (lock.isRemembered) this.#drop(claim);
      else this.release(claim);
    }
  }

  /** Every call that waits rejects with `error`. */
  giveUp(error: LockmeshError): void {
    // The newest first: none stands behind it.
    for (const { reject } of this.#withdrawAll([...this.#waiting.keys()].reverse())) reject(error);
  }

  /** The core is a new one, which knows of nothing: what waits is asked for again, in order. */
  askAgain(): void {
    this.#isCoreEnding = false;
    const { now } = this.#driver.time;
    for (const [claim, { request, askedAt }] of [...this.#waiting]) {
      const timeoutMs = Math.max(0, Math.ceil(request.timeoutMs - (now - askedAt)));
      this.#driver.acquire(claim, { ...request, timeoutMs });
    }
  }

  /** Calls back once, when no call waits and no holder works; the last to ask only. */
  whenIdle(callback: () => void): void {
    this.#onIdle = callback;
    this.#tellIfIdle();
  }

  onRemembered(): void {
    this.#tellIfIdle();
  }

  #tellIfIdle(): void {
    const onIdle = this.#onIdle;
    if (onIdle === undefined || this.#waiting.size > 0) return;
    for (const { isRemembered } of this.#held.values()) if (!isRemembered) return;
    this.#onIdle = undefined;
    onIdle();
  }

  holds(claim: ClaimId): boolean {
    return this.#driver.holds(claim);
  }

  deadlineOf(claim: ClaimId): number {
    const validForMs = this.#driver.validForMs(claim);
    return validForMs > 0 ? Math.floor(this.#clocks.wall() + validForMs) : 0;
  }

  release(claim: ClaimId): void {
    this.#drop(claim);
    this.#driver.release(claim);
  }

  sent(): Promise<void> {
    return this.#driver.sent();
  }

  heed(claim: ClaimId): void {
    this.#driver.heed(claim);
  }

  downgrade(claim: ClaimId): void {
    this.#driver.downgrade(claim);
  }

  settle(claim: ClaimId): void {
    this.#driver.settle();
    // The loss comes with the wake-up above; and what `held` has denied must not come back.
    if (!this.#held.has(claim) || this.holds(claim)) return;
    this.#driver.release(claim);
    this.onLost(claim, 'lease');
  }

  #abandon(claim: ClaimId, reason: unknown): void {
    this.#withdraw(claim)?.reject(reason);
  }

  /** The caller no longer waits for this claim. */
  #withdraw(claim: ClaimId): Waiting | undefined {
    const call = this.#takeWaiting(claim);
    if (call !== undefined) this.#driver.release(claim);
    this.#tellIfIdle();
    return call;
  }

  /** Withdraws several claims. If that grants one of them, its caller does not see the grant. */
  #withdrawAll(claims: readonly ClaimId[]): readonly Waiting[] {
    const calls = new Map<ClaimId, Waiting>();
    for (const claim of claims) {
      const call = this.#takeWaiting(claim);
      if (call !== undefined) calls.set(claim, call);
    }
    for (const claim of calls.keys()) this.#driver.release(claim);
    this.#tellIfIdle();
    return [...calls.values()];
  }

  #takeWaiting(claim: ClaimId): Waiting | undefined {
    const call = this.#waiting.delete(claim);
    call?.stopListening?.();
    return call;
  }

  #drop(claim: ClaimId): void {
    this.#held.delete(claim);
    if (this.#places.size > 0) this.#places.delete(claim);
    this.#tellIfIdle();
  }
}
