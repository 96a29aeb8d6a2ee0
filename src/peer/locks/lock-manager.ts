/**
 * Turns the calls of an application into claims of the core, and the core's answers into locks or
 * errors. A call with invalid arguments rejects, and never throws.
 *
 *     call ──▶ waiting ──granted──▶ held ──released, lost, taken back──▶ gone
 *                 └──failed, aborted, rejected──▶ gone
 */

import { Table } from '../../protocol/collections/table.ts';
import type { ClaimId } from '../../protocol/model/ids.ts';
import type { Input } from '../../protocol/model/input.ts';
import type { Failure } from '../../protocol/model/output.ts';
import type { LockmeshError, LostReason } from '../api/errors.ts';
import type { AcquireAnyOptions, AcquireOptions } from '../api/lock.ts';
import type { DriverSupervisor } from '../driver/driver-supervisor.ts';
import type { PeerContext } from '../driver/peer-context.ts';
import type { VoterView } from '../events/missing-quorum.ts';
import { describeNames } from '../options/call-checks.ts';
import { after } from '../runtime/alarm.ts';
import { type HeldByCaller, locksAround, nameHeldBy } from '../runtime/reentrancy.ts';
import { type Asker, Call, type Outcome } from './call.ts';
import { type CallSite, captureCallSite } from './call-site.ts';
import { CallbackScope } from './callback-scope.ts';
import { errorOf, isBusy, lostError, nearestToGrant } from './failures.ts';
import { HeldLock, type LockKeeper } from './held-lock.ts';
import {
  acquireRequestOf,
  anyRequestOf,
  type ClaimRequest,
  describeRequest,
  tryAnyRequestOf,
  tryRequestOf,
} from './lock-request.ts';
import { watchNested } from './nested-calls.ts';
import { type PermitPool, PermitPools } from './permit-pools.ts';
import { covers, SharedClaims } from './shared-claims.ts';
import { isTraced, traceAcquire } from './tracing.ts';
import { type WaitingClaim, WaitingClaims } from './waiting-claims.ts';

export interface LockManagerSetup extends PeerContext {
  readonly voters: () => readonly VoterView[];
  /** What discovery waits for, if the peer has no quorum. */
  readonly whyNoMesh?: () => string | null;
}

/** How long `close` waits for callbacks after it has aborted their signals. */
const workMsMax = 1_000;

export class LockManager implements LockKeeper {
  readonly core: DriverSupervisor;
  readonly scope: CallbackScope;
  /** By id, in the order of the grants. `Unreleased` replaces the objects of long-held locks. */
  readonly held: Table<ClaimId, HeldLock> = new Table();
  /** `null` until a caller forgets a release, because a call site doubles the cost of a call. */
  callSites: Map<ClaimId, CallSite> | null = null;
  grantCount = 0;
  readonly #setup: LockManagerSetup;
  readonly #claims: WaitingClaims;
  readonly #pools: PermitPools;
  readonly #shared = new SharedClaims();
  /** A core that ends would never report the loss of a lock that it grants now. */
  #isCoreEnding = false;
  /** The locks that have ended for their holders. The core keeps them until their work ends. */
  readonly #unfinished = new Map<ClaimId, HeldLock>();
  /** The locks of callbacks that may wait for `close()`. A drain does not wait for them. */
  readonly #ofClosers: HeldByCaller[] = [];
  /** The calls that make several claims in turn, and have not ended. */
  #longCalls = 0;
  /** Set while `drain` or `close` waits. */
  #onChange: (() => void) | undefined;

  constructor(setup: LockManagerSetup) {
    this.#setup = setup;
    this.core = setup.core;
    this.scope = new CallbackScope(this, setup);
    const claims = new WaitingClaims(setup, () => this.checkIdle());
    this.#claims = claims;
    this.#pools = new PermitPools({ ...setup, claims, ask: (request) => this.#askOn(request) });
  }

  /** The undecided claims, in the order in which they were made. */
  get waiting(): Pick<Table<ClaimId, WaitingClaim>, 'get' | 'values'> {
    return this.#claims.all;
  }

  /** The semaphores that this peer holds or waits for. */
  get pools(): Iterable<PermitPool> {
    return this.#pools.active.values();
  }

