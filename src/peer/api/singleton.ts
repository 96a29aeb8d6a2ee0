/**
 * The types of `peer.singleton`, `peer.runCoordinator` and `peer.runOnce`.
 */

import type { Lock } from './lock.ts';

/** Options of `peer.singleton` for a job of a scheduler. */
export interface SingletonOptions {
  /** `fire`: the work runs once for each time at which the instances call it. */
  readonly per: 'fire';
  /**
   * How long the mesh remembers a run, in milliseconds. A due time that has come is remembered for
   * at least a day. For a text, this value must be longer than any call can be late. For
   * `setInterval`, it must be longer than the interval, because the instances start their intervals
   * at different times. If fires without a time come more often than this, a deploy may cost one.
   *
   * @default the lease that is in force when `singleton` is called
   */
  readonly remember?: number | undefined;
  /**
   * With `false`, a fire is skipped while an earlier run works on any instance. The `warning`
   * `job-skipped` reports that. With `true`, runs of calls without an argument still overlap only
   * on one instance: a call on another instance waits for the run, and is skipped if that takes
   * more than about a lease.
   *
   * @default true
   */
  readonly overlap?: boolean | undefined;
}

/** Options of `peer.runCoordinator`. */
export interface RunCoordinatorOptions {
  /**
   * With `false`, a fire is skipped while an earlier run of its task works on any instance.
   * node-cron's own option `noOverlap` sees only one instance.
   *
   * @default true
   */
  readonly overlap?: boolean | undefined;
}

/** Options of `peer.runOnce`. */
export interface RunOnceOptions {
  /** As for `acquire`: the locks that the caller keeps while it waits. */
  readonly holding?: readonly Omit<Lock, 'downgrade'>[] | undefined;
  /**
   * For how long after the end of the work later callers get its result, in milliseconds. The time
   * in which a machine is suspended may not count. A caller with a smaller value takes only a
   * younger result, and its run replaces the result for all callers.
   *
   * @default 0, only the callers that wait for the work get its result
   */
  readonly keep?: number | undefined;
  /** Ends the wait of this caller. It has no effect once this caller's own work has started. */
  readonly signal?: AbortSignal | undefined;
}

/** Options of `peer.singleton` for work that always runs. */
export interface StandingSingletonOptions {
  /** `always`: the work runs on one instance at a time, while its peer is open. */
  readonly per: 'always';
  /** Only for `per: 'fire'`. */
  readonly remember?: undefined | undefined;
  /** Only for `per: 'fire'`. */
  readonly overlap?: undefined | undefined;
}

/** A date: an object with `getTime()`. */
export interface DateLike {
  /** In milliseconds since 1970. */
  getTime(): number;
}

/**
 * An argument of a scheduler that does not say when the job was due: the job object of croner, or
 * the `onComplete` function of cron.
 */
export type UntimedFire = { currentRun(): DateLike | null } | ((...args: never[]) => unknown);

/**
 * When the work was due: a date, milliseconds since 1970, a text, or an object with a `date`. It
 * must be the same on all instances. The arguments that croner and cron pass to a job are valid,
 * and count as no time. Do not pass `new Date()`. A number below 10^11 counts as a text.
 */
export type Fire = DateLike | number | string | { readonly date: DateLike } | UntimedFire;

/**
 * Runs the work, unless another instance runs it or has run it.
 *
 * @param fire when the work was due. Without a time, each call of an instance accounts for one
 * recent run of another instance. A call that finds no such run is a new fire
 * @returns what the work returns; `undefined` if this instance does not run the fire
 * @throws what the work throws; {@link LockLostError} at once if the lock is lost while the work
 * runs; {@link NoQuorumError} if too few voters answer; {@link OverloadedError} if the voters have
 * no room for the job's record, or had none for the due times around this one;
 * {@link PeerClosedError}; `TypeError` for an invalid fire
 */
export type SingletonFire<T> = (fire?: Fire) => Promise<Awaited<T> | undefined>;

/**
 * Decides which instance runs a job, for the option `runCoordinator` or for `setRunCoordinator` of
 * node-cron 4.4 and later.
 */
export interface RunCoordinator {
  /**
   * Whether this instance runs the fire `key`. True on one instance. A key that ends with the due
   * time, as node-cron's keys do, is remembered for a day. Any other is remembered for `ttlMs`.
   *
   * @throws as a {@link SingletonFire} does before its work. node-cron then skips the fire
   * @example
   * ```ts
   * const coordinator = peer.runCoordinator();
   * const key = 'nightly:2026-03-01T03:00:00.000Z'; // node-cron makes these calls for you
   * if (await coordinator.shouldRun(key, 30_000)) coordinator.onComplete(key);
   * console.log(await coordinator.shouldRun(key, 30_000)); // => false
   * ```
   */
  shouldRun(key: string, ttlMs: number): Promise<boolean>;
  /**
   * Reports the end of a run. A closing peer waits for this, as for the end of a callback. Unless
   * `overlap` is false, two kinds of run count as ended without it: a run whose key has no due
   * time, after `ttlMs`; and the oldest run of a task, if more than 10 have outlasted `ttlMs`.
   *
   * @example
   * ```ts
   * const coordinator = peer.runCoordinator({ overlap: false });
   * const key = 'nightly:2026-03-01T03:00:00.000Z';
   * if (await coordinator.shouldRun(key, 30_000)) {
   *   await work().finally(() => coordinator.onComplete(key));
   * }
   * ```
   */
  onComplete(key: string): void;
}

/** Work that `peer.singleton` keeps running on one instance. */
export interface RunningSingleton extends AsyncDisposable {
  /** The name of the work, and of its lock. */
  readonly name: string;
  /**
   * Ends the work on this instance for good, so that another instance runs it. The `signal` of the
   * work aborts with an `AbortError`.
   *
   * @returns once the work has settled, and the lock is released; at once within the work itself.
   * Work that still runs after a second causes the warning `ignored-signal`
   * @example
   * ```ts
   * import { once } from 'node:events';
   *
   * const standby = peer.singleton('queue', (signal) => once(signal, 'abort'), { per: 'always' });
   * await standby.stop(); // only the other instances run it from now on
   * ```
   */
  stop(): Promise<void>;
}
