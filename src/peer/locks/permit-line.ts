/**
 * The calls of a peer that wait for a permit of one semaphore. The claims belong to the line, not
 * to its calls: the line has at most one claim on each slot, and a grant goes to the oldest call.
 *
 * Each call adds a claim on a slot that is likely free. If too many claims are blocked, the line
 * asks for twice as many slots as before. Under a backlog it so waits for all slots, and asks for
 * each slot again at its grant. The voters then give each slot to the waiting peers in turn.
 */

import { Table } from '../../protocol/collections/table.ts';
import type { Failure, WaitReport } from '../../protocol/model/output.ts';
import type { PeerContext } from '../driver/peer-context.ts';
import { after } from '../runtime/alarm.ts';
import { type Asker, Call } from './call.ts';
import { HeldLock } from './held-lock.ts';
import { type ClaimRequest, slotsRequestOf } from './lock-request.ts';
import type { Slots } from './slots.ts';
import type { WaitingClaims } from './waiting-claims.ts';

export interface LineSetup extends Pick<PeerContext, 'mesh' | 'runtime'> {
  readonly claims: WaitingClaims;
}

/** How many more slots the line asks for when its first claim is blocked. */
const firstWidth = 2;

/** Thousands of calls may time out together, so each counts at most so many calls ahead. */
const aheadMax = 256;

export class PermitLine implements Asker {
  /** By their numbers, the oldest first. */
  readonly calls: Table<number, Call> = new Table();
  readonly #setup: LineSetup;
  readonly #slots: Slots;
  /** The call that makes the claim on each slot. */
  readonly #asked = new Map<number, Call>();
  /** The asked slots that no call can expect soon: their claims are blocked, or have failed. */
  readonly #blocked = new Set<number>();
  readonly #failed = new Map<number, readonly Failure[]>();
  #width = firstWidth;

  constructor(setup: LineSetup, slots: Slots) {
    this.#setup = setup;
    this.#slots = slots;
  }

  add(call: Call): void {
    this.calls.set(call.number, call);
    this.#askMore(call, this.#lack);
    const { timeoutMs } = call.request;
    if (call.isAnswered || timeoutMs === Infinity) return;
    call.atEnd(after(this.#setup.runtime, timeoutMs, () => call.timeOut()));
  }

  withdraw(call: Call): void {
    this.calls.delete(call.number);
    if (this.calls.size === 0) this.#stopAsking();
  }

  standingOf(call: Call): WaitReport {
    const asking = this.#asking().next().value ?? call;
    const standing = this.#setup.claims.standingOf(asking);
    let ahead = 0;
    for (const other of this.calls.values()) if (other === call || ++ahead > aheadMax) break;
    if (ahead > aheadMax) ahead = this.calls.size - 1;
    // Without a quorum, the calls ahead are not the cause.
    return standing.ahead === 0 ? standing : { ...standing, ahead: standing.ahead + ahead };
  }

  *#asking(): Generator<Call, undefined> {
    for (const asking of this.#asked.values()) if (!asking.isAnswered) yield asking;
  }

  /** How many calls exceed the claims that may be granted soon. */
  get #lack(): number {
    return this.calls.size - (this.#asked.size - this.#blocked.size);
  }

  /**
   * Asks for `count` more slots, with the options of `call`.
   *
   * @param last the slot of the latest grant
   */
  #askMore(call: Call | undefined, count: number, last?: number): void {
    const slots = this.#slots;
    const goesOn = (): boolean => this.calls.size > 0 && this.#asked.size < slots.count;
    for (let left = count; call !== undefined && left > 0 && goesOn(); left--) {
      const free = slots.likelyFree();
      if (free !== undefined) this.#ask(free, call.request);
      // This peer holds the other slots, and any of them may be the first to become free.
      else {
        for (const slot of slots.all(last)) {
          if (!goesOn()) return;
          if (!this.#asked.has(slot)) this.#ask(slot, call.request);
        }
      }
    }
  }

  #ask(slot: number, terms: ClaimRequest): void {
    const request = { ...slotsRequestOf(terms, [slot]), timeoutMs: Infinity, signal: undefined };
    const asking = new Call(request, this.#setup.claims, {
      resolve: (outcome) => {
        if (outcome instanceof HeldLock) this.#onGranted(slot, outcome, request);
        else this.#onFailed(slot, outcome);
      },
      reject: (reason) => this.#endCalls((call) => call.reject(reason)),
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
    this.#askMore(this.calls.firstValue(), count);
  }

  #onGranted(slot: number, lock: HeldLock, terms: ClaimRequest): void {
    this.#forget(slot);
    this.#slots.hold(slot, lock);
    this.#width = firstWidth;
    // The cause of a failure may be gone.
    const [failed] = this.#failed.keys();
    if (failed !== undefined) {
      this.#forget(failed);
      this.#slots.leave(failed, false);
    }
    const taker = this.#takerOf(terms);
    taker?.giveUp(lock);
    // A drain would end if the line had calls and no claim, so the release comes last.
    this.#askMore(this.calls.firstValue(), this.#lack, slot);
    if (taker === undefined) void lock.release();
  }

  /** The oldest call that can use a claim. `maxHold` and `linger` are fixed when it is made. */
  #takerOf({ lingerMs, maxHoldMs }: ClaimRequest): Call | undefined {
    let left = this.#slots.count;
    for (const call of this.calls.values()) {
      if (call.request.maxHoldMs === maxHoldMs && call.request.lingerMs === lingerMs) return call;
      if (--left === 0) break;
    }
    return undefined;
  }

  /** The calls fail together, as the followers of a claim do (rule 8.5). */
  #onFailed(slot: number, failures: readonly Failure[]): void {
    this.#failed.set(slot, failures);
    const isOutage = failures[0]?.reason === 'no-quorum' && !this.#setup.mesh.isDivided;
    if (!isOutage) this.#onBlocked(slot);
    if (isOutage || this.#failed.size === this.#asked.size) {
      this.#endCalls((call) => call.resolve(failures));
    }
  }

  #endCalls(answer: (call: Call) => void): void {
    for (const call of this.calls.values()) answer(call);
    this.calls.clear();
    this.#stopAsking();
  }

  #stopAsking(): void {
    if (this.#asked.size === 0) return;
    const asking = [...this.#asking()];
    for (const slot of this.#asked.keys()) {
      this.#slots.leave(slot, !this.#blocked.has(slot));
      this.#forget(slot);
    }
    this.#width = firstWidth;
    this.#setup.claims.withdraw(...asking);
  }

  #forget(slot: number): void {
    this.#asked.delete(slot);
    this.#blocked.delete(slot);
    this.#failed.delete(slot);
  }
}
