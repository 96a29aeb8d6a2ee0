/**
 * The types of `peer.singleton`, `peer.runCoordinator` and `peer.runOnce`.
 */

import type { Lock } from './lock.ts';

/** Options of `peer.singleton` for a job of a scheduler. */
export interface SingletonOptions {
  /** `fire`: the work runs once for each time at which the instances call it. */
  readonly per: 'fire';
  /**
   * The longest time of one run, in milliseconds. It counts from the grant of the run's lock, a
   * round trip before the work starts. Then the lock's `signal` aborts, the call rejects with
   * {@link LockLostError}, and later fires may run, even if the work goes on. The fire does not run
   * again.
   *
   * @default Infinity
   */
  readonly maxHold?: number | undefined;
  /**
   * How long the mesh remembers a run, in milliseconds. A due time that has come is remembered for
   * at least a day. For a text, this value must be longer than any call can be late. For
   * `setInterval`, it must be longer than the interval, because the instances start their intervals
   * at different times. When the running instance stops, one gap can be longer by this value, plus
   * the difference between the clocks.
   *
   * @default the lease that is in force when `singleton` is called
   */
  readonly remember?: number | undefined;
  /**
   * With `false`, a fire is skipped while an earlier run works on any instance. The `warning`
   * `job-skipped` reports that. The fire does not run later. A crashed run blocks the job for up to
   * about one lease.
   *
   * With `true`, runs of calls without an argument still overlap only on one instance: a call on
   * another instance waits for the run, and is skipped if that takes more than about a lease.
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
   * For how long after the end of the work later callers get its result, in milliseconds. Later
   * calls need `keep` too, and the smaller value applies. For an access token, choose less than its
   * life.
   *
   * - A result is younger than `keep` at the time of the call, also after a pause. On a local
   *   network, allow 0.1 s more. For the drift of clocks, add 2 % of `keep` and of the call's wait.
   *   The time in which a machine is suspended may not count.
   * - A new run replaces the result and its `keep`. So a call with a short `keep` renews a revoked
   *   token. That takes up to a second on all instances, if the voters answer in time.
   * - A result that this peer has needs no quorum. A call may wait while the peer asks the voters
   *   for a newer result. Without an answer in 250 ms, the older result may be served, as when the
   *   voters are busy or unreachable. See rule 15.9 of docs/internals/protocol.md.
   * - All kept results share half of `limits.recordsMax` and `limits.recordBytesMax`.
   *
   * @default 0, only the callers that wait for the work get its result
   */
  readonly keep?: number | undefined;
  /**
   * The longest time of this caller's work, in milliseconds. It includes the read and the write of
   * the result. Then the lock's `signal` aborts, and the call rejects with {@link LockLostError}.
   * The next waiter runs its own work, even if this work goes on.
   *
   * @default Infinity, work that hangs stops the callers on all instances
   */
  readonly maxHold?: number | undefined;
  /**
   * Ends the wait of this caller. It has no effect once this caller's own work has started. The
   * waiters of failing work try one after the other, so `maxHold` alone does not bound a wait.
   */
  readonly signal?: AbortSignal | undefined;
}

/** Options of `peer.singleton` for work that always runs. */
export interface StandingSingletonOptions {
  /** `always`: the work runs on one instance at a time, while its peer is open. */
  readonly per: 'always';
  /** Only for `per: 'fire'`. */
  readonly maxHold?: undefined | undefined;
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
 * and count as no time. A number below 10^11 counts as a text.
 *
 * **A due time** may be passed when it is due, or later. Do not pass `new Date()`, because each
 * instance reads another time. lockmesh may take several times near the present for one fire, so
 * pass the time of an event as a text.
 *
 * **Without a time,** an instance skips one call for each run of another instance within
 * `remember`. The clocks must differ by less than `remember`, or than the gap between two fires. If
 * that gap is at most `remember` plus the difference between the clocks, a deploy may skip one
 * fire. So a gap of exactly `remember` is too short, as for a job that is due every 10 s with the
 * default. That is because a new instance cannot know which fire the last run was for. See rule
 * 15.4 of docs/internals/protocol.md.
 *
 * **A backfill** may pass due times in any order, also beside the live schedule. A job keeps up to
 * 768 kB of times, in up to 16 further records. Rising times with equal gaps take almost no room.
 * Of other times, 80,000 fit if their gaps are near an hour, and more with shorter gaps. Their room
 * is free again after 1.3 days, or 1.3 × `remember` if that is longer.
 *
 * If the job or the voters are full, the mesh keeps only the range of further past times. A call
 * for an unknown time in that range rejects with `ERR_OVERLOADED`, because its fire may have run. A
 * future time that does not fit is refused too. The live schedule goes on.
 */
export type Fire = DateLike | number | string | { readonly date: DateLike } | UntimedFire;

/**
 * Runs the work, unless another instance runs it or has run it.
 *
 * @param fire when the work was due. Leave it out if your scheduler passes no time
 * @returns what the work returns; `undefined` if this instance does not run the fire
 * @throws what the work throws; {@link LockLostError} at once if the lock is lost while the work
 * runs; {@link NoQuorumError} if the quorum is missing for over a lease; {@link OverloadedError} if
 * the voters have no room for the job's record, or had none for the due times around this one;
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
   * time, as node-cron's keys do, is remembered for a day. Any other is remembered for `ttlMs`,
   * which is node-cron's `distributedLease`.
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
