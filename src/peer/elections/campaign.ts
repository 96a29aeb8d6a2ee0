/**
 * Acquires the lock of an election, and runs the leader's work under it, one term at a time.
 *
 *     lead ──▶ waits for the lock ──▶ works ──returned, threw──▶ released
 *                   ▲      │            │
 *                   └pause─┘            └──lost, resigned, stopped: signal──▶ finished ──▶ released
 *
 * If the work releases the lock, the leader resigns.
 */

import type { LeaderWork } from '../api/election.ts';
import { NoQuorumError, OverloadedError } from '../api/errors.ts';
import { delayMs, type Waits } from '../connections/backoff.ts';
import type { PeerContext } from '../driver/peer-context.ts';
import { captureCallSite } from '../locks/call-site.ts';
import type { Calls } from '../locks/calls.ts';
import type { HeldLock } from '../locks/held-lock.ts';
import type { ClaimRequest } from '../locks/lock-request.ts';
import { isWithin, runHoldingNothing } from '../runtime/reentrancy.ts';
import { wait } from '../runtime/wait.ts';
import { RunningWorks } from './running-works.ts';
import { type CampaignKind, Term } from './term.ts';

export interface CampaignHost extends PeerContext {
  readonly calls: Calls;
}

/** How a term ended. `over`: lost, resigned or stopped. `released`: the work released the lock. */
export type Outcome<T> =
  | { readonly state: 'returned'; readonly value: T }
  | { readonly state: 'threw'; readonly error: unknown }
  | { readonly state: 'over' | 'released' };

/** The pauses after a failed claim are short, because the mesh may recover at any moment. */
const waits: Waits = { firstMs: 50, maxMs: 1_000 };

export class Campaign {
  readonly #host: CampaignHost;
  readonly #claim: ClaimRequest;
  readonly #kind: CampaignKind;
  readonly #works: RunningWorks;
  readonly #stop = new AbortController();
  readonly #callSite = captureCallSite();
  #term: Term | null = null;

  constructor(host: CampaignHost, claim: ClaimRequest, kind: CampaignKind) {
    this.#host = host;
    this.#kind = kind;
    this.#works = RunningWorks.of(host.calls);
    this.#claim = { ...claim, isCampaign: true, signal: this.#stop.signal };
  }

  /** Whether this campaign holds the lock now, by the clock. */
  get leads(): boolean {
    return this.#term?.lock.held ?? false;
  }

  /** Whether the caller is the leader's work. */
  get isWithin(): boolean {
    return this.#term !== null && isWithin(this.#term.lock.grant);
  }

  /** Leads for one term. Rejects with the reason of `stop`, or if the peer has closed. */
  async lead<T>(work: LeaderWork<T>): Promise<Outcome<Awaited<T>>> {
    const term = new Term(this.#host, await this.#obtain(), this.#kind);
    term.lock.grant.callSite = this.#callSite;
    const { signal } = this.#stop;
    if (signal.aborted) term.abort(signal.reason);
    // Set the term first: `leads` must be true from the first line of the work.
    this.#term = term;
    const working = this.#work(term, work);
    term.finished = working;
    const outcome = await working;
    this.#term = null;
    if (outcome.state === 'over' || outcome.state === 'released') signal.throwIfAborted();
    return outcome;
  }

  /** Ends the current term, if any. Resolves once the work has finished. */
  async endTerm(reason: unknown): Promise<void> {
    this.#term?.abort(reason);
    await this.#term?.finished;
  }

  /** Aborts the work's signal. `lead` rejects once the work has finished. */
  stop(reason: unknown): void {
    runHoldingNothing(() => this.#stop.abort(reason));
    this.#term?.abort(reason);
  }

  /** Waits longer after more attempts. Rejects as soon as the campaign stops. */
  pause(grown: Waits, attempts: number): Promise<void> {
    const { signal } = this.#stop;
    const { runtime } = this.#host;
    signal.throwIfAborted();
    return wait({ runtime, signal, ms: delayMs(grown, { attempts, random: runtime.random() }) });
  }

  async #obtain(): Promise<HeldLock> {
    const name = this.#claim.resources[0]?.name ?? '';
    const { signal } = this.#stop;
    for (let attempts = 1; ; attempts++) {
      while (this.#works.hasOverdue(name)) {
        await this.#works.nextEnd(name, signal);
        signal.throwIfAborted();
      }
      try {
        const lock = await this.#host.calls.obtain(this.#claim);
        if (!this.#works.hasOverdue(name)) return lock;
        // The other work may never settle, so let another peer lead.
        await lock.release();
      } catch (error) {
        if (!(error instanceof NoQuorumError || error instanceof OverloadedError)) throw error;
        await this.pause(waits, attempts);
      }
    }
  }

  /** Never rejects. */
  async #work<T>(term: Term, work: LeaderWork<T>): Promise<Outcome<Awaited<T>>> {
    const { lock, signal } = term;
    const { scope } = this.#host.calls;
    const removeWork = this.#works.add(lock);
    try {
      if (signal.aborted) return over;
      const value = await scope.work(lock, () => work(signal, lock));
      return signal.aborted ? overBy(lock) : { state: 'returned', value };
    } catch (error) {
      if (!signal.aborted) return { state: 'threw', error };
      if (error !== signal.reason) scope.onLateFailure(lock, error);
      return overBy(lock);
    } finally {
      term.onSettled();
      removeWork();
      // The outcome stands. Otherwise, work that always blocks for a lease would repeat for ever.
      lock.grant.endIfExpired();
      await lock.release();
    }
  }
}

/** `released` if the work released the lock, before or after its signal aborted. */
function overBy({ grant }: HeldLock): Outcome<never> {
  return grant.state === 'released' ? released : over;
}

const over = Object.freeze({ state: 'over' });
const released = Object.freeze({ state: 'released' });
