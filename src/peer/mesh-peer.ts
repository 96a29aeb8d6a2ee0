/**
 * The peer itself: joins claims, incarnations and events, and has the one life cycle of them all.
 *
 *     open ──close({ drain })──▶ draining ──▶ closing ──▶ closed
 *       └──close(), a bug, or another process with this id──▶ closing
 */

import type { Election, ElectOptions, LeaderWork } from './api/election.ts';
import { ConfigError, type LockmeshError, PeerClosedError } from './api/errors.ts';
import type { PeerEvents, PeerListener } from './api/events.ts';
import type {
  AcquireAnyOptions,
  AcquireOptions,
  Alternatives,
  Lock,
  LockRequest,
  TryAcquireOptions,
} from './api/lock.ts';
import type { TlsOptions } from './api/options.ts';
import type { CloseOptions, Peer, ReadyOptions } from './api/peer.ts';
import type { Semaphore } from './api/semaphore.ts';
import type {
  RunCoordinator,
  RunningSingleton,
  SingletonFire,
  SingletonOptions,
  StandingSingletonOptions,
} from './api/singleton.ts';
import type { PeerStatus } from './api/status.ts';
import type { Locks, LocksSnapshot, QueryOptions } from './api/web-locks.ts';
import { Incarnations, type IncarnationsEvents } from './core/core-supervisor.ts';
import { DurableState } from './core/durable-state.ts';
import { describeStatus, publicState, type ViewSources, viewVoters } from './core/status.ts';
import { drainIn, untilIdle } from './drain.ts';
import { Emitter } from './events/emitter.ts';
import { Log } from './events/log.ts';
import type { VoterView } from './events/missing-quorum.ts';
import { Readiness } from './events/readiness.ts';
import { unawaited } from './events/unawaited.ts';
import {
  certificateWarning,
  clockAheadWarning,
  givesWayWarning,
  lonePeersWarning,
  reentrantWarning,
  refusedWarning,
  setBackWarning,
  staleWarning,
  stateFileWarning,
  traceWarning,
  twoVotersWarning,
  Warner,
} from './events/warnings.ts';
import { Kinds } from './kinds.ts';
import { Acquisitions } from './locks/acquisitions.ts';
import { hold } from './locks/callback-scope.ts';
import { Calls } from './locks/calls.ts';
import { Claims } from './locks/lock-manager.ts';
import { PermitLines } from './locks/permit-lines.ts';
import { MeshSemaphore } from './locks/semaphore.ts';
import { Unreleased } from './locks/unreleased.ts';
import { describeNames } from './options/call-checks.ts';
import type { ResolvedOptions } from './options/resolve-options.ts';
import type { Runtime } from './runtime/runtime.ts';
import { isForServersOnly } from './sockets/secure-options.ts';

export class MeshPeer implements Peer {
  readonly id: string;
  readonly locks: Locks;
  readonly #options: ResolvedOptions;
  readonly #runtime: Runtime;
  readonly #durable: DurableState;
  readonly #log: Log;
  readonly #emitter: Emitter;
  readonly #warner: Warner;
  readonly #readiness: Readiness;
  readonly #incarnations: Incarnations;
  readonly #claims: Claims;
  readonly #acquisitions: Acquisitions;
  readonly #calls: Calls;
  readonly #kinds: Kinds;
  readonly #permitLines: PermitLines;
  readonly #unreleased: Unreleased | null;
  /** Leaves the other peers without `voters`. */
  #leaveLonePeers: (() => void) | undefined;
  #life: 'open' | 'draining' | 'closing' | 'closed' = 'open';
  /** Why the peer closed by itself. */
  #failure: LockmeshError | undefined;
  #closing: Promise<void> | undefined;

