/**
 * What an application asks of a peer, in all the shapes that there are, each checked at the call:
 * whatever is wrong with it rejects, and never throws.
 */

import type {
  AcquireAnyOptions,
  AcquireOptions,
  Alternatives,
  Lock,
  LockRequest,
  TryAcquireOptions,
} from '../api/lock.ts';
import { refuse } from '../options/call-checks.ts';
import { describeValue } from '../options/option-checks.ts';
import { type HeldByCaller, locksAround, nameHeldBy } from '../runtime/reentrancy.ts';
import type { Acquisitions } from './acquisitions.ts';
import { reentrantError } from './failures.ts';
import { HeldLock, type LockKeeper } from './held-lock.ts';
import {
  acquireRequestOf,
  anyRequestsOf,
  type ClaimRequest,
  tryAnyRequestsOf,
  tryRequestOf,
} from './lock-request.ts';

export interface CallsSetup {
  /** The peer, by which the callbacks around a call are known. */
  readonly owner: object;
  readonly keeper: LockKeeper;
  readonly acquisitions: Acquisitions;
  /** A call asks for this name within a callback that holds it. */
  warnOfReentrant(name: string): void;
}

export class Calls {
  readonly #owner: object;
  readonly #keeper: LockKeeper;
  readonly #acquisitions: Acquisitions;
  readonly #warnOfReentrant: (name: string) => void;

  constructor({ owner, keeper, acquisitions, warnOfReentrant }: CallsSetup) {
    this.#owner = owner;
    this.#keeper = keeper;
    this.#acquisitions = acquisitions;
    this.#warnOfReentrant = warnOfReentrant;
  }

  /** Whether the mesh lets locks be stolen. */
  get allowsStealing(): boolean {
    return this.#acquisitions.allowsStealing;
  }

  acquire(request: LockRequest, options: AcquireOptions | undefined): Promise<Lock> {
    try {
      const claim = acquireRequestOf(request, options, this.#acquisitions.allowsStealing);
      return this.#acquisitions.obtain(this.#bound(claim, options?.holding));
    } catch (error) {
      return Promise.reject(error);
    }
  }

  tryAcquire(request: LockRequest, options: TryAcquireOptions | undefined): Promise<Lock | null> {
    try {
      return this.#acquisitions.tryToObtain(tryRequestOf(request, options));
    } catch (error) {
      return Promise.reject(error);
    }
  }

  /**
   * One free lock ends the wait, so a claim is in no deadlock because of one of its names. It is if
   * the callbacks around the call hold all of them.
   *
   * @param isBegun whether the call has waited in line for its turn to ask
   */
  acquireAny(
    requests: Alternatives,
    options: AcquireAnyOptions | undefined,
    isBegun = false,
  ): Promise<HeldLock> {
    try {
      const drawn = anyRequestsOf(requests, options);
      const claims = isBegun ? drawn.map((claim) => ({ ...claim, isBegun })) : drawn;
      const around = locksAround(this.#owner);
      const isReentrant = claims.every((claim) => nameAwaited(claim, around) !== undefined);
      const bound = isReentrant ? claims.map((claim) => this.#bound(claim, undefined)) : claims;
      return this.#acquisitions.obtainAny(bound);
    } catch (error) {
      return Promise.reject(error);
    }
  }

  tryAcquireAny(
    requests: Alternatives,
    options: TryAcquireOptions | undefined,
  ): Promise<HeldLock | null> {
    try {
      return this.#acquisitions.tryToObtainAny(tryAnyRequestsOf(requests, options));
    } catch (error) {
      return Promise.reject(error);
    }
  }

  /**
   * For a callback.
   *
   * @throws `TypeError` for invalid locks in `holding`
   * @throws {ReentrantError} when one of them is the lock that the claim waits for
   */
  obtain(
    claim: ClaimRequest,
    { holding, orNull }: { readonly holding: unknown; readonly orNull: boolean },
  ): Promise<HeldLock | null> {
    const bound = this.#bound(claim, holding);
    return orNull ? this.#acquisitions.tryToObtain(bound) : this.#acquisitions.obtain(bound);
  }

  /**
   * The claim, with what its caller holds: what the call says in `holding`, or else what the
   * callbacks around the call hold. The latter is a guess. A queue, an event emitter or a server
   * may have run the caller in the async context of a callback that does not wait for it.
   */
  #bound(claim: ClaimRequest, holding: unknown): ClaimRequest {
    const given = holding === undefined ? undefined : this.#given(holding);
    const locks = given ?? locksAround(this.#owner);
    const name = nameAwaited(claim, locks);
    if (name !== undefined && given !== undefined) throw reentrantError(name);
    if (name !== undefined) this.#warnOfReentrant(name);
    const bound = this.#holding(claim, locks);
    return given === undefined && bound.holding !== undefined ? { ...bound, isGuess: true } : bound;
  }

  /** The locks that a call says its caller holds. */
  #given(holding: unknown): readonly HeldByCaller[] {
    if (!Array.isArray(holding)) {
      return refuse('acquire', 'holding must be an array of locks', holding);
    }
    return holding.map((lock: unknown) => {
      if (lock instanceof HeldLock && lock.claimOf(this.#keeper) !== undefined) return lock;
      const received = lock instanceof HeldLock ? 'a lock of another peer' : describeValue(lock);
      throw new TypeError(
        `Cannot acquire: holding must be locks of this peer, received ${received}`,
      );
    });
  }

  /** Adds the locks that the caller holds. A non-blocking claim needs none: it cannot deadlock. */
  #holding(claim: ClaimRequest, locks: readonly HeldByCaller[]): ClaimRequest {
    if (locks.length === 0 || claim.patience === 'try') return claim;
    const holding = locks.flatMap((lock) => {
      return lock.held ? (lock.claimOf(this.#keeper) ?? []) : [];
    });
    return { ...claim, holding };
  }
}

/** The name for which a claim would wait for the very holder of one of these: none if it steals. */
function nameAwaited(claim: ClaimRequest, locks: readonly HeldByCaller[]): string | undefined {
  if (claim.patience !== 'wait') return undefined;
  const held = locks.filter((lock) => lock.held);
  return nameHeldBy(held, claim.resources);
}
