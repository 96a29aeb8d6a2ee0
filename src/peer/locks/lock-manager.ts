/**
 * Turns the calls of an application into claims of the core, and the core's answers into locks or
 * errors. A call with invalid arguments rejects, and never throws.
 *
 *     call ──▶ waiting ──granted──▶ held ──released, lost, taken back──▶ gone
 *                 └──failed, aborted, rejected──▶ gone
 */

import { Table } from '../../protocol/collections/table.ts';
import { unreachable } from '../../protocol/model/assert.ts';
import { type ClaimId, claimId } from '../../protocol/model/ids.ts';
import type { Resource } from '../../protocol/model/message.ts';
import type { Failure } from '../../protocol/model/output.ts';
import type { LockLostError, LockmeshError, LostReason } from '../api/errors.ts';
import type { AcquireOptions } from '../api/lock.ts';
import type { ClaimOutput } from '../driver/driver-events.ts';
import type { Core } from '../driver/driver-supervisor.ts';
import type { PeerContext } from '../driver/peer-context.ts';
import type { VoterView } from '../events/missing-quorum.ts';
import { describeNames } from '../options/call-checks.ts';
import { Alarm } from '../runtime/alarm.ts';
import { listen } from '../runtime/listen.ts';
import { type HeldByCaller, locksAround, nameHeldBy } from '../runtime/reentrancy.ts';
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
  whyNotStolen,
} from './lock-request.ts';
import { isTraced, traceAcquire } from './tracing.ts';

export interface LockManagerSetup extends Omit<PeerContext, 'durable'> {
  readonly core: Core;
  readonly voters: () => readonly VoterView[];
  /** What discovery waits for, if the peer has no quorum. */
  readonly whyNoMesh?: () => string | null;
  /** Called for each lost lock, after its signal has aborted. */
  readonly onLost: (lock: HeldLock, error: LockLostError) => void;
}

/** The first grant of a call, or the failures of all its claims. */
type Outcome = HeldLock | readonly Failure[];

/** A call has one claim. A call for any of several names has one claim for each name. */
interface WaitingCall {
  readonly request: ClaimRequest;
  /** The id of the first claim. The ids of the other claims follow it without a gap. */
  readonly first: ClaimId;
  /** All claims of a call for any of several names; `null` for other calls. */
  readonly alternatives: readonly ClaimId[] | null;
  readonly callSite: CallSite | null;
  readonly resolve: (outcome: Outcome) => void;
  readonly reject: (reason: unknown) => void;
  readonly stopListening: (() => void) | null;
  failures: Failure[] | null;
  isAnswered: boolean;
  /** When the call was made, by the monotonic clock. */
  askedAt: number;
  /** The same moment, in milliseconds since 1970. */
  since: number;
}

/** How long `close` waits for callbacks after it has aborted their signals. */
const workMsMax = 1_000;

