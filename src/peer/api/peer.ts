/**
 * The public face of a peer. mesh-peer.ts implements it.
 */

import type { EventEmitter } from 'node:events';
import type { Election, ElectOptions, LeaderWork } from './election.ts';
import type { PeerEvents, PeerListener } from './events.ts';
import type {
  AcquireAnyOptions,
  AcquireOptions,
  Alternatives,
  Lock,
  LockRequest,
  TryAcquireOptions,
} from './lock.ts';
import type { TlsOptions } from './options.ts';
import type { PageHandler, PageOptions } from './page.ts';
import type { RunnableSchedule, ScheduledRun, ScheduleOptions } from './schedule.ts';
import type { Semaphore } from './semaphore.ts';
import type {
  RunCoordinator,
  RunCoordinatorOptions,
  RunningSingleton,
  RunOnceOptions,
  SingletonFire,
  SingletonOptions,
  StandingSingletonOptions,
} from './singleton.ts';
import type { PeerHealth, PeerStatus } from './status.ts';
import type { Locks, LocksSnapshot, QueryOptions } from './web-locks.ts';

/** Options of `close()`. */
export interface CloseOptions {
  /**
   * How long the application may finish its work with locks, in milliseconds. Until then, held
   * locks stay held, and waiting claims may still be granted. Work that holds a lock may also make
   * new calls for locks, permits, fires and results. Such a call comes from the callback of a
   * held lock, as in `locks.request` or a job, or names a held lock in `holding`.
   *
   * Other new calls reject at once. So does a query of the mesh. No campaign of an election begins
   * to lead. The signal of a leader's work aborts at once, and the work may finish.
   *
   * The peer closes as soon as no lock is held and no claim waits. So end a holder's endless loop
   * by {@link Peer.closing}. At the end of this time, waiting claims reject with
   * {@link PeerClosedError}, and the signals of held locks abort. A larger value keeps a process
   * alive for longer if a lock that it waits for is busy. A smaller value interrupts more work.
   *
   * @default 0, the signals abort at once
   */
  readonly drain?: number | undefined;
}

/** Options of `ready()`. */
export interface ReadyOptions {
  /** Ends the wait. */
  readonly signal?: AbortSignal | undefined;
}

/** A peer of a mesh. {@link createPeer} makes it. */
export interface Peer extends AsyncDisposable, EventEmitter {
  /** The id of this peer. With `discover`: its host name and a random part. */
  readonly id: string;
  /** Locks in the callback form of the W3C Web Locks API. */
  readonly locks: Locks;
  /**
   * Where this peer listens, e.g. `ws://127.0.0.1:7400`; `null` if it does not listen. In a folder,
   * the url names a socket file. It is `''` until the server in `listen.server` listens.
   */
  readonly url: string | null;
  /**
   * Aborts as soon as `close()` is called, or a fault closes the peer. During a `drain`, locks stay
   * held, so long work can check this signal between its steps. As the `signal` of a call, it ends
   * the wait. Its `reason` is a {@link PeerClosedError}.
   *
   * @example
   * ```ts
   * await peer.locks.request('import', { signal: peer.closing }, async (lock) => {
   *   void peer.close({ drain: 10_000 }); // as at SIGTERM
   *   console.log([peer.closing.aborted, lock.held]); // => [true, true]
   * });
   * ```
   */
  readonly closing: AbortSignal;

