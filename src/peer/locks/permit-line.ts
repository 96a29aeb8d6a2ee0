/**
 * The calls of a peer that wait for a permit of one semaphore. The claims belong to the line, not
 * to its calls: the line has at most one claim on each slot, and a grant goes to the oldest call.
 *
 * Each call adds a claim on a slot that is likely free. If too many claims are blocked, the line
 * asks for twice as many slots as before. Under a backlog it so waits for all slots, and asks for
 * each slot again at its grant. The voters then give each slot to the waiting peers in turn.
 */

import type { Failure, WaitReport } from '../../protocol/model/output.ts';
import type { PeerContext } from '../driver/peer-context.ts';
import { after } from '../runtime/alarm.ts';
import { type Asker, Call } from './call.ts';
import { isBusy } from './failures.ts';
import { HeldLock } from './held-lock.ts';
import { type ClaimRequest, lineRequestOf } from './lock-request.ts';
import { PermitCalls } from './permit-calls.ts';
import type { Slots } from './slots.ts';
import type { WaitingClaims } from './waiting-claims.ts';

export interface LineSetup extends Pick<PeerContext, 'mesh' | 'options' | 'runtime'> {
  readonly claims: WaitingClaims;
}

/** How many more slots the line asks for when its first claim is blocked. */
const firstWidth = 2;

export class PermitLine implements Asker {
  readonly calls: PermitCalls = new PermitCalls();
  grantCount = 0;
  readonly #setup: LineSetup;
  readonly #slots: Slots;
  /** The call that makes the claim on each slot. */
  readonly #asked = new Map<number, Call>();
  /** The asked slots that no call can expect soon: their claims are blocked, or have failed. */
  readonly #blocked = new Set<number>();
  readonly #failed = new Set<number>();
  #width = firstWidth;

  constructor(setup: LineSetup, slots: Slots) {
    this.#setup = setup;
    this.#slots = slots;
  }

  add(call: Call): void {
    const { runtime } = this.#setup;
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

  standingOf(call: Call): WaitReport {
    const standing = this.#setup.claims.standingOf(this.#asking().next().value ?? call);
    // Without a quorum, the calls ahead are not the cause.
    if (standing.ahead === 0) return standing;
    return { ...standing, ahead: standing.ahead + this.calls.countAheadOf(call) };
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
      const slot = this.#slots.likelyFree();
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
    const asking = new Call(lineRequestOf(this.calls.nextTerms(slot), slot), this.#setup.claims, {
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
    const taker = this.calls.takerOf(terms, slot);
    taker?.giveUp(lock);
    // The callers begin their work first. But a drain would end if the line had no claim.
    if (this.#asked.size > this.#failed.size) this.#setup.claims.atTurnEnd(this.#fill);
    else this.#fill();
    if (taker === undefined) void lock.release();
  }

  readonly #fill = (): void => this.#askMore(this.#lack);

  #onFailed(slot: number, failures: readonly Failure[]): void {
    const hasNoQuorum = failures[0]?.reason === 'no-quorum';
    this.#failed.add(slot);
    if (hasNoQuorum && !this.#setup.mesh.isDivided) return this.#onOutage(failures);
    this.#onBlocked(slot);
    if (this.#failed.size < this.#asked.size) return;
    for (const call of [...this.calls.values()]) call.giveUp(failures);
  }

  /** Each call waits for a quorum as long as a claim of its own would (rule 5.6). */
  #onOutage(failures: readonly Failure[]): void {
    const { mesh, options, runtime } = this.#setup;
    const now = runtime.monotonic();
    for (const call of [...this.calls.values()]) {
      const leftMs = call.askedAt + options.prepareTimeoutMs - now;
      const judge = (): void => {
        const standing = this.standingOf(call);
        if (isBusy({ reason: 'timeout', standing }, mesh.options.quorum)) return;
        call.giveUp([{ reason: 'no-quorum', standing }]);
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
    this.#setup.claims.withdraw(...asking);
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
