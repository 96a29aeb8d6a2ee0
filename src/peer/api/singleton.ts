/**
 * The types of `peer.singleton` and `peer.runCoordinator`.
 */

/** Options of `peer.singleton` for a job of a scheduler. */
export interface SingletonOptions {
  /** `fire`: the work runs once for each time at which the instances call it. */
  readonly per: 'fire';
  /**
   * How long a fire is remembered after an instance has won it, in milliseconds. This must be
   * longer than the difference between the clocks of the instances. The fire is always remembered
   * while the work runs. For `setInterval`, this must also be longer than the interval, because the
   * instances start their intervals at different times. If the instance that runs the work stops,
   * another one takes over after this time.
   *
   * @default the lease of the peer
   */
  readonly remember?: number | undefined;
}

/** Options of `peer.singleton` for work that always runs. */
export interface StandingSingletonOptions {
  /** `always`: the work runs on one instance at a time, while its peer is open. */
  readonly per: 'always';
  /** Only for `per: 'fire'`. */
  readonly remember?: undefined | undefined;
}

/** A date: an object with `getTime()`. */
export interface DateLike {
  /** In milliseconds since 1970. */
  getTime(): number;
}

/** An argument of a scheduler that does not say when the job was due. */
export type UntimedFire =
  /** The job object of croner. */
  | { currentRun(): DateLike | null }
  /** The `onComplete` function of cron. */
  | ((...args: never[]) => unknown);

/**
 * When the work was due: a date, milliseconds since 1970, a text, or an object with a `date`. It
 * must be the same on all instances. The arguments that croner and cron pass to a job are valid,
 * and count as no time.
 */
export type Fire = DateLike | number | string | { readonly date: DateLike } | UntimedFire;

/**
 * Runs the work, unless another instance runs it or has run it.
 *
 * @param fire when the work was due. Without a time, each call on the instance that ran the last
 * fire is a new fire, also while the last one still runs. Both then have the same lock. The other
 * instances do nothing while the last fire is remembered
 * @returns what the work returns; `undefined` if another instance has won the fire
 * @throws what the work throws; {@link LockLostError} at once if the lock is lost while the work
 * runs; what `peer.tryAcquire` throws
 */
export type SingletonFire<T> = (fire?: Fire) => Promise<Awaited<T> | undefined>;

/**
 * Decides which instance runs a job, for the option `runCoordinator` or for `setRunCoordinator` of
 * node-cron 4.4 and later.
 */
export interface RunCoordinator {
  /**
   * Whether this instance runs the job `key`. True on one of the instances that ask within `ttlMs`.
   *
   * @throws what `peer.tryAcquire` throws. node-cron then skips the fire
   */
  shouldRun(key: string, ttlMs: number): Promise<boolean>;
  /**
   * The job has ended. The fire is remembered until `ttlMs` has passed. A closing peer waits up to
   * a second for this call, as for the end of a callback.
   */
  onComplete(key: string): void;
}

/** Work that `peer.singleton` keeps running on one instance. */
export interface RunningSingleton extends AsyncDisposable {
  readonly name: string;
  /**
   * Runs it no more on this instance, and lets another one run it: its `signal` aborts with an
   * `AbortError`.
   *
   * @returns once it has settled, and the lock is released; at once within the work itself
   */
  stop(): Promise<void>;
}