  /**
   * Waits for one lock, or for several at once: all of them or none. Such calls never deadlock with
   * each other.
   *
   * Conflicting claims of one peer are granted in the order of the calls. The exceptions are a
   * `steal`, and a nested reader of {@link Locks.request}. Across peers, the order is about first
   * come, first served, and every claim gets its turn.
   *
   * On a busy lock, several callers of one peer may share one place in the queue, as a *batch*.
   * They may pass claims of other peers that are up to 10 ms older. A batch takes at most ten turns
   * in a row with three voters, and six with five. See rule 5.9 of docs/internals/protocol.md.
   *
   * @returns the lock, held; release it, or declare it with `await using`
   * @throws {LockTimeoutError} if it is not granted within `options.timeout`
   * @throws {NoQuorumError} if too few fixed voters answer, once the peer was ready. With
   * `discover`, the call waits for a quorum instead, unless its `timeout` is 0. A `steal` may
   * still fail
   * @throws {OverloadedError} if a limit is reached
   * @throws {PeerClosedError} if the peer is closed, before or during the call
   * @throws {DeadlockError} if callers hold locks and wait for each other
   * @throws {ReentrantError} if the call would wait for a lock in `options.holding`, or after one
   * lease within a callback of `locks.request` that holds one: see {@link AcquireOptions.holding}
   * @throws {InternalError} if lockmesh finds a bug of its own
   * @throws the reason of `options.signal`, if it aborts
   * @throws `TypeError` for invalid names or options
   * @example
   * ```ts
   * const lock = await peer.acquire(['account:1', 'account:2'], { timeout: 5_000 });
   * try {
   *   await work({ signal: lock.signal, fence: lock.token });
   * } finally {
   *   await lock.release();
   * }
   * ```
   */
  acquire(request: LockRequest, options?: AcquireOptions): Promise<Lock>;

  /**
   * Takes a lock if it is free. The call asks the voters, but does not wait for a holder.
   *
   * @returns the lock, held; `null` if another claim holds or waits for any of the names in a
   * conflicting mode. A shared call within the callback of that shared lock may pass waiters
   * @throws {NoQuorumError} if too few voters answer within `prepareTimeout`, also with `discover`
   * and before the peer is ready. The lock may then be free. After a start, await `ready()` first
   * @throws what `acquire` throws, except `LockTimeoutError`
   * @example
   * ```ts
   * const lock = await peer.tryAcquire('report');
   * if (lock === null) console.log('another caller writes the report');
   * else await work({ signal: lock.signal }).finally(lock.release);
   * ```
   */
  tryAcquire(request: LockRequest, options?: TryAcquireOptions): Promise<Lock | null>;

  /**
   * Waits for one of several locks, and returns the first that is granted. The others are not held.
   *
   * @param requests 1 to 32 names, with or without a mode; their order does not matter
   * @returns the lock, held; its `name` says which it is
   * @throws what `acquire` throws. {@link LockTimeoutError} describes the lock with the fewest
   * claims ahead. {@link ReentrantError} comes only if the caller holds all of them
   * @example
   * ```ts
   * await using printer = await peer.acquireAny(['printer:1', 'printer:2']);
   * console.log(`prints on ${printer.name}`);
   * ```
   */
  acquireAny(requests: Alternatives, options?: AcquireAnyOptions): Promise<Lock>;

  /**
   * Takes one of several locks if one is free.
   *
   * @param requests as for `acquireAny`
   * @returns the lock, held; `null` if none of them is free
   * @throws what `tryAcquire` throws
   * @example
   * ```ts
   * await using printer = await peer.tryAcquireAny(['printer:1', 'printer:2']);
   * console.log(printer === null ? 'all printers are busy' : `prints on ${printer.name}`);
   * ```
   */
  tryAcquireAny(requests: Alternatives, options?: TryAcquireOptions): Promise<Lock | null>;

  /**
   * Returns a lock with several permits, for all peers together. This call sends no message. Take a
   * permit by {@link Semaphore.acquire}, or for a callback by {@link Semaphore.request}.
   *
   * @param name up to 1,019 bytes, or 1,021 for at most 100 permits. The permits are locks with the
   * names `name#0` and so on
   * @param permits 1 to 1,024. A call uses only the slots below its own number. So if calls differ,
   * the largest number applies. A lowered number applies only once all peers use it
   * @throws `TypeError` for an invalid name or number
   * @example
   * ```ts
   * const uploads = peer.semaphore('uploads', 5);
   * await uploads.request(({ signal }) => work({ signal })); // at most five at once in the mesh
   * ```
   */
  semaphore(name: string, permits: number): Semaphore;

