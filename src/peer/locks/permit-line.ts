/**
 * The calls of a peer that wait for a permit of one semaphore. The claims belong to the line, not
 * to its calls: the line has at most one claim on each slot, and a grant goes to the oldest call.
 *
 * Each call adds a claim on a slot that is likely free. If too many claims are blocked, the line
 * asks for twice as many slots as before. Under a backlog it so waits for all slots, and asks for
 * each slot again at its grant. The voters then give each slot to the waiting peers in turn.
 */

import { Table } from '../../protocol/collections/table.ts';
import { assert } from '../../protocol/model/assert.ts';
import type { Failure, WaitReport } from '../../protocol/model/output.ts';
import type { PeerContext } from '../driver/peer-context.ts';
import { after } from '../runtime/alarm.ts';
import { type Asker, Call, type CoreAsker } from './call.ts';
import { isBusy } from './failures.ts';
import { HeldLock } from './held-lock.ts';
import { type ClaimRequest, lineRequestOf } from './lock-request.ts';
import type { Slots } from './slots.ts';

/** How many more slots the line asks for when its first claim is blocked. */
const firstWidth = 2;

export class PermitLine implements Asker {
  readonly calls: PermitCalls = new PermitCalls();
  grantCount = 0;
  readonly #context: PeerContext;
  readonly #asker: CoreAsker;
  readonly #slots: Slots;
  /** The call that makes the claim on each slot. */
  readonly #asked = new Map<number, Call>();
  /** The asked slots that no call can expect soon: their claims are blocked, or have failed. */
  readonly #blocked = new Set<number>();
  readonly #failed = new Set<number>();
  #width = firstWidth;

  constructor(context: PeerContext, asker: CoreAsker, slots: Slots) {
    this.#context = context;
    this.#asker = asker;
    this.#slots = slots;
  }

  add(call: Call): void {
    const { runtime } = this.#context;
    const { timeoutMs } = call.request;
    call.askedAt = runtime.monotonic();
    this.calls.add(call);
    this.#fill();
    if (call.isAnswered || timeoutMs === Infinity) return;
    call.atEnd(after(runtime, timeoutMs, () => call.timeOut()));
  }

  withdraw(call: Call): void {
    this.calls.delete(call);
    if (this.calls.size === 0) this.#stopAsking();
  }

  waitReportOf(call: Call): WaitReport {
    const report = this.#asker.waitReportOf(this.#asking().next().value ?? call);
    // Without a quorum, the calls ahead are not the cause.
    if (report.ahead === 0) return report;
    return { ...report, ahead: report.ahead + this.calls.countAheadOf(call) };
  }

  *#asking(): Generator<Call, undefined> {
    for (const asking of this.#asked.values()) if (!asking.isAnswered) yield asking;
  }

  /** How many calls exceed the claims that may be granted soon. */
  get #lack(): number {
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

