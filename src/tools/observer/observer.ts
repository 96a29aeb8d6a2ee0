/**
 * The calls, options and errors of an observer.
 */

import type { ListAddresses, TlsOptions } from '../../peer/api/options.ts';
import type {
  ClockReport,
  FaultCode,
  FaultFacts,
  JobsReport,
  LocksReport,
  MeshReport,
  PeerReport,
  StealReport,
} from './report.ts';

/** Options of `createObserver` for fixed voters. */
export interface ObserverOptions {
  /** The url of a voter. With several urls, the observer tries one after the other. */
  readonly url: string | readonly string[];
  /** The secret of the mesh, as its peers have it. */
  readonly secret?: string | readonly string[] | undefined;
  /** Certificates for `wss:` urls, as the peers have them. */
  readonly tls?: TlsOptions | undefined;
  /**
   * The longest wait for each connection and each answer, in milliseconds. A steal may take one
   * lease and twice `prepareTimeout` longer.
   *
   * @default 5000
   */
  readonly timeout?: number | undefined;
}

/** Options of `createObserver` for peers with `discover`. */
export interface DiscoverObserverOptions extends Omit<ObserverOptions, 'url'> {
  /**
   * A DNS name, pods, a folder or a function, as the peers have it. The observer asks a
   * listed peer that has a quorum. If that peer ends, or answers without a quorum, the next call
   * finds another.
   */
  readonly discover: string | ListAddresses;
}

/** Options of `report`. */
export interface ReportOptions {
  /** Whether each peer tests the url of each voter with a new connection. @default false */
  readonly probe?: boolean | undefined;
}

/** Options of `locks`. */
export interface LocksOptions {
  /** Only this name. */
  readonly name?: string | undefined;
  /** Only names that contain this text, in upper or lower case. */
  readonly search?: string | undefined;
  /** The most names to list, from 1 to 10,000. A longer list costs the peers more. @default 100 */
  readonly limit?: number | undefined;
  /**
   * Whether a semaphore in use is one entry under its own name, and not one entry for each permit.
   * An older peer ignores this option, and the semaphores of older peers alone are not found.
   *
   * @default false
   */
  readonly semaphores?: boolean | undefined;
}

/** Options of `jobs`. They choose among the names of jobs. */
export type JobsOptions = Omit<LocksOptions, 'semaphores'>;

/**
 * Reads a mesh through one of its peers. A ready member passes the question to a voter. Invalid
 * arguments reject with a `TypeError`.
 */
export interface MeshView {
  /**
   * Asks all peers for their state, their links and their latest events.
   *
   * @example
   * ```ts
   * const { peers } = await observer.report();
   * for (const { id, role, report, missing } of peers) {
   *   console.log(id, role, report?.status.state ?? missing);
   * }
   * ```
   */
  report(options?: ReportOptions): Promise<MeshReport>;
  /**
   * Lists holders and waiters. A grant of the last moment may be missing.
   *
   * @example
   * ```ts
   * await using lock = await peer.acquire('invoice:42');
   * const { locks } = await observer.locks({ name: lock.name });
   * for (const { holders, waiterCount } of locks) console.log(holders[0]?.peer, waiterCount);
   * ```
   * @example
   * ```ts
   * // The locks for which a call has waited for over a minute:
   * const { at, locks } = await observer.locks({ limit: 10_000 });
   * const stuck = locks
   *   .filter(({ holders }) => holders[0]?.kind !== 'leader') // candidates always wait
   *   .filter(({ waiters }) => waiters.some((it) => !it.candidate && at - it.since > 60_000));
   * console.log(stuck.map(({ name }) => name)); // => []
   * ```
   */
  locks(options?: LocksOptions): Promise<LocksReport>;
  /**
   * Lists the last run of each job, and the schedules that have not run yet.
   *
   * @example
   * ```ts
   * const report = peer.singleton('report', () => work(), { per: 'fire' });
   * await report('2026-03');
   * const { jobs } = await observer.jobs();
   * console.log(jobs.map(({ name, fire }) => [name, fire])); // => [['report', '2026-03']]
   * ```
   */
  jobs(options?: JobsOptions): Promise<JobsReport>;
}