  /**
   * Takes part in an election. This peer sees who leads, and leads only after {@link Election.run}.
   * A leader holds the lock of that name. Each call returns a new object, with its own `run` and
   * `close`.
   *
   * @throws {OverloadedError} if this peer takes part in too many elections
   * @throws {PeerClosedError} if the peer is closed
   * @throws `TypeError` for an invalid name or option
   * @example
   * ```ts
   * import { once } from 'node:events';
   *
   * const election = peer.elect('scheduler', { value: 'http://10.0.0.1:3000' });
   * void election.run((signal) => once(signal, 'abort')); // the winner leads until it closes
   * const [leader] = await once(election, 'change');
   * console.log(leader.value); // => 'http://10.0.0.1:3000'
   * ```
   */
  elect(name: string, options?: ElectOptions): Election;

  /**
   * Runs `work` on one instance at each due time. Make the same call on every instance.
   *
   * By default, a due time starts at most once. With `retries`, it is tried until it succeeds,
   * all attempts have failed, or the next due time comes. Both need clocks that differ by less than
   * an hour, and the record of the last run. In single-host mode, that record is saved to disk.
   * Across hosts, it is lost when all instances stop.
   *
   * The work holds the lock `name`, which no two runs hold at once. After a long run or an outage,
   * only the latest due time runs. A failed attempt emits the warning `job-failed`, and rejects
   * nothing. The instance with the fastest clock tends to get the runs.
   *
   * @param when a cron expression of five fields, or of six that start with the second. Six fields
   * with `?` as the third or fifth are read as in AWS EventBridge. Or an interval of 100 or more
   * whole milliseconds, whose due times are its multiples since 1970
   * @throws `TypeError` for an invalid argument, an expression that is never due, or a name that
   * this peer already schedules; {@link PeerClosedError}
   * @example
   * ```ts
   * const job = peer.schedule('nightly', '0 3 * * *', ({ signal }) => work({ signal }), {
   *   retries: 2,
   * });
   * console.log(job.next?.getUTCHours()); // => 3
   * ```
   */
  schedule(
    name: string,
    when: string | number,
    work: (run: ScheduledRun) => unknown,
    options?: ScheduleOptions,
  ): RunnableSchedule;

  /**
   * Returns a function that runs `work` at most once for each fire, on one of the instances that
   * call it. Pass it to the scheduler of every instance. The voters remember the runs, in memory.
   *
   * The winner records the fire at a quorum before the work starts. If it crashes before that,
   * another instance runs the fire, up to about one lease late. If it fails after that, the fire is
   * lost. A fire is also lost if all its calls reject for lack of a quorum.
   *
   * {@link Fire} says which calls count as one fire, and has the limits of a backfill.
   *
   * @param name up to 992 bytes, and about 1,000 together with the text of a fire. An application's
   * lock may have the same name
   * @param work receives the lock, which is held while it runs. It does not run again for the same
   * fire, even if it fails
   * @throws `TypeError` for an invalid name, function or option
   * @example
   * ```ts
   * const report = peer.singleton('report', ({ signal }) => work({ signal }), { per: 'fire' });
   * const due = new Date('2026-03-01T03:00:00Z'); // from your scheduler
   * await report(due); // one instance does the work
   * await report(due); // no instance does it again
   * ```
   */
  singleton<T>(name: string, work: (lock: Lock) => T, options: SingletonOptions): SingletonFire<T>;

  /**
   * Keeps work running on one instance at a time, among the open peers that make this call.
   * When the work returns or throws, the lock is released. A waiting instance then runs the work at
   * once. This instance tries again after a pause, which grows up to 10 s. If the work throws, a
   * `warning` reports it. If the lock is lost, another instance runs the work, and this one waits
   * until its own work has settled.
   *
   * If the work ignores its signal, the peer waits for it, as in {@link Election.run}.
   *
   * @param name also the name of the lock that is held while the work runs
   * @throws `TypeError` for an invalid name, function or option
   * @example
   * ```ts
   * async function consume(signal: AbortSignal) {
   *   while (!signal.aborted) await work({ signal });
   * }
   * peer.singleton('queue', consume, { per: 'always' }); // runs until stop() or peer.close()
   * ```
   */
  singleton(
    name: string,
    work: LeaderWork<unknown>,
    options: StandingSingletonOptions,
  ): RunningSingleton;