  /** The calls that wait for a lock or a permit. */
  waitingCalls(): readonly Call[] {
    const calls = new Set(Array.from(this.#claims.all.values(), ({ call }) => call));
    const inLines = [...this.pools].flatMap(({ line }) => [...line.calls.values()]);
    return [...calls].filter(({ isOfLine }) => !isOfLine).concat(inLines);
  }

  acquire(names: unknown, options?: AcquireOptions): Promise<HeldLock> {
    try {
      const request = acquireRequestOf(names, options, this.#setup.mesh.allowsSteal);
      return this.obtain(this.scope.withHolding(request, options?.holding));
    } catch (error) {
      return Promise.reject(error);
    }
  }

  tryAcquire(names: unknown, options?: unknown): Promise<HeldLock | null> {
    try {
      return this.obtain(this.scope.withHolding(tryRequestOf(names, options)), true);
    } catch (error) {
      return Promise.reject(error);
    }
  }

  acquireAny(names: unknown, options?: AcquireAnyOptions): Promise<HeldLock> {
    try {
      return this.obtain(this.scope.withHolding(anyRequestOf(names, options), options?.holding));
    } catch (error) {
      return Promise.reject(error);
    }
  }

  tryAcquireAny(names: unknown, options?: unknown): Promise<HeldLock | null> {
    try {
      return this.obtain(tryAnyRequestOf(names, options), true);
    } catch (error) {
      return Promise.reject(error);
    }
  }

  /** Every call goes this way, after its arguments were checked. */
  obtain(request: ClaimRequest): Promise<HeldLock>;
  obtain(request: ClaimRequest, nullIfBusy: boolean): Promise<HeldLock | null>;
  obtain(request: ClaimRequest, nullIfBusy = false): Promise<HeldLock | null> {
    const { meter } = this.#setup.runtime;
    if (meter === undefined && !isTraced()) return this.#answer(request, nullIfBusy);
    const answer = () => this.#answer(request, nullIfBusy);
    // A call with several claims in turn is measured once.
    const isMeasured = meter !== undefined && !request.hasWaited && !request.isCampaign;
    const call = isMeasured ? () => meter.measure(answer) : answer;
    return isTraced() ? traceAcquire(this.#setup.options.id, request, call) : call();
  }

  /** Makes the error after an `await`, so that the error's stack shows the caller. */
  async #answer(request: ClaimRequest, nullIfBusy: boolean): Promise<HeldLock | null> {
    const { life, mesh, runtime, voters, whyNoMesh } = this.#setup;
    const pause = runtime.watcher?.onAsk?.({ isRefused: life.state !== 'open' });
    if (pause !== undefined) await pause;
    const isAllowed = life.state === 'open' || (life.state === 'draining' && request.hasWaited);
    if (!isAllowed) throw life.closedError(`Cannot acquire ${describeRequest(request)}`);
    const answer = await this.#ask(request);
    const { announced } = this.core.driver;
    if (announced !== null) await announced;
    const outcome = unlessAborted(request, answer);
    if (outcome instanceof HeldLock) {
      this.grantCount += 1;
      return outcome;
    }
    const { members: hasMembers, quorum } = mesh.options;
    const failure = nullIfBusy
      ? outcome.find((each) => !isBusy(each, quorum))
      : nearestToGrant(outcome);
    if (failure === undefined) return null;
    const { isDivided } = mesh;
    const now = { voters: voters(), wallMs: runtime.wall(), whyNoMesh: whyNoMesh?.() ?? null };
    throw errorOf(failure, { request, quorum, hasMembers, isDivided, ...now });
  }

  #ask(request: ClaimRequest): Promise<Outcome> {
    const { patience, resources, semaphore, signal } = request;
    if (signal?.aborted === true) return Promise.reject(signal.reason);
    if (semaphore === undefined || resources.length > 0) return this.#wait(request, this.#claims);
    const { line, tries } = this.#pools.open(semaphore);
    return patience === 'try' ? this.holdDrain(tries.try(request)) : this.#wait(request, line);
  }

  /** Makes a further claim for a call. */
  #askOn(request: ClaimRequest): Promise<Outcome> {
    const { life } = this.#setup;
    if (life.state === 'open' || life.state === 'draining') return this.#ask(request);
    return Promise.reject(life.failure ?? life.closedError('Cannot acquire'));
  }

  #wait(request: ClaimRequest, asker: Asker): Promise<Outcome> {
    return new Promise((resolve, reject) => {
      const call = new Call(request, asker, { resolve: this.#withCallSite(resolve), reject });
      const outer = request.outer?.filter((lock) => lock instanceof HeldLock);
      if (outer?.some((lock) => covers(lock, request))) {
        call.onBlocked = () => this.#shareClaim(call, outer);
      }
      call.start();
      if (call.isAnswered || request.patience === 'try') return;
      if (outer && request.patience === 'wait') watchNested(call, outer, this.#setup);
      call.atEnd(this.#setup.runtime.setMockedTimer?.(request.timeoutMs, () => call.timeOut()));
    });
  }

  /** Grants a blocked shared call on the claim of its caller. */
  #shareClaim(call: Call, locks: readonly HeldLock[]): void {
    const { maxHoldMs, resources } = call.request;
    const outer = locks.find((lock) => lock.held && covers(lock, call.request));
    const id = this.#claims.takeId();
    if (outer === undefined || !this.#shared.join(outer, id)) return;
    const { claim, token } = outer;
    const { runtime } = this.#setup;
    const until = runtime.monotonic() + maxHoldMs;
    const grant = { claim, id, token, at: this.core.driver.time.wall, kind: {}, until };
    const lock = new HeldLock(this, resources, grant);
    this.held.set(lock.id, lock);
    // The core knows only the `maxHold` of the first lock.
    if (until !== Infinity) lock.whenGone(after(runtime, maxHoldMs, () => this.#endHold(id)));
    call.giveUp(lock);
  }

  onFailed(claim: ClaimId, failure: Failure): void {
    this.#claims.onFailed(claim, failure);
  }

  onTurnEnding(): void {
    this.#claims.endTurn();
  }

  onGranted(claim: ClaimId, token: number): void {
    // The next core gets the claim again, or the call rejects.
    if (this.#isCoreEnding) return;
    const waiting = this.#claims.take(claim);
    if (waiting === undefined) return this.core.driver.tell({ type: 'release', claim });
    const { call, resources } = waiting;
    const { isAny, semaphore, shownAs } = call.request;
    const at = this.core.driver.time.wall;
    const grant = { claim, id: claim, token, at, kind: { semaphore, shownAs } };
    const lock = new HeldLock(this, resources, grant);
    this.held.set(lock.id, lock);
    if (isAny) call.giveUp(lock);
    else call.resolve(lock);
  }

  /** Makes `resolve` record where its lock was requested, if this peer records such places. */
  #withCallSite(resolve: (outcome: Outcome) => void): (outcome: Outcome) => void {
    const { callSites, held } = this;
    if (callSites === null) return resolve;
    const callSite = captureCallSite();
    return (outcome) => {
      if (outcome instanceof HeldLock && held.get(outcome.id)) callSites.set(outcome.id, callSite);
      resolve(outcome);
    };
  }

  onLost(claim: ClaimId, reason: LostReason): void {
    for (const id of this.#shared.locksOn(claim)) {
      this.#lose(id, reason);
      this.#shared.leave({ claim, id });
    }
  }

  #lose(id: ClaimId, reason: LostReason, cause?: unknown): void {
    const lock = this.held.get(id);
    if (lock === undefined) return;
    this.#unfinished.delete(id);
    this.#forget(id);
    const error = lostError(lock, reason, { cause, interruption: this.core.driver.interruption });
    lock.end(error);
    this.#setup.emitter.emit('lost', lock.original, error);
  }

  /** Ends one of the locks on a claim, at its `maxHold`. */
  #endHold(id: ClaimId): void {
    const lock = this.held.get(id);
    this.#lose(id, 'max-hold');
    if (lock !== undefined) this.release(lock);
  }

  release(lock: HeldLock): void {
    this.#forget(lock.id);
    if (!this.#shared.leave(lock)) return;
    // A leader's signal aborts after this call.
    this.core.driver.tell({ type: 'release', claim: lock.claim }, !lock.isOfLeader);
  }

  holdLeftMs({ until }: HeldLock): number {
    return until === undefined ? Infinity : until - this.#setup.runtime.monotonic();
  }

  deadlineOf(lock: HeldLock): number {
    const validForMs = Math.min(this.core.driver.validForMs(lock.claim), this.holdLeftMs(lock));
    return validForMs > 0 ? Math.floor(this.#setup.runtime.wall() + validForMs) : 0;
  }

  reportLoss(lock: HeldLock): void {
    const { claim, id } = lock;
    if (this.holdLeftMs(lock) <= 0) return this.#endHold(id);
    this.core.driver.tell({ type: 'wake' });
    // The wake-up usually reports the loss. If not, `lock.held` must still stay false.
    if (!this.held.has(id) || this.core.driver.holds(claim)) return;
    this.core.driver.tell({ type: 'release', claim }, false);
    this.onLost(claim, 'lease');
  }

  /** The core ends, so every lock is lost. */
  loseAll(reason: LostReason, cause?: unknown): void {
    this.#isCoreEnding = true;
    for (const [id, lock] of [...this.held]) {
      this.#lose(id, reason, cause);
      this.#releaseAfterWork(lock);
    }
  }

  #releaseAfterWork(lock: HeldLock): void {
    if (lock.hasWork && !lock.isReleased) this.#unfinished.set(lock.id, lock);
    else this.release(lock);
  }

  onWorkEnded(lock: HeldLock): void {
    if (this.#unfinished.delete(lock.id)) this.release(lock);
  }

  /** @param legacy the inputs that the new core needs before any claim */
  onRestarted(legacy: readonly Input[] = []): void {
    if (this.#isCoreEnding) {
      this.#unfinished.clear();
      this.#shared.clear();
    }
    this.#isCoreEnding = false;
    this.#claims.askAgain(legacy);
  }

  rejectWaiting(error: LockmeshError): void {
    this.#claims.withdrawAll((call) => call.reject(error));
  }

  /**
   * An exit counts as a release by the holder. No signal aborts and no call rejects, because that
   * might change the exit code. The locks of jobs stay: a peer of version 2 would repeat the fire.
   */
  onExit(hasWorkEnded: boolean): void {
    this.#claims.withdrawAll();
    if (!hasWorkEnded) return;
    for (const lock of [...this.held.values(), ...this.#unfinished.values()]) {
      if (!lock.isOfJob && !lock.isRemembered) this.release(lock);
    }
  }

  /**
   * Rejects the waiting calls, and takes every lock back from its holder. A lock is released once
   * its work has ended. If that takes too long, the voters keep the lock until it expires.
   */
  async close(): Promise<void> {
    const { life, log } = this.#setup;
    this.rejectWaiting(life.closedError('Cannot acquire'));
    for (const lock of [...this.held.values()]) {
      // Abort the holder's signal first: the holder must stop before the next one may start.
      lock.end(life.closedError(`Cannot keep ${describeNames(lock.names)}`));
      // Without a release, the voters keep a remembered lock for one more lease.
      if (!lock.isRemembered) this.#releaseAfterWork(lock);
    }
    if (this.#unfinished.size > 0) await this.#until(() => this.#unfinished.size === 0, workMsMax);
    const names = [...this.#unfinished.values()].flatMap((lock) => lock.names);
    for (const id of [...this.held.keys()]) this.#forget(id);
    if (names.length === 0) return;
    const message =
      `Closing without a release of ${describeNames(names)}: the work has not ended ` +
      `${workMsMax} ms after its signal aborted. Other callers wait for about one lease. ` +
      'Stop the work when its signal aborts, or call close() with a longer drain.';
    log.write('warn', message);
  }

  /** Resolves once no call waits and no holder works, or after `ms`. A peer drains only once. */
  drain(ms: number): Promise<void> {
    return this.#until(() => this.#isDrained(), ms);
  }

  /** A drain waits for `call`, also between its claims. */
  holdDrain<T>(call: Promise<T>): Promise<T> {
    this.#longCalls += 1;
    const end = (): void => {
      this.#longCalls -= 1;
      this.checkIdle();
    };
    call.then(end, end);
    return call;
  }

  /** Makes a drain ignore the locks of the callbacks around the caller, and their waiters. */
  exemptCaller(): void {
    const around = locksAround(this.scope);
    this.#ofClosers.push(...around);
    // A job without overlap also holds the lock of its fire, and shows that name (rule 15.6).
    const fires = around.flatMap((it) => (it instanceof HeldLock && it.isOfJob ? it.name : []));
    for (const lock of fires.length > 0 ? this.held.values() : []) {
      const isOfFire = lock.isOfJob && lock.resources.some(({ name }) => fires.includes(name));
      if (isOfFire) this.#ofClosers.push(lock);
    }
    this.checkIdle();
  }

  #isDrained(): boolean {
    const exempt = this.#ofClosers.filter((lock) => lock.held);
    for (const { resources } of this.#claims.all.values()) {
      if (nameHeldBy(exempt, resources) === undefined) return false;
    }
    for (const lock of this.held.values()) {
      if (!lock.isRemembered && !exempt.includes(lock)) return false;
    }
    return this.#longCalls === 0;
  }

  /** Resolves once `checkIdle` finds `isIdle` true, or after `ms`. */
  #until(isIdle: () => boolean, ms: number): Promise<void> {
    return new Promise((resolve) => {
      const end = (): void => {
        this.#onChange = undefined;
        cancel();
        resolve();
      };
      const cancel = after(this.#setup.runtime, ms, end);
      this.#onChange = () => {
        if (isIdle()) end();
      };
      this.checkIdle();
    });
  }

  checkIdle(): void {
    this.#onChange?.();
  }

  #forget(id: ClaimId): void {
    this.held.delete(id)?.onGone();
    this.callSites?.delete(id);
    this.checkIdle();
  }
}

/**
 * The caller sees a grant some microtasks after it happened. If the call's signal has aborted in
 * between, this releases the lock and throws the reason of the signal.
 */
export function unlessAborted<T>({ signal }: ClaimRequest, outcome: T): T {
  if (signal?.aborted !== true) return outcome;
  if (outcome instanceof HeldLock) void outcome.release();
  throw signal.reason;
}
