/**
 * The public types of an election: one of the campaigning peers leads, and all observers see which.
 * mesh-election.ts implements them.
 */

import type { EventEmitter } from 'node:events';
import type { Lock } from './lock.ts';

/** The leader of an election. */
export interface Leader {
  /** Its id. */
  readonly peer: string;
  /** The `value` of its {@link ElectOptions}. */
  readonly value: string;
  /** The fencing token of its lock. A later leader has a greater one. */
  readonly token: number;
}

/** Options of `peer.elect`. */
export interface ElectOptions {
  /**
   * What all peers in the election see of this peer while it leads, e.g. its address: at most 1,024
   * bytes of UTF-8, without lone surrogates.
   *
   * @default '', only the id of the peer
   */
  readonly value?: string | undefined;
}

/** Options of {@link Election.run}. */
export interface CampaignOptions {
  /** Ends the campaign, or the work. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * The work of a leader.
 *
 * @param signal aborts before another peer may lead, unless the process is paused. Its reason is a
 * {@link LockLostError}, a {@link PeerClosedError}, the reason of the signal of `run`, or an
 * `AbortError` after `resign()`, `close()` or `stop()`
 * @param lock is held while the work runs; its `token` fences what the leader writes. It is
 * released after the work. If the work calls `release()` earlier, this peer resigns: `signal`
 * aborts, and the result of the work is dropped. `downgrade()` rejects with an `InvalidStateError`
 */
export type LeaderWork<T> = (signal: AbortSignal, lock: Lock) => T;

/** A listener for a new leader. It gets `null` if no leader is known. */
export type LeaderListener = (leader: Leader | null) => void;

/**
 * An election: this peer sees who leads, and may campaign; see `peer.elect`. It is an
 * `EventEmitter`, so `once` and `on` of node:events accept it. Give them a `signal`, because a
 * closed election emits nothing.
 *
 * @example
 * ```ts
 * import { once } from 'node:events';
 *
 * const election = peer.elect('scheduler');
 * void election.run((signal) => once(signal, 'abort')); // on the instances that may lead
 *
 * const signal = AbortSignal.timeout(10_000); // waits for a leader
 * while (election.current === null) await once(election, 'change', { signal });
 * ```
 */
export interface Election extends AsyncDisposable, EventEmitter {
  /** The name of the election, and of the lock that its leader holds. */
  readonly name: string;
  /**
   * The leader, as far as this peer knows; `null` if none is known. It changes one message after
   * the grant if the leader votes, otherwise after two. Tokens never decrease. The leader may have
   * lost the lead a moment ago, so fence everything that must be safe.
   */
  readonly current: Leader | null;
  /**
   * Whether the `run` of this object does the work now, and holds the lock. Each read checks the
   * clock. `change` can come before the work starts, so compare `leader.peer` with `peer.id` there.
   */
  readonly isLeader: boolean;

  /**
   * Campaigns until this peer leads, and then runs `work`. If the peer loses the lead, the signal
   * aborts. `run` then waits until `work` has settled, ignores its result, and campaigns again.
   * Work that blocks the event loop until it returns gets no abort, so its result counts. `run`
   * continues while the mesh has no quorum, or is overloaded.
   *
   * Work that still runs a second after its signal aborted causes the warning `ignored-signal`.
   * Until it settles, this peer does not campaign, and `resign()` and `close()` do not resolve.
   * `peer.close()` does. If this peer still holds the lock, no other peer can lead either.
   *
   * If you call `peer.elect` again with this name, the second `run` also waits until `work` has
   * settled. It starts earlier only if `work` releases its held lock, or itself calls the second
   * `run` after a loss.
   *
   * A program may start it without awaiting it: no promise rejects unhandled because the program
   * closes the election or its peer.
   *
   * @returns what `work` returns, after this peer has released the lead. `undefined` after
   * `peer.close()`, once `work` has settled. The type does not say so: if `work` returns a value,
   * declare the result as `Value | undefined`
   * @throws what `work` throws while this peer leads; the reason of `options.signal`, an
   * `AbortError` after `close()`, or the error of a peer that closed because of a fault, each once
   * `work` has settled; {@link ReentrantError} within a callback that holds a lock of this name; an
   * `InvalidStateError` if this election is closed, or already has a `run`; a `TypeError` for
   * invalid arguments
   * @example
   * ```ts
   * const election = peer.elect('compaction');
   * await election.run(async (signal, lock) => {
   *   console.log(election.isLeader); // => true
   *   await work({ signal, fence: lock.token });
   * }); // the work has returned, so another peer may lead
   * ```
   */
  run<T>(work: LeaderWork<T>, options?: CampaignOptions): Promise<Awaited<T>>;

  /**
   * Gives up the lead, if this peer has it, and campaigns again behind the waiting peers. If no
   * other peer waits, this peer leads again at once.
   *
   * @returns a promise that resolves once the work has settled and the lock is released; at once if
   * the work itself calls it
   * @example
   * ```ts
   * import { once } from 'node:events';
   *
   * const election = peer.elect('scheduler');
   * void election.run((signal) => once(signal, 'abort'));
   * // Later, for example if this instance is overloaded:
   * await election.resign(); // does nothing if another instance leads
   * ```
   */
  resign(): Promise<void>;

  /**
   * Ends a `run`, which rejects with an `AbortError`. `current` is `null` from then on.
   *
   * @returns a promise that resolves once the work has settled; at once if the work itself calls it
   * @example
   * ```ts
   * const election = peer.elect('scheduler');
   * await election.close();
   * console.log(election.current); // => null
   * ```
   */
  close(): Promise<void>;

  /**
   * Calls `listener` each time `current` changes, but not because the election or its peer closes.
   * A listener that is added right after `elect()` also receives a leader that exists already. If
   * you add it later, read `current` first. If a listener throws, the error is logged.
   *
   * @example
   * ```ts
   * const election = peer.elect('scheduler');
   * election.on('change', (leader) => console.log(`the leader is ${leader?.peer ?? 'unknown'}`));
   * ```
   */
  on(event: 'change', listener: LeaderListener): this;
  /** An election never emits `error`, but node:events adds this listener. @hidden */
  on(event: 'error', listener: (error: Error) => void): this;
  /**
   * As `on`, but calls `listener` only once.
   *
   * @example
   * ```ts
   * peer.elect('scheduler').once('change', (leader) => console.log('the first leader:', leader));
   * ```
   */
  once(event: 'change', listener: LeaderListener): this;
  /** @hidden */
  once(event: 'error', listener: (error: Error) => void): this;
  /**
   * Removes a listener.
   *
   * @example
   * ```ts
   * const election = peer.elect('scheduler');
   * election.on('change', console.log);
   * election.off('change', console.log);
   * ```
   */
  off(event: 'change', listener: LeaderListener): this;
  /** @hidden */
  off(event: 'error', listener: (error: Error) => void): this;
  /** The same as `on`. @hidden */
  addListener(event: 'change', listener: LeaderListener): this;
  /** @hidden */
  addListener(event: 'error', listener: (error: Error) => void): this;
  /** The same as `off`. @hidden */
  removeListener(event: 'change', listener: LeaderListener): this;
  /** @hidden */
  removeListener(event: 'error', listener: (error: Error) => void): this;
  /** 0 by default: an election allows any number of listeners. @hidden */
  getMaxListeners(): number;
}