  /**
   * Makes a `runCoordinator` for node-cron, so that one instance runs each fire. node-cron passes
   * the due time, and logs errors itself.
   *
   * A run lasts until its task ends, also beyond node-cron's `distributedLease`. A closing peer
   * waits for the run, so set a finite `drain` if the task may hang.
   * {@link RunCoordinator.onComplete} has the exceptions. A drain refuses the task's new calls for
   * locks, because the task runs in no callback of the peer. Use {@link Peer.schedule} for that.
   *
   * @throws `TypeError` for an invalid option
   * @example
   * ```ts
   * import { schedule } from 'node-cron';
   *
   * const task = schedule('0 3 * * *', () => work(), {
   *   name: 'nightly', // the same on all instances
   *   distributed: true,
   *   runCoordinator: peer.runCoordinator(),
   * });
   * peer.once('close', () => task.destroy());
   * ```
   */
  runCoordinator(options?: RunCoordinatorOptions): RunCoordinator;

  /**
   * Runs `work` for one caller in the mesh. Each caller gets its own copy of the result, until
   * `options.keep` has passed. If the work throws, the next waiter runs its own work. If the
   * instance crashes, that happens within about one lease.
   *
   * So the work must be safe to repeat. If it uses up a refresh token, and crashes before it saves
   * the next token, you must authorize again.
   *
   * The callers that wait on this instance also get a result's non-enumerable properties, each in
   * its own copy. If one of those is a method or a getter, they share the original object. Later
   * callers and other instances get only the enumerable data, as the warning `run-once` reports.
   *
   * A result travels to other peers. It can stay in their memory for up to 35 days after a renewal.
   * The page, the commands and traces never show a result.
   *
   * @param name identifies the result. An application's lock may have the same name
   * @param work receives a lock that is held while it runs. Its result must be plain data of at
   * most 64 KiB as MessagePack, which may have dates, maps, sets and bytes, but no functions or
   * instances of your classes. Any other result reaches only the callers on this instance, as one
   * shared object, with the `warning` `run-once`. The work may then run again
   * @throws what this caller's work throws; {@link LockLostError} at once if the lock is lost while
   * it runs
   * @throws {OverloadedError} if the voters have no room for the name
   * @throws what `acquire` throws, except `LockTimeoutError`
   * @example
   * ```ts
   * const first = await peer.runOnce('session-key', () => crypto.randomUUID(), { keep: 60_000 });
   * const again = await peer.runOnce('session-key', () => crypto.randomUUID(), { keep: 60_000 });
   * console.log(again === first); // => true
   * ```
   */
  runOnce<T>(name: string, work: (lock: Lock) => T, options?: RunOnceOptions): Promise<Awaited<T>>;

  /**
   * Waits until a quorum of voters votes, for every name. If this peer is a voter, it must vote,
   * too, and have its records. In a rolling restart, wait for this before the next instance
   * restarts: then held locks and the runs of jobs are kept. Calls that wait for a lock do not need
   * it. With `discover` and a DNS name, a cold start takes `discoveryDelay` and one lease.
   *
   * With `discover`, a new peer also waits until the mesh has all its voters, for at most two
   * leases. It takes locks meanwhile, so the signal ends that wait without an error. The wait
   * usually takes milliseconds, except in these cases:
   *
   * - An instance has just crashed while it held or awaited a lock. The peer waits until those
   *   claims have ended.
   * - Outside a folder, two new instances join a single one. They wait until one of the two has run
   *   for a lease.
   * - A future voter is paused or unreachable. After two leases, the peer warns `unsettled`, and is
   *   ready anyway.
   * - Kubernetes does not list the pod yet. That costs up to 3 s. While the API shows the peer no
   *   instance at all, it stays unready, so a rollout without the Role stops.
   *
   * A restarted fixed voter usually needs a few round trips. It waits for up to one lease if
   * another voter is missing, if its options differ from those in force, or with `replicas: 1`. The
   * option `members` has more cases. A single voter with `id`, `voters` and `listen` waits for up
   * to 1.5 s, because the voters of an earlier mesh may dial it.
   *
   * @throws {PeerClosedError} if the peer is closed, before or during the call
   * @throws {ConfigError} if another running process has this peer's id
   * @throws the reason of `options.signal`, if it aborts. If the platform has made the reason, as
   * for `AbortSignal.timeout()`, its `cause` says which voters are missing, and why
   * @throws `TypeError` for invalid options
   * @example
   * ```ts
   * await peer.ready({ signal: AbortSignal.timeout(60_000) });
   * console.log(peer.status().state); // => 'ready'
   * ```
   */
  ready(options?: ReadyOptions): Promise<void>;

