/**
 * The events of a peer. There is no `error` event: faults in a mesh are expected, and the peer
 * reports them as a `warning`.
 */

import type { LockLostError, LockmeshError } from './errors.ts';
import type { Lock } from './lock.ts';

/**
 * Whether a voter votes, as seen from this peer.
 *
 * - `voting`: it is linked, and votes.
 * - `recovering`: it is linked. After a restart, it casts no vote until that is safe. This peer
 *   itself is also `recovering` while its state file cannot be written.
 * - `unreachable`: it is not linked.
 */
export type VoterState = 'voting' | 'recovering' | 'unreachable';

/**
 * What a {@link PeerWarning} is about.
 *
 * - `certificate`: other peers refuse the certificate of this peer, because it is for servers only.
 * - `clock-ahead`: the tokens of another peer are further ahead of the wall clock here than
 *   `maxClockAhead` allows. This peer closed the link.
 * - `ignored-signal`: the work of a leader, or of a singleton with `per: 'always'`, still runs a
 *   second after its signal aborted. The peer waits for it.
 * - `isolated`: other instances may not find this peer, and would then form their own mesh. Its
 *   folder is in a private /tmp, or it is listed only on loopback.
 * - `job-late`: the work of a fire started more than a lease after its call.
 * - `job-skipped`: no instance runs a fire, because an earlier run still works. Or this
 *   instance skipped a fire that an instance with an older lockmesh may have run.
 * - `job-time`: a job got a time far in the future, or the instances pass different times.
 * - `malformed`: another process sent bytes that are not of this protocol. This peer closed the
 *   connection.
 * - `mesh-options`: the mesh options of this peer have not been in force for 10 min, or have kept
 *   it from working for 30 s. The message says what to do. It comes again each hour. Or this voter
 *   does not vote, because a voter that cannot link has other options. Or one of several voters has
 *   the default id.
 * - `no-list`: the source in `discover` fails. No mesh can form, and new instances may not join.
 * - `no-quorum`: too few voters vote, for some or all names. The message says which voters are
 *   missing, and why. It comes after about 3 s, again after a minute, and then more rarely.
 * - `no-voters`: this peer has neither `discover` nor `voters`, so it shares no locks. That looks
 *   like a mistake: it runs in a worker of a cluster or beside another such peer, its `discover`
 *   is `undefined`, or it has a `secret` and no port.
 * - `not-listed`: this peer cannot form a mesh. `discover` does not list it at an address of its
 *   own, or other instances see another list.
 * - `one-zone`: most voters run in one `zone`. If that zone fails, no lock is granted.
 * - `port-in-use`: a peer with `discover` cannot listen. It takes locks, but cannot vote.
 * - `records`: a voter restarted without a full copy of the records, so the mesh may have
 *   forgotten a run of a job, or a result of `runOnce`.
 * - `reentrant`: a call may wait for its own caller. The caller holds that name, or holds a lock
 *   that other calls wait for while it waits for a permit. The message names both places.
 * - `refused`: this peer refused another peer, or was refused. The message says why, for example
 *   another secret, or other mesh options on a peer with an older version.
 * - `refusing-addresses`: no mesh can form, because half or more of the listed addresses refuse.
 * - `restarted`: this peer restarted within its process, and lost its locks. Other peers know of a
 *   newer start of its id, or its own tokens were too far ahead of the wall clock. With `discover`:
 *   it has left its mesh after a long pause, or because it cannot restore its socket file.
 * - `run-once`: a result of `runOnce` did not reach the other instances, so the work may run again.
 * - `silent-address`: no mesh can form, because a listed address may still grant locks.
 * - `singleton`: the work of a singleton with `per: 'always'` threw an error. It will run again.
 * - `state-file`: this voter cannot write its state file. It casts no new votes until it can.
 * - `trace`: a record of the `trace` could not be written. The peer continues without it.
 * - `two-meshes`: two meshes ran at once, so a lock may have had two holders.
 * - `two-voters`: with two voters, no lock is granted while one of them is down.
 * - `unreleased`: a lock object was garbage-collected before its release. The lock stays held until
 *   the peer closes, or for its `maxHold`. If the lock was requested after the first such warning,
 *   the message says where.
 * - `weak-secret`: a `secret` looks guessable, and other machines can reach this peer.
 */
export type WarningType =
  | 'certificate'
  | 'clock-ahead'
  | 'ignored-signal'
  | 'isolated'
  | 'job-late'
  | 'job-skipped'
  | 'job-time'
  | 'malformed'
  | 'mesh-options'
  | 'no-list'
  | 'no-quorum'
  | 'no-voters'
  | 'not-listed'
  | 'one-zone'
  | 'port-in-use'
  | 'records'
  | 'reentrant'
  | 'refused'
  | 'refusing-addresses'
  | 'restarted'
  | 'run-once'
  | 'silent-address'
  | 'singleton'
  | 'state-file'
  | 'trace'
  | 'two-meshes'
  | 'two-voters'
  | 'unreleased'
  | 'unsettled'
  | 'weak-secret';

/** What an operator should know. The peer continues to run. */
export interface PeerWarning {
  /** What the warning is about. */
  readonly type: WarningType;
  /** What happened, and what to do. For people: a program should use `type`. */
  readonly message: string;
  /** The id of the other peer, if there is one and it is known. */
  readonly peer?: string;
  /** The error behind the warning, if there is one. */
  readonly cause?: unknown;
}

/** A change of the voters or of other mesh options that is under way. */
export interface ChangeStatus {
  /** The ids of the voters after the change, sorted. */
  readonly voters: readonly string[];
  /** The ids of the peers that the change waits for. A voter knows this best. */
  readonly waitingFor: readonly string[];
  /** Whether too few of the new voters are linked. A lock needs the old and the new voters now. */
  readonly blocking: boolean;
}

/** The argument of the event `configuration`. */
export interface ConfigurationEvent {
  /** The number of the configuration in force, as in `status()`. */
  readonly epoch: number;
  /** The ids of the voters in force, sorted. */
  readonly voters: readonly string[];
  /** `null` if no change is under way. */
  readonly change: ChangeStatus | null;
}

/** The events of a {@link Peer}, with the arguments of their listeners. */
export interface PeerEvents {
  /** The peer has closed. `error` says why, unless the program called `close()`. */
  close: [error: LockmeshError | undefined];
  /** A change of the configuration has begun, waits long, was decided, or was abandoned. */
  configuration: [configuration: ConfigurationEvent];
  /** Never emitted. `once` and `on` of `node:events` listen for it. A fault emits `close`. */
  error: [error: LockmeshError];
  /** A lock of this peer was lost. Its `signal` has already aborted. */
  lost: [lock: Lock, error: LockLostError];
  /**
   * A quorum of voters votes, for every name. If this peer is a voter, it votes, too, and has
   * copied the records of jobs.
   */
  ready: [];
  /** The peer is no longer ready. `status()` says why. */
  unready: [];
  /** A voter has changed its state, as seen from this peer. */
  voter: [voter: string, state: VoterState];
  /** What an operator should know. The log has the same message. */
  warning: [warning: PeerWarning];
}

/** A listener for an event. */
export type PeerListener<Name extends keyof PeerEvents> = (...args: PeerEvents[Name]) => void;

/** The message of `tracingChannel('lockmesh:acquire')`; the same object at each step of a call. */
export interface AcquireTrace {
  /** The id of the peer that makes the claim. */
  readonly peer: string;
  /** The requested names. */
  readonly names: readonly string[];
  /** The mode. For several names: `exclusive` if any of them is. */
  readonly mode: 'exclusive' | 'shared';
}