  private constructor(options: ResolvedOptions, runtime: Runtime, durable: DurableState) {
    this.id = options.id;
    this.#options = options;
    this.#runtime = runtime;
    this.#durable = durable;
    durable.onFault = () => this.#onFault();
    this.#log = new Log(options.logger, { peer: options.id, mesh: options.mesh.name });
    this.#emitter = new Emitter((event, error) => {
      this.#log.write('error', `A listener for ${event} failed`, { err: error });
    });
    this.#warner = new Warner(this.#log, this.#emitter, () => runtime.monotonic());
    const voters = (): readonly VoterView[] => viewVoters(this.#viewSources());
    this.#readiness = new Readiness({
      options,
      runtime,
      log: this.#log,
      warner: this.#warner,
      voters,
      url: () => this.url,
    });
    if (runtime.watcher) {
      runtime.watcher.onTrouble = (error) => this.#warner.warnSeldom(traceWarning(error));
    }
    this.#incarnations = new Incarnations({ options, runtime, durable }, this.#coreEvents());
    this.#claims = new Claims({
      clocks: runtime,
      driver: this.#incarnations,
      onLost: (lock, error) => this.#emitter.emit('lost', lock, error),
    });
    const { collector } = runtime;
    this.#unreleased = collector && new Unreleased(this.#claims, collector, this.#warner);
    this.#acquisitions = new Acquisitions({
      ...{ options, runtime, claims: this.#claims, voters },
      isOpen: () => this.#life === 'open',
      isDraining: () => this.#life === 'draining',
      closedError: (act) => this.#closedError(act),
    });
    this.#calls = new Calls({
      ...{ owner: this, keeper: this.#claims, acquisitions: this.#acquisitions },
      warnOfReentrant: (name) => this.#warner.warnSeldom(reentrantWarning(name)),
    });
    this.#permitLines = new PermitLines(runtime);
    this.#kinds = new Kinds({
      ...{ owner: this, options, runtime, log: this.#log, warner: this.#warner },
      ...{ incarnations: this.#incarnations, claims: this.#claims },
      ...{ acquisitions: this.#acquisitions, calls: this.#calls },
      isOpen: () => this.#life === 'open',
      closedError: (act) => this.#closedError(act),
    });
    this.locks = this.#kinds.locks;
  }

  /**
   * Starts a peer on `runtime`.
   *
   * @throws {ConfigError} when it cannot listen, or use the state file
   */
  static async open(options: ResolvedOptions, runtime: Runtime): Promise<MeshPeer> {
    const peer = new MeshPeer(options, runtime, await DurableState.load(runtime.storage, options));
    try {
      await peer.#incarnations.start();
      if (peer.#failure !== undefined) throw peer.#failure;
    } catch (error) {
      await peer.close();
      throw error;
    }
    peer.#log.write('info', 'Started', { url: peer.url });
    if (options.mesh.voters.length === 2) peer.#warner.warn(twoVotersWarning());
    if (options.tls !== null && isForServersOnly(options.tls)) {
      peer.#warner.warn(certificateWarning());
    }
    peer.#leaveLonePeers = runtime.lonePeers?.join(options.mesh.name, (isOfThisThread) => {
      peer.#warner.warn(lonePeersWarning(isOfThisThread));
    });
    // The caller gets the peer within this turn, and can listen from then on.
    runtime.endOfTurn(() => peer.#emitter.open());
    return peer;
  }

  setSecureContext(tls: TlsOptions): void {
    if (this.#options.tls === null) {
      const message = 'Cannot set certificates: this peer was created without tls';
      throw new ConfigError(message, { field: 'tls' });
    }
    this.#runtime.transport.setSecureContext?.(tls);
  }

  get url(): string | null {
    return this.#incarnations.driver.url;
  }

  acquire(request: LockRequest, options?: AcquireOptions): Promise<Lock> {
    return this.#calls.acquire(request, options);
  }

  tryAcquire(request: LockRequest, options?: TryAcquireOptions): Promise<Lock | null> {
    return this.#calls.tryAcquire(request, options);
  }

  acquireAny(requests: Alternatives, options?: AcquireAnyOptions): Promise<Lock> {
    return this.#calls.acquireAny(requests, options);
  }

  tryAcquireAny(requests: Alternatives, options?: TryAcquireOptions): Promise<Lock | null> {
    return this.#calls.tryAcquireAny(requests, options);
  }

  semaphore(name: string, permits: number): Semaphore {
    return new MeshSemaphore(this.#calls, {
      ...{ name, permits, lines: this.#permitLines },
      hold: (lock, callback) => hold(this.#kinds.holder, lock, callback),
    });
  }

  elect(name: string, options?: ElectOptions): Election {
    return this.#kinds.elections.elect(name, options);
  }

  singleton<T>(name: string, work: (lock: Lock) => T, options: SingletonOptions): SingletonFire<T>;
  singleton(
    name: string,
    work: LeaderWork<unknown>,
    options: StandingSingletonOptions,
  ): RunningSingleton;
  singleton(
    name: string,
    work: ((lock: Lock) => unknown) | LeaderWork<unknown>,
    options: SingletonOptions | StandingSingletonOptions,
  ): SingletonFire<unknown> | RunningSingleton {
    return this.#kinds.singletons.make(name, work, options);
  }

  runCoordinator(): RunCoordinator {
    return this.#kinds.singletons.runCoordinator();
  }

  query(options?: QueryOptions): Promise<LocksSnapshot> {
    return this.#kinds.queries.query(options);
  }

  ready(options?: ReadyOptions): Promise<void> {
    return unawaited(() => this.#untilReady(options));
  }

  async #untilReady(options: ReadyOptions | undefined): Promise<void> {
    const pause = this.#runtime.watcher?.onAsk?.({ isRefused: this.#life !== 'open' });
    if (pause !== undefined) await pause;
    if (this.#life !== 'open') throw this.#failure ?? this.#closedError('Cannot wait until ready');
    await this.#readiness.wait(options);
  }

  status(): PeerStatus {
    return describeStatus({
      ...this.#viewSources(),
      state: this.#state,
      held: this.#claims.heldCount,
      pending: this.#claims.waitingCount,
    });
  }

  get #state(): PeerStatus['state'] {
    if (this.#life === 'open') return this.#readiness.state;
    return this.#life === 'draining' ? 'closing' : this.#life;
  }

  close(options?: CloseOptions): Promise<void> {
    try {
      const drainMs = drainIn(options);
      this.#closing ??= this.#leave(drainMs);
      return this.#closing;
    } catch (error) {
      return Promise.reject(error);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  on<Name extends keyof PeerEvents>(name: Name, listener: PeerListener<Name>): this {
    this.#emitter.add(name, listener, false);
    return this;
  }

  once<Name extends keyof PeerEvents>(name: Name, listener: PeerListener<Name>): this {
    this.#emitter.add(name, listener, true);
    return this;
  }

  off<Name extends keyof PeerEvents>(name: Name, listener: PeerListener<Name>): this {
    this.#emitter.remove(name, listener);
    return this;
  }

  #viewSources(): ViewSources {
    return {
      options: this.#options,
      driver: this.#incarnations.driver,
      durable: this.#durable,
      nowMs: this.#runtime.monotonic(),
      wallMs: this.#runtime.wall(),
    };
  }

  #coreEvents(): IncarnationsEvents {
    return {
      onGranted: (claim, token) => this.#claims.onGranted(claim, token),
      onFailed: (claim, failure) => this.#claims.onFailed(claim, failure),
      onLost: (claim, reason) => this.#claims.onLost(claim, reason),
      onWanted: (claim) => this.#claims.onWanted(claim),
      onLooked: (looked) => this.#kinds.queries.onLooked(looked),
      onLeader: (name, leader) => this.#kinds.elections.onLeader(name, leader),
      onVoter: (voter, state) => {
        this.#emitter.emit('voter', voter, publicState(state));
        if (voter === this.id) this.#setReady({ ownVote: state === 'voting' });
      },
      onQuorum: (present) => this.#setReady({ quorum: present }),
      onLink: (peer, change) => this.#log.write('debug', change, { other: peer }),
      onRefused: (refusal) => this.#warner.warn(refusedWarning(refusal)),
      onGivesWay: (detail) => this.#warner.warn(givesWayWarning(detail)),
      onUnlink: (peer, reason) => {
        this.#log.write('debug', `Link closed: ${reason}`, { other: peer });
      },
      onStateFile: (error) => this.#warner.warnSeldom(stateFileWarning(error)),
      onClockAhead: (peer, aheadMs) => {
        const allowedMs = this.#options.maxClockAheadMs;
        this.#warner.warnSeldom(clockAheadWarning(peer, { aheadMs, allowedMs }));
      },
      onRestarting: (why) => {
        this.#warner.warn(why === 'stale' ? staleWarning(this.id) : setBackWarning(why.aheadMs));
        this.#claims.loseAll('restarted');
        this.#kinds.elections.onRestarting();
        this.#setReady({ quorum: false });
      },
      onRestarted: () => {
        this.#claims.askAgain();
        this.#kinds.onRestarted();
      },
      onFatal: (error) => this.#fail(error),
    };
  }

  /** The state file cannot be written, or can again: this voter votes only while it can. */
  #onFault(): void {
    const canWrite = this.#durable.fault === null;
    if (this.#incarnations.driver.voterState(this.#options.id) === 'voting') {
      this.#emitter.emit('voter', this.id, canWrite ? 'voting' : 'recovering');
    }
    this.#setReady({ stateFile: canWrite });
  }

  #setReady(changed: Parameters<Readiness['set']>[0]): void {
    if (!this.#readiness.set(changed)) return;
    const isReady = this.#readiness.state === 'ready';
    this.#log.write('info', isReady ? 'Ready' : 'Not ready');
    this.#emitter.emit(isReady ? 'ready' : 'unready');
  }

  /** The peer cannot go on: what it holds is lost, and its application is told. */
  #fail(error: LockmeshError): void {
    if (this.#failure !== undefined || this.#life === 'closed') return;
    this.#failure = error;
    this.#log.write('error', error.message, { err: error });
    this.#claims.loseAll('failed', error);
    this.#claims.giveUp(error);
    this.#kinds.close(() => error);
    this.#readiness.fail(error);
    this.#closing ??= this.#leave(0);
  }

  async #leave(drainMs: number): Promise<void> {
    this.#life = drainMs > 0 ? 'draining' : 'closing';
    this.#permitLines.close();
    this.#readiness.fail(this.#closedError('Cannot wait until ready'));
    if (drainMs === 0) this.#claims.giveUp(this.#closedError('Cannot acquire'));
    this.#kinds.close((act) => this.#closedError(act));
    this.#incarnations.retire();
    if (drainMs > 0) await untilIdle(this.#claims, this.#runtime, drainMs);
    this.#life = 'closing';
    this.#claims.giveUp(this.#closedError('Cannot acquire'));
    this.#claims.takeBack(({ names }) => this.#closedError(`Released ${describeNames(names)}`));
    this.#unreleased?.close();
    this.#leaveLonePeers?.();
    await this.#incarnations.close();
    this.#runtime.storage?.close?.();
    await this.#runtime.watcher?.close?.();
    this.#life = 'closed';
    this.#log.write('info', 'Closed');
    this.#emitter.emit('close', this.#failure);
  }

  #closedError(act: string): PeerClosedError {
    const cause = this.#failure;
    if (cause === undefined) return new PeerClosedError(`${act}: the peer was closed`);
    const message = `${act}: the peer closed because of a fault. See error.cause`;
    return new PeerClosedError(message, { cause });
  }
}
