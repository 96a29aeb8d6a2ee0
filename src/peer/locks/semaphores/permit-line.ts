/**
 * Queues one peer's calls that are waiting for a permit from one semaphore. Each permit is a lock,
 * called a slot. Claims belong to the queue (the line) rather than to individual calls: the line
 * has at most one claim per slot, and each grant goes to the oldest call.
 *
 * Each call adds a claim on a slot that is likely to be free. If too many claims are blocked, the
 * line requests twice as many slots as before. Under a backlog, it therefore waits for all slots,
 * and requests each slot again as soon as it is granted. The voters then grant each slot to the
 * waiting peers in turn.
 *
 * On a nearly full semaphore, the line empties and refills all the time. It then keeps its claims
 * between calls, because each call would otherwise request all slots and withdraw all but one.
 */

import { lastLeadMs, nextRefreshAt } from '../../../protocol/coordinator/refreshes.ts';
import type { Failure, WaitReport } from '../../../protocol/model/output.ts';
import type { PeerContext } from '../../driver/peer-context.ts';
import { after } from '../../runtime/alarm.ts';
import { Call, type CallHandler, type CoreCallHandler } from '../call.ts';
import { isBusy } from '../failures.ts';
import { HeldLock } from '../held-lock.ts';
import { type ClaimRequest, lineRequestOf } from '../lock-request.ts';
import { hasSameTerms, PermitCalls } from './permit-calls.ts';
import type { Slots } from './slots.ts';

/** Number of additional slots that the line requests when its first claim is blocked. */
const firstWidth = 2;

/** Up to this many claims are cheap to repeat, so an empty line does not keep them. */
const cheapClaimsMax = 32;

/** How long an empty line keeps its claims after a call had to wait. */
const keepMs = 1_000;

export class PermitLine implements CallHandler {
  readonly calls: PermitCalls = new PermitCalls();
  grantCount = 0;
  readonly #context: PeerContext;
  readonly #coreHandler: CoreCallHandler;
  readonly #slots: Slots;
  /** The line's internal call for each requested slot. */
  readonly #asked = new Map<number, Call>();
  /** Requested slots that are unlikely to be granted soon: their claims are blocked or failed. */
  readonly #blocked = new Set<number>();
  readonly #failed = new Set<number>();
  #width = firstWidth;
  /** When the line was last emptied by a grant that it had waited for. */
  #waitedAt = -Infinity;
  #keepsUntil = -Infinity;
  #refreshedAt = -Infinity;
  /** Cancels the timer that withdraws the kept claims. Set only while the line keeps claims. */
  #cancelExpiry: (() => void) | null = null;

  constructor(context: PeerContext, coreHandler: CoreCallHandler, slots: Slots) {
    this.#context = context;
    this.#coreHandler = coreHandler;
    this.#slots = slots;
  }

  add(call: Call): void {
    const { runtime } = this.#context;
    const { timeoutMs } = call.request;
    call.askedAt = runtime.monotonic();
    this.calls.add(call);
    if (this.#cancelExpiry !== null) this.#reuseClaims(call);
    this.#fill();
    if (call.isSettled || timeoutMs === Infinity) return;
    this.#timeOutAt(call, call.askedAt + timeoutMs);
  }

  /** The line's claims have no timeout, so the core cannot schedule their refreshes (rule 5.12). */
  #timeOutAt(call: Call, deadline: number): void {
    const { runtime } = this.#context;
    const onTimer = (): void => {
      if (runtime.monotonic() >= deadline) return call.timeOut();
      this.#timeOutAt(call, deadline);
      this.#refreshReport();
    };
    const now = runtime.monotonic();
    call.addCleanUp(after(runtime, nextRefreshAt(deadline, now) - now, onTimer));
  }

  /** Refreshes the claim that `waitReportOf` describes, once for calls that time out together. */
  #refreshReport(): void {
    const { core, runtime } = this.#context;
    const now = runtime.monotonic();
    const claim = this.#asking().next().value?.claims[0];
    if (claim === undefined || now < this.#refreshedAt + lastLeadMs) return;
    this.#refreshedAt = now;
    core.driver.dispatch({ type: 'refresh', claim });
  }

  withdraw(call: Call): void {
    this.calls.delete(call);
    this.withdrawKeptClaims();
  }

  withdrawKeptClaims(): void {
    if (this.calls.size === 0) this.#stopAsking();
  }

  waitReportOf(call: Call): WaitReport {
    const report = this.#coreHandler.waitReportOf(this.#asking().next().value ?? call);
    // With no round ahead, the call is waiting for a quorum, not for the earlier calls in the line.
    if (report.ahead === 0) return report;
    return { ...report, ahead: report.ahead + this.calls.countAheadOf(call) };
  }

  *#asking(): Generator<Call, undefined> {
    for (const asking of this.#asked.values()) if (!asking.isSettled) yield asking;
  }

  /** Number of waiting calls minus the number of claims that may be granted soon. */
  get #shortfall(): number {
    return this.calls.size - (this.#asked.size - this.#blocked.size);
  }

