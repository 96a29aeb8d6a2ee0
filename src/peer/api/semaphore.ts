/**
 * The types of `peer.semaphore`.
 */

import type { AcquireOptions, Lock, TryAcquireOptions } from './lock.ts';

/** A granted permit of a semaphore: a lock with a slot. */
export interface Permit extends Omit<Lock, 'downgrade'> {
  /**
   * The number of the permit, from 0. No other holder has the same one. Tokens increase for each
   * slot, so fence by the name and the slot.
   */
  readonly slot: number;
}

/** Options of a call that waits for a permit. */
export type PermitOptions = Omit<AcquireOptions, 'mode' | 'steal'>;

/** Options of a call that does not wait for a permit. */
export type TryPermitOptions = Omit<TryAcquireOptions, 'mode'>;

/**
 * A lock with several permits; see `peer.semaphore`.
 *
 * A free permit costs about as much as a free lock. If most permits are taken, a call needs up to a
 * dozen round trips to find a free one.
 *
 * While its calls wait, a peer queues for up to all permits. Each place counts against
 * `limits.claimsMax`. If that peer crashes, all permits may be unavailable for one lease.
 *
 * Holders that wait for a second permit may deadlock. The peer can warn of such a call only within
 * `request`, or with `holding`.
 */
export interface Semaphore {
  /** The name of the semaphore. */
  readonly name: string;
  /** The number of permits. */
  readonly permits: number;

  /**
   * Waits for a permit. The calls of one peer are granted in order, unless they differ in `maxHold`
   * or `linger`. Peers take turns.
   *
   * @returns the permit, held. Its `token` is greater than that of earlier holders of the same
   * `slot`
   * @throws what `peer.acquire` throws. With several permits, it finds a deadlock only if the
   * caller holds all of them, so set a `timeout`
   * @example
   * ```ts
   * await using permit = await peer.semaphore('gpus', 2).acquire({ timeout: 5_000 });
   * console.log(`computes on GPU ${permit.slot}`); // 0 or 1
   * ```
   */
  acquire(options?: PermitOptions): Promise<Permit>;

  /**
   * Waits for a permit, calls `callback` with it, and releases it once the promise that the
   * callback returns has settled. If the permit is lost before that, `permit.signal` aborts, and
   * the call rejects at once.
   *
   * @returns what the callback returns
   * @throws what the callback throws; {@link LockLostError}; what {@link Semaphore.acquire} throws
   * @example
   * ```ts
   * await peer.semaphore('uploads', 5).request(({ signal }) => work({ signal }));
   * ```
   */
  request<T>(callback: (permit: Permit) => T): Promise<Awaited<T>>;
  /** The same, with options such as `timeout`. */
  request<T>(options: PermitOptions, callback: (permit: Permit) => T): Promise<Awaited<T>>;

  /**
   * Takes a permit if one is free. Before it returns `null`, the peer asks for each permit that it
   * does not hold. Simultaneous calls share that search.
   *
   * @returns the permit, held; `null` when all are held by others
   * @throws what `peer.tryAcquire` throws
   * @example
   * ```ts
   * const permit = await peer.semaphore('uploads', 2).tryAcquire();
   * if (permit === null) console.log('too many uploads, try later');
   * else await work({ signal: permit.signal }).finally(permit.release);
   * ```
   */
  tryAcquire(options?: TryPermitOptions): Promise<Permit | null>;
}