  /**
   * Lists who holds locks, and who waits: on this peer, or with `scope: 'mesh'` on all peers, as
   * far as voters know and answer. Use the answer for people and dashboards. Do not use it to
   * decide whether a lock is free, because it may be out of date: use `tryAcquire`.
   *
   * @throws {PeerClosedError} for `scope: 'mesh'` if the peer is closed, before or during the call
   * @throws {InternalError} if lockmesh finds a bug of its own
   * @throws `TypeError` for an invalid name, scope or option
   * @example
   * ```ts
   * await using lock = await peer.acquire('invoice:42');
   * const { held } = await peer.query({ scope: 'mesh', name: lock.name });
   * console.log(held[0]?.clientId); // => peer.id
   * ```
   */
  query(options?: QueryOptions): Promise<LocksSnapshot>;

  /**
   * Describes the state of the peer, and of its mesh as seen from here.
   *
   * @example
   * ```ts
   * const { state, voters, quorum } = peer.status();
   * const voting = voters.filter((voter) => voter.state === 'voting');
   * console.log(`${state}: ${voting.length} voters vote, ${quorum} are needed`);
   * ```
   */
  status(): PeerStatus;

  /**
   * Says whether the peer is live and ready. `lockmesh/health` answers HTTP probes with it.
   *
   * @example
   * ```ts
   * await peer.ready();
   * console.log(peer.health()); // => { live: true, ready: true, message: 'ready' }
   * ```
   */
  health(): PeerHealth;

  /**
   * Makes an HTTP handler for a web page that shows the mesh and its locks. The page only reads.
   * The browser must give `options.password`, or else the secret. With neither, it must be local.
   * {@link PageOptions} has the rules.
   *
   * The page shows the names of locks and jobs, fires, tokens, ids and addresses. It never shows
   * the secret, the value of an election, or a result of `runOnce`. Its content security policy
   * allows only its own script and style, and forbids framing. It loads nothing from other places.
   *
   * - It lists 13 locks and 20 jobs, and its searches cover all. A wait of over one lease is amber,
   *   except in an election. A `+` after a count means that a peer did not report.
   * - Its faults are the findings of `doctor`, except those that need new connections.
   * - A round trip in the picture includes the time that a peer takes to report.
   * - Hand-overs cover the first 200 names. The page misses a hold between two updates.
   * - `/` searches, `↑` and `↓` choose a lock, and `Esc` clears both. The address of the tab links
   *   to the chosen lock.
   *
   * The peer loads the page's code at the first request, and asks the mesh only while a tab is
   * open. All tabs of a handler share one update per second. Searches add up to 16 questions per
   * second.
   *
   * @throws `TypeError` for invalid options
   * @example
   * ```ts
   * import { createServer } from 'node:http';
   *
   * const server = createServer(peer.page()).listen(8080, '127.0.0.1');
   * peer.once('close', () => server.close());
   * const response = await fetch('http://127.0.0.1:8080');
   * console.log(response.status); // => 200
   * ```
   */
  page(options?: PageOptions): PageHandler;

  /**
   * Uses other certificates for new connections. Open links and `listen.server` keep theirs.
   *
   * @throws {ConfigError} if the certificates cannot be used, if the peer was created without
   * `tls`, or if `ca` is added or dropped on a peer with its own port. The former ones stay in use
   * @example
   * ```ts
   * import { readFile } from 'node:fs/promises';
   *
   * const cert = await readFile('/etc/billing/cert.pem');
   * const key = await readFile('/etc/billing/key.pem');
   * const ca = await readFile('/etc/billing/ca.pem');
   * peer.setSecureContext({ ca, cert, key });
   * ```
   */
  setSecureContext(tls: TlsOptions): void;