  get #canAsk(): boolean {
    return this.calls.size > 0 && this.#asked.size < this.#slots.count;
  }

  #askMore(count: number): void {
    for (let left = count; left > 0 && this.#canAsk; left--) {
      const slot = this.#slots.pickFree();
      if (slot === undefined) return this.#askOthers();
      this.#ask(slot);
    }
  }

  /** Requests all remaining slots. This peer holds them, and any of them may be released first. */
  #askOthers(): void {
    for (const slot of this.#slots.all()) {
      if (!this.#canAsk) return;
      if (!this.#asked.has(slot)) this.#ask(slot);
    }
  }

  #ask(slot: number): void {
    const asking = new Call(lineRequestOf(this.calls.takeTerms(slot), slot), this.#coreHandler, {
      resolve: (outcome) => {
        if (outcome instanceof HeldLock) this.#onGranted(slot, outcome, asking.request);
        else this.#onFailed(slot, outcome);
      },
      reject: (reason) => {
        for (const call of [...this.calls.values()]) call.abort(reason);
      },
    });
    asking.isMadeByLine = true;
    asking.onBlocked = () => this.#onBlocked(slot);
    this.#asked.set(slot, asking);
    this.#slots.enter(slot);
    asking.start();
  }

  #onBlocked(slot: number): void {
    this.#blocked.add(slot);
    if (this.#shortfall <= 0) return;
    const count = Math.max(this.#shortfall, this.#width);
    this.#width = Math.min(2 * this.#width, this.#slots.count);
    this.#askMore(count);
  }

  #onGranted(slot: number, lock: HeldLock, terms: ClaimRequest): void {
    const hasWaited = this.#blocked.has(slot);
    this.#forget(slot);
    this.#slots.hold(slot, lock);
    this.#width = firstWidth;
    this.grantCount += 1;
    // The cause of an earlier failure may be gone, so allow one failed slot to be retried.
    const [failed] = this.#failed;
    if (failed !== undefined) this.#leave(failed);
    const taker = this.calls.pickTaker(terms, slot);
    if (taker !== undefined) {
      this.calls.delete(taker);
      if (this.calls.size === 0) this.#onEmptied(hasWaited);
      // The line claims its slots for no particular caller.
      lock.grant.isForFinalRun = taker.request.isForFinalRun === true;
      taker.resolve(lock);
    } else if (this.#asked.size === 0) this.#endKeeping();
    // Defer new claims so that the callers can start their work first. If no claim is pending,
    // refill immediately, or a drain would consider the line idle and finish.
    if (this.#asked.size > this.#failed.size) this.#coreHandler.atTurnEnd(this.#fill);
    else this.#fill();
    if (taker === undefined) void lock.release();
  }

  /**
   * Keeps the claims only if calls wait repeatedly. A kept claim blocks its slot while this peer is
   * busy or paused, which is not worth it for an occasional call.
   */
  #onEmptied(hasWaited: boolean): void {
    const { lifecycle, runtime } = this.#context;
    const mayKeep = this.#asked.size > cheapClaimsMax && this.#failed.size === 0;
    if (!mayKeep || lifecycle.state !== 'open') return this.#stopAsking();
    const now = runtime.monotonic();
    if (hasWaited) {
      if (now < this.#waitedAt + keepMs) this.#keepsUntil = now + keepMs;
      this.#waitedAt = now;
    }
    if (now >= this.#keepsUntil) return this.#stopAsking();
    this.#cancelExpiry = after(runtime, this.#keepsUntil - now, () => this.#stopAsking());
  }

  /** A call cannot take the grant of a claim with different terms, and would lose its turn. */
  #reuseClaims({ request }: Call): void {
    this.#endKeeping();
    const fits = [...this.#asked.values()].every((it) => hasSameTerms(it.request, request));
    if (!fits) this.#stopAsking();
  }

  #endKeeping(): void {
    this.#cancelExpiry?.();
    this.#cancelExpiry = null;
  }

  readonly #fill = (): void => this.#askMore(this.#shortfall);

  #onFailed(slot: number, failures: readonly Failure[]): void {
    if (this.calls.size === 0) return this.#stopAsking();
    const hasNoQuorum = failures[0]?.reason === 'no-quorum';
    this.#failed.add(slot);
    if (hasNoQuorum && !this.#context.mesh.isDivided) return this.#onOutage(failures);
    this.#onBlocked(slot);
    if (this.#failed.size < this.#asked.size) return;
    for (const call of [...this.calls.values()]) call.giveUp(failures);
  }

  /** Handles a missing quorum. Each call waits as long as its own claim would (rule 5.6). */
  #onOutage(failures: readonly Failure[]): void {
    const { mesh, options, runtime } = this.#context;
    const now = runtime.monotonic();
    for (const call of [...this.calls.values()]) {
      const leftMs = call.askedAt + options.prepareTimeoutMs - now;
      const checkQuorum = (): void => {
        const report = this.waitReportOf(call);
        if (isBusy({ reason: 'timeout', standing: report }, mesh.options.quorum)) return;
        call.giveUp([{ reason: 'no-quorum', standing: report }]);
      };
      if (leftMs > 0) call.addCleanUp(after(runtime, leftMs, checkQuorum));
      else call.giveUp(failures);
    }
    this.#stopAsking();
  }

  /** Withdraws all claims, and starts over if any calls remain. */
  #stopAsking(): void {
    this.#endKeeping();
    if (this.#asked.size === 0) return;
    const asking = [...this.#asking()];
    const slots = [...this.#asked.keys()].map((slot) => [slot, this.#blocked.has(slot)] as const);
    for (const [slot] of slots) this.#forget(slot);
    this.#width = firstWidth;
    // Refill before withdrawing, or a drain or the pool would briefly see the line as idle.
    this.#fill();
    for (const [slot, isBlocked] of slots) this.#slots.leave(slot, isBlocked ? 'taken' : 'free');
    this.#coreHandler.withdraw(...asking);
  }

  #leave(slot: number): void {
    this.#forget(slot);
    this.#slots.leave(slot, 'taken');
  }

  #forget(slot: number): void {
    this.#asked.delete(slot);
    this.#blocked.delete(slot);
    this.#failed.delete(slot);
  }
}