  /** This peer holds the other slots, and any of them may be the first to become free. */
  #askOthers(): void {
    for (const slot of this.#slots.all()) {
      if (!this.#canAsk) return;
      if (!this.#asked.has(slot)) this.#ask(slot);
    }
  }

  #ask(slot: number): void {
    const asking = new Call(lineRequestOf(this.calls.takeTerms(slot), slot), this.#asker, {
      resolve: (outcome) => {
        if (outcome instanceof HeldLock) this.#onGranted(slot, outcome, asking.request);
        else this.#onFailed(slot, outcome);
      },
      reject: (reason) => {
        for (const call of [...this.calls.values()]) call.abort(reason);
      },
    });
    asking.isOfLine = true;
    asking.onBlocked = () => this.#onBlocked(slot);
    this.#asked.set(slot, asking);
    this.#slots.enter(slot);
    asking.start();
  }

  #onBlocked(slot: number): void {
    this.#blocked.add(slot);
    if (this.#lack <= 0) return;
    const count = Math.max(this.#lack, this.#width);
    this.#width = Math.min(2 * this.#width, this.#slots.count);
    this.#askMore(count);
  }

  #onGranted(slot: number, lock: HeldLock, terms: ClaimRequest): void {
    this.#forget(slot);
    this.#slots.hold(slot, lock);
    this.#width = firstWidth;
    this.grantCount += 1;
    // The cause of a failure may be gone, so the line may ask for one such slot again.
    const [failed] = this.#failed;
    if (failed !== undefined) this.#leave(failed);
    const taker = this.calls.pickTaker(terms, slot);
    taker?.giveUp(lock);
    // The callers begin their work first. But a drain would end if the line had no claim.
    if (this.#asked.size > this.#failed.size) this.#asker.atTurnEnd(this.#fill);
    else this.#fill();
    if (taker === undefined) void lock.release();
  }

  readonly #fill = (): void => this.#askMore(this.#lack);

  #onFailed(slot: number, failures: readonly Failure[]): void {
    const hasNoQuorum = failures[0]?.reason === 'no-quorum';
    this.#failed.add(slot);
    if (hasNoQuorum && !this.#context.mesh.isDivided) return this.#onOutage(failures);
    this.#onBlocked(slot);
    if (this.#failed.size < this.#asked.size) return;
    for (const call of [...this.calls.values()]) call.giveUp(failures);
  }

  /** Each call waits for a quorum as long as a claim of its own would (rule 5.6). */
  #onOutage(failures: readonly Failure[]): void {
    const { mesh, options, runtime } = this.#context;
    const now = runtime.monotonic();
    for (const call of [...this.calls.values()]) {
      const leftMs = call.askedAt + options.prepareTimeoutMs - now;
      const judge = (): void => {
        const report = this.waitReportOf(call);
        if (isBusy({ reason: 'timeout', standing: report }, mesh.options.quorum)) return;
        call.giveUp([{ reason: 'no-quorum', standing: report }]);
      };
      if (leftMs > 0) call.atEnd(after(runtime, leftMs, judge));
      else call.giveUp(failures);
    }
    this.#stopAsking();
  }

  /** Withdraws all claims. If calls remain, the line begins again. */
  #stopAsking(): void {
    if (this.#asked.size === 0) return;
    const asking = [...this.#asking()];
    const slots = [...this.#asked.keys()].map((slot) => [slot, this.#blocked.has(slot)] as const);
    for (const [slot] of slots) this.#forget(slot);
    this.#width = firstWidth;
    // Neither a drain nor the pool may find the line without a claim in between.
    this.#fill();
    for (const [slot, isBlocked] of slots) this.#slots.leave(slot, isBlocked ? 'taken' : 'free');
    this.#asker.withdraw(...asking);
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

/** A line may have thousands of calls, so counts and searches have a limit. */
const aheadMax = 256;

/**
 * The calls in the line of a semaphore, the oldest first. A claim gets its `maxHold` and `linger`
 * when it is made, so only a call with these terms can take it. Each call therefore gives its terms
 * to one claim. If all calls have the same terms, the oldest call takes each grant.
 */
class PermitCalls {
  readonly #all = new Table<number, Call>();
  /** The calls whose terms no claim has got yet. */
  readonly #unasked = new Table<number, Call>();
  /** How often each slot has passed the oldest call, in the order of the first passes. */
  readonly #passes = new Map<number, number>();

  get size(): number {
    return this.#all.size;
  }

  values(): IterableIterator<Call> {
    return this.#all.values();
  }

  add(call: Call): void {
    this.#all.set(call.number, call);
    this.#unasked.set(call.number, call);
  }

  delete(call: Call): void {
    if (this.#passes.size > 0 && call === this.#all.firstValue()) this.#passes.clear();
    this.#all.delete(call.number);
    this.#unasked.delete(call.number);
  }

  /** The terms for a new claim on a slot. */
  takeTerms(slot: number): ClaimRequest {
    const unasked = this.#isOwedToOldest(slot) ? undefined : this.#unasked.firstValue();
    const call = unasked ?? this.#all.firstValue();
    assert(call !== undefined, 'only a line with calls makes claims');
    this.#unasked.delete(call.number);
    return call.request;
  }

  /**
   * The claim of the oldest call may wait for a slot that is held for long. So that call also asks
   * for the first slot that passes it, and for each slot that passes it twice. If it asked for all
   * that pass it once, many grants would find no call with their terms.
   */
  #isOwedToOldest(slot: number): boolean {
    const count = this.#passes.get(slot) ?? 0;
    return count > 1 || (count === 1 && this.#passes.keys().next().value === slot);
  }

  /** The oldest call that can take the grant of a slot with these terms. */
  pickTaker(terms: ClaimRequest, slot: number): Call | undefined {
    const taker = this.#oldestWith(terms);
    if (taker !== this.#all.firstValue()) this.#passes.set(slot, (this.#passes.get(slot) ?? 0) + 1);
    return taker;
  }

  #oldestWith({ lingerMs, maxHoldMs }: ClaimRequest): Call | undefined {
    // If the call that gave the terms has ended, an unasked call may have the same.
    let left = this.#all.size - this.#unasked.size + aheadMax;
    for (const call of this.#all.values()) {
      if (call.request.maxHoldMs === maxHoldMs && call.request.lingerMs === lingerMs) return call;
      if (--left === 0) break;
    }
    return undefined;
  }

  /** Far back, it counts all other calls. */
  countAheadOf(call: Call): number {
    let ahead = 0;
    for (const other of this.#all.values()) if (other === call || ++ahead > aheadMax) break;
    return ahead > aheadMax ? this.size - 1 : ahead;
  }
}