export class LockManager implements LockKeeper {
  readonly core: Core;
  readonly scope: CallbackScope;
  /** In the order of the grants. `Unreleased` replaces the objects of long-held locks. */
  readonly held: Table<ClaimId, HeldLock> = new Table();
  /** `null` until a caller forgets a release, because a call site doubles the cost of a call. */
  callSites: Map<ClaimId, CallSite> | null = null;
  grantCount = 0;
  readonly #setup: LockManagerSetup;
  /** The call of each undecided claim, in the order of the calls. */
  readonly #waiting = new Table<ClaimId, WaitingCall>();
  #nextClaim = 1;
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
  }

  get waitingCount(): number {
    return this.#waiting.size;
  }

  /** Counts calls, not claims. The candidates of an election wait on purpose, and do not count. */
  countWaitingCalls(): number {
    const calls = new Set(this.#waiting.values());
    return [...calls].filter(({ request }) => !request.isCampaign).length;
  }

  waitingSince(claim: ClaimId): number | undefined {
    return this.#waiting.get(claim)?.since;
  }

  waitingClaims(): readonly { resources: readonly Resource[]; since: number }[] {
    return Array.from(this.#waiting, ([claim, call]) => {
      return { resources: resourcesOf(claim, call), since: call.since };
    });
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
      return this.obtain(tryRequestOf(names, options), true);
    } catch (error) {
      return Promise.reject(error);
    }
  }

  acquireAny(names: unknown, options?: unknown, hasWaited = false): Promise<HeldLock> {
    try {
      return this.obtain(this.scope.withHolding({ ...anyRequestOf(names, options), hasWaited }));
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
    // A call that has waited in a semaphore's line is measured there.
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
    const answer = await this.#wait(request);
    const { announced } = this.core.driver;
    if (announced !== null) await announced;
    const outcome = unlessAborted(request, answer);
    if (outcome instanceof HeldLock) return outcome;
    const { members: hasMembers, quorum, replicas } = mesh.options;
    const failure = nullIfBusy
      ? outcome.find((each) => !isBusy(each, quorum))
      : nearestToGrant(outcome);
    if (failure === undefined) return null;
    const isDivided = replicas < mesh.options.voters.length;
    const now = { voters: voters(), wallMs: runtime.wall(), whyNoMesh: whyNoMesh?.() ?? null };
    throw errorOf(failure, { request, quorum, hasMembers, isDivided, ...now });
  }

  #wait(request: ClaimRequest): Promise<Outcome> {
    const { isAny, resources, signal } = request;
    if (signal?.aborted === true) return Promise.reject(signal.reason);
    const first = claimId(this.#nextClaim);
    const count = isAny ? resources.length : 1;
    this.#nextClaim += count;
    return new Promise((resolve, reject) => {
      const call: WaitingCall = {
        request,
        first,
        alternatives: isAny ? resources.map((_, index) => claimId(first + index)) : null,
        callSite: this.callSites && captureCallSite(),
        resolve,
        reject,
        stopListening: listen(signal, (reason) => this.#abort(call, reason)),
        failures: null,
        isAnswered: false,
        // `#ask` may replace the core after a pause, and the call has not waited by then.
        askedAt: Infinity,
        since: 0,
      };
      // If the core grants a claim at once, the later alternatives are not needed.
      for (let index = 0; index < count && !call.isAnswered; index++) {
        const claim = claimId(first + index);
        this.#waiting.set(claim, call);
        this.#ask(claim, call, 0);
      }
      // It takes time to read the clocks, and the driver has just read them.
      const { now, wall } = this.core.driver.time;
      call.askedAt = now;
      call.since = wall;
    });
  }

  #ask(claim: ClaimId, call: WaitingCall, waitedMs: number): void {
    const { options } = this.#setup;
    const { alternatives, request } = call;
    const { holding, isGuess, maxHoldMs, patience, value = null } = request;
    // A non-blocking claim waits only for the voters' answers, even if this peer is not ready.
    const timeoutMs = patience === 'try' ? options.prepareTimeoutMs : request.timeoutMs;
    this.core.driver.tell({
      type: 'acquire',
      claim,
      resources: resourcesOf(claim, call),
      patience,
      timeoutMs: Math.max(0, timeoutMs - waitedMs),
      maxHoldMs,
      lingerMs: request.lingerMs ?? options.lingerMs,
      value,
      ...(holding && { holding }),
      ...(isGuess && { isGuess }),
      ...(alternatives && { alternatives }),
    });
  }

  onOutput(output: ClaimOutput): void {
    switch (output.type) {
      case 'granted':
        return this.#grant(output.claim, output.token);
      case 'failed':
        return this.#fail(output.claim, output.failure);
      case 'lost':
        return this.#lose(output.claim, output.reason);
      case 'wanted':
        return this.held.get(output.claim)?.onContended();
      default:
        return unreachable(output);
    }
  }

  #grant(claim: ClaimId, token: number): void {
    // The next core gets the claim again, or the call rejects.
    if (this.#isCoreEnding) return;
    const call = this.#waiting.delete(claim);
    if (call === undefined) return this.core.driver.tell({ type: 'release', claim });
    markAnswered(call);
    const at = this.core.driver.time.wall;
    const { shownAs } = call.request;
    const lock = new HeldLock(this, resourcesOf(claim, call), { claim, token, at, shownAs });
    if (call.callSite !== null) this.callSites?.set(claim, call.callSite);
    this.held.set(claim, lock);
    this.grantCount += 1;
    if (call.alternatives !== null) this.#withdraw(call.alternatives);
    call.resolve(lock);
  }

  #fail(claim: ClaimId, failure: Failure): void {
    const call = this.#waiting.delete(claim);
    if (call === undefined) return;
    call.failures ??= [];
    call.failures.push(failure);
    if (call.failures.length < (call.alternatives?.length ?? 1)) return;
    markAnswered(call);
    call.resolve(call.failures);
    this.checkIdle();
  }

  #lose(claim: ClaimId, reason: LostReason, cause?: unknown): void {
    const lock = this.held.get(claim);
    if (lock === undefined) return;
    this.#unfinished.delete(claim);
    this.#forget(claim);
    const error = lostError(lock, reason, { cause, interruption: this.core.driver.interruption });
    lock.end(error);
    this.#setup.onLost(lock.original, error);
  }

  release(claim: ClaimId): void {
    this.#forget(claim);
    this.core.driver.tell({ type: 'release', claim });
  }

  deadlineOf(claim: ClaimId): number {
    const validForMs = this.core.driver.validForMs(claim);
    return validForMs > 0 ? Math.floor(this.#setup.runtime.wall() + validForMs) : 0;
  }

  reportLoss(claim: ClaimId): void {
    this.core.driver.tell({ type: 'wake' });
    // The wake-up usually reports the loss. If not, `lock.held` must still stay false.
    if (!this.held.has(claim) || this.core.driver.holds(claim)) return;
    this.core.driver.tell({ type: 'release', claim });
    this.#lose(claim, 'lease');
  }

  /** The core ends, so every lock is lost. */
  loseAll(reason: LostReason, cause?: unknown): void {
    this.#isCoreEnding = true;
    for (const [claim, lock] of [...this.held]) {
      this.#lose(claim, reason, cause);
      this.#releaseAfterWork(claim, lock);
    }
  }

  #releaseAfterWork(claim: ClaimId, lock: HeldLock): void {
    if (lock.hasWork && !lock.isReleased) this.#unfinished.set(claim, lock);
    else this.release(claim);
  }

  onWorkEnded(claim: ClaimId): void {
    if (this.#unfinished.delete(claim)) this.release(claim);
  }

  /** Gives the waiting claims to the new core, in their order. */
  onRestarted(): void {
    this.#isCoreEnding = false;
    this.#unfinished.clear();
    const { now } = this.core.driver.time;
    for (const [claim, call] of [...this.#waiting]) {
      // A peer with discover learns the options in force only when it joins (rule 13.20).
      const isSteal = call.request.patience === 'steal';
      const why = isSteal ? whyNotStolen(call.request, this.#setup.mesh.allowsSteal) : null;
      if (why === null) this.#ask(claim, call, Math.max(0, now - call.askedAt));
      else this.#abort(call, new TypeError(`Cannot acquire: ${why}`));
    }
  }

  rejectWaiting(error: LockmeshError): void {
    // The newest claim ends first, because no other claim of this peer waits behind it.
    for (const call of this.#withdraw([...this.#waiting.keys()].reverse())) call.reject(error);
  }

  /**
   * Rejects the waiting calls, and takes every lock back from its holder. A lock is released once
   * its work has ended. If that takes too long, the voters keep the lock until it expires.
   */
  async close(): Promise<void> {
    const { life, log } = this.#setup;
    this.rejectWaiting(life.closedError('Cannot acquire'));
    for (const [claim, lock] of [...this.held]) {
      // Abort the holder's signal first: the holder must stop before the next one may start.
      lock.end(life.closedError(`Released ${describeNames(lock.names)}`));
      // Without a release, the voters keep a remembered lock for one more lease.
      if (!lock.isRemembered) this.#releaseAfterWork(claim, lock);
    }
    if (this.#unfinished.size > 0) await this.#until(() => this.#unfinished.size === 0, workMsMax);
    const names = [...this.#unfinished.values()].flatMap((lock) => lock.names);
    for (const claim of [...this.held.keys()]) this.#forget(claim);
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
    return call.finally(() => {
      this.#longCalls -= 1;
      this.checkIdle();
    });
  }

  /** Makes a drain ignore the locks of the callbacks around the caller, and their waiters. */
  exemptCaller(): void {
    this.#ofClosers.push(...locksAround(this.scope));
    this.checkIdle();
  }

  #isDrained(): boolean {
    const exempt = this.#ofClosers.filter((lock) => lock.held);
    for (const [claim, call] of this.#waiting) {
      if (nameHeldBy(exempt, resourcesOf(claim, call)) === undefined) return false;
    }
    for (const lock of this.held.values()) {
      if (!lock.isRemembered && !exempt.includes(lock)) return false;
    }
    return this.#longCalls === 0;
  }

  /** Resolves once `checkIdle` finds `isIdle` true, or after `ms`. */
  #until(isIdle: () => boolean, ms: number): Promise<void> {
    const { runtime } = this.#setup;
    const deadline = runtime.monotonic() + ms;
    return new Promise((resolve) => {
      const end = (): void => {
        this.#onChange = undefined;
        alarm.cancel();
        resolve();
      };
      const alarm = new Alarm(runtime, () => {
        if (runtime.monotonic() >= deadline) end();
        else alarm.set(deadline);
      });
      alarm.set(deadline);
      this.#onChange = () => {
        if (isIdle()) end();
      };
      this.checkIdle();
    });
  }

  checkIdle(): void {
    this.#onChange?.();
  }

  #abort(call: WaitingCall, reason: unknown): void {
    markAnswered(call);
    this.#withdraw(call.alternatives ?? [call.first]);
    call.reject(reason);
  }

  /** Forgets all these claims before it releases any, because a release may grant another claim. */
  #withdraw(claims: readonly ClaimId[]): Iterable<WaitingCall> {
    const calls = new Map<ClaimId, WaitingCall>();
    for (const claim of claims) {
      const call = this.#waiting.delete(claim);
      if (call === undefined) continue;
      markAnswered(call);
      calls.set(claim, call);
    }
    for (const claim of calls.keys()) this.core.driver.tell({ type: 'release', claim });
    this.checkIdle();
    return calls.values();
  }

  #forget(claim: ClaimId): void {
    this.held.delete(claim);
    this.callSites?.delete(claim);
    this.checkIdle();
  }
}

function resourcesOf(claim: ClaimId, { first, request }: WaitingCall): readonly Resource[] {
  const index = claim - first;
  return request.isAny ? request.resources.slice(index, index + 1) : request.resources;
}

function markAnswered(call: WaitingCall): void {
  call.isAnswered = true;
  call.stopListening?.();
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