  /**
   * Leaves the mesh. {@link Peer.closing} aborts, and new claims reject at once. For
   * `options.drain`, held locks and waiting claims may finish, and work that holds a lock may take
   * further ones. Then the signals of the remaining locks abort, and the peer releases these locks.
   * It does not wait for work under a lock from `acquire`.
   *
   * It releases the lock of a callback (`locks.request`, a permit, a job or a leader) only once the
   * callback and all callbacks within it have ended. If that takes more than a second, the peer
   * closes without that release, and the lock expires after about one lease. A restart of this peer
   * can end that lock sooner if too few other voters know it, as in a mesh of one.
   *
   * Call it at `SIGTERM`. A voter with `discover` first moves its vote to another instance. That
   * usually takes milliseconds. If another instance is busy or silent, or has just crashed with a
   * lock, the voter tries for a lease and a second. A change of the voters can double that time. A
   * voter without a successor waits 5 s for a silent address, and an unanswered DNS look-up can
   * delay the exit. If all instances close, one that still drains gets the vote, and keeps its
   * locks.
   *
   * Within a callback, call `void peer.close({ drain: 10_000 })` and return. If the callback awaits
   * `close()`, the call takes its `drain` and that second, and the lock of the callback expires. A
   * `drain` of `Infinity` does not wait for the calling callback. If the callback awaits the call
   * or sets no `drain`, its `request` rejects with {@link PeerClosedError}.
   *
   * A closed peer does not keep the process alive. Further calls return the same promise.
   *
   * **Without `close()`,** the peer tries to release its locks at `process.exit()`, after your own
   * `exit` listeners. No `signal` aborts, and a write may still be on its way, so give your writes
   * the `token`. A lock stays taken, as after a crash, in cases such as these:
   *
   * - An uncaught exception or an unhandled signal ends the process.
   * - A file operation or a child process runs, or has just ended. Or a worker thread or a message
   *   port is open. After `unref()`, these do not count.
   * - The program uses the package `signal-exit`, whose handlers run later.
   * - A job or `runOnce` holds the lock.
   * - A socket cannot take the message at once, or a listener of lockmesh calls `process.exit()`.
   *
   * Such an exit moves no vote. With `discover`, the mesh can end if its only voter exits, or if
   * two voters exit within a lease (in a folder, about 250 ms). So a rolling update without
   * `close()` needs two or more instances. Each old instance must also end before the next new one
   * starts, which a long `preStop` hook can prevent.
   *
   * @returns a promise that resolves once all links are closed
   * @throws `TypeError` for invalid options, and then does nothing
   * @example
   * ```ts
   * await peer.close({ drain: 10_000 }); // work with locks has 10 s to finish
   * console.log(await peer.acquire('import').catch(({ code }) => code)); // => 'ERR_PEER_CLOSED'
   * ```
   */
  close(options?: CloseOptions): Promise<void>;

  /**
   * Calls `listener` at each event of that name. If a listener throws, the error is logged, and the
   * other listeners are called. `once` and `on` of `node:events` work with a peer, too.
   *
   * @example
   * ```ts
   * peer.on('lost', (lock, error) => console.error(`Lost ${lock.name}: ${error.reason}`));
   * peer.on('warning', ({ type, message }) => console.warn(type, message));
   * ```
   */
  on<Name extends keyof PeerEvents>(name: Name, listener: PeerListener<Name>): this;
  /**
   * Calls `listener` at the next event of that name only.
   *
   * @example
   * ```ts
   * peer.once('close', (error) => {
   *   if (error !== undefined) process.exit(1); // a fault has closed the peer
   * });
   * ```
   */
  once<Name extends keyof PeerEvents>(name: Name, listener: PeerListener<Name>): this;
  /**
   * Removes a listener.
   *
   * @example
   * ```ts
   * const onUnready = () => console.warn(peer.health().message);
   * peer.on('unready', onUnready);
   * peer.off('unready', onUnready);
   * ```
   */
  off<Name extends keyof PeerEvents>(name: Name, listener: PeerListener<Name>): this;
  /** The same as {@link Peer.on}. @hidden */
  addListener<Name extends keyof PeerEvents>(name: Name, listener: PeerListener<Name>): this;
  /** The same as {@link Peer.off}. @hidden */
  removeListener<Name extends keyof PeerEvents>(name: Name, listener: PeerListener<Name>): this;
  /** 0 by default: a peer allows any number of listeners. @hidden */
  getMaxListeners(): number;
}