/** What `observePeer(peer)` returns: the view from a peer of this process. */
export interface PeerView extends MeshView {
  /**
   * The report of this peer alone. No message is sent.
   *
   * @example
   * ```ts
   * import { observePeer } from 'lockmesh/observer';
   *
   * const { counts, stalls } = observePeer(peer).own();
   * console.log(`${counts.grants} grants, ${stalls.length} long pauses of the event loop`);
   * ```
   */
  own(): PeerReport;
  /**
   * Measures the round trip and the clock offset of each linked voter. Silent voters are left out.
   *
   * @example
   * ```ts
   * import { observePeer } from 'lockmesh/observer';
   *
   * for (const voter of await observePeer(peer).clocks()) {
   *   console.log(`${voter.peer} answers in ${voter.roundTripMs} ms`);
   * }
   * ```
   */
  clocks(): Promise<readonly ClockReport[]>;
}

/**
 * What `await createObserver(options)` returns: a connection to one peer. If that breaks,
 * the next call connects again. Calls reject with an {@link ObserverError}.
 */
export interface Observer extends MeshView, AsyncDisposable {
  /** The url of the latest connection. */
  readonly url: string;
  /**
   * Makes the asked peer take the lock from its holders and release it, so that the queue moves on.
   * The mesh needs `allowSteal`.
   *
   * @example
   * ```ts
   * await using _hung = await peer.tryAcquire('import'); // a holder that hangs
   * const { outcome, from } = await observer.steal('import');
   * if (outcome === 'taken') console.log(`took the lock from ${from.join(', ')}`);
   * ```
   */
  steal(name: string): Promise<StealReport>;
  /**
   * Ends the connection. Open calls reject.
   *
   * @example
   * ```ts
   * await observer.close();
   * console.log(await observer.report().catch((error) => error.code)); // => 'closed'
   * ```
   */
  close(): Promise<void>;
}

/**
 * Why an observer has no answer.
 *
 * - `unreachable`: no connection was made (`fault` says why), or the connection broke.
 * - `secret`: the peer has another secret, or only one side has a secret.
 * - `other-service`: the other side is not a lockmesh peer.
 * - `too-old`: the peer has a version of lockmesh without observers, or without a list of jobs.
 * - `version`: the two sides have no protocol version in common, or the answer is unreadable.
 * - `busy`: the peer has too many observers or questions, or the answer is too large.
 * - `timeout`: the peer is connected, but did not answer in time.
 * - `closed`: the observer, or the peer in this process, was closed.
 */
export type ObserverErrorCode =
  | ('unreachable' | 'secret' | 'other-service' | 'too-old' | 'version')
  | ('busy' | 'timeout' | 'closed');

/** The fields of an {@link ObserverError}. */
export interface ObserverErrorDetails {
  readonly code: ObserverErrorCode;
  readonly url: string;
  /** The id that the other side gave; `null` if it gave none. */
  readonly peer: string | null;
  /** Why no connection was made; otherwise `null`. */
  readonly fault: FaultCode | null;
  /** What else is known about `fault`. */
  readonly facts?: FaultFacts | undefined;
  /** The next step. The message ends with it. */
  readonly advice?: string | undefined;
}

/** An observer has no answer. The message is one line that says why, and what to do. */
export class ObserverError extends Error implements ObserverErrorDetails {
  override readonly name = 'ObserverError';
  readonly code: ObserverErrorCode;
  readonly url: string;
  readonly peer: string | null;
  readonly fault: FaultCode | null;
  readonly facts: FaultFacts | undefined;
  /** The message without `advice`. */
  readonly what: string;
  readonly advice: string | undefined;

  constructor(what: string, details: ObserverErrorDetails) {
    super(details.advice === undefined ? what : `${what}. ${details.advice}`);
    this.what = what;
    this.advice = details.advice;
    this.facts = details.facts;
    this.code = details.code;
    this.url = details.url;
    this.peer = details.peer;
    this.fault = details.fault;
  }
}
