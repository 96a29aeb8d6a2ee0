/**
 * Implements the object that `peer.elect` returns. It reports the current leader, and campaigns for
 * leadership during `run`.
 */

import type { CampaignOptions, Election, Leader, LeaderCallback } from '../api/election.ts';
import type { LockmeshError } from '../api/errors.ts';
import { isDomException } from '../api/thrown-values.ts';
import { describeNames } from '../api/words.ts';
import { CheckedEmitter } from '../events/checked-emitter.ts';
import { isClosedByProgram, unawaited } from '../events/unawaited.ts';
import { reentrantError } from '../locks/failures.ts';
import type { ClaimRequest } from '../locks/lock-request.ts';
import { requireWork, signalIn } from '../options/checks.ts';
import { listen, throwIfAborted } from '../runtime/abort-signals.ts';
import { bindMethods } from '../runtime/bind-methods.ts';
import { nameHeldBy } from '../runtime/reentrancy.ts';
import { Campaign, type CampaignContext, restartBackoff } from './campaign.ts';

/**
 * A leader backs off once it has resigned more than `countMax` times in a row, each time within
 * `msMax` of winning. Without a rival, it would otherwise win and resign in a busy loop.
 */
const briefTerms = { countMax: 2, msMax: 1_000 };

/** @param settled resolves once the election's work is no longer running */
type OnClosed = (settled: Promise<unknown>) => void;

export class MeshElection extends CheckedEmitter implements Election {
  readonly name: string;
  readonly #context: CampaignContext;
  readonly #claim: ClaimRequest;
  readonly #onClosed: OnClosed;
  #current: Leader | null = null;
  /** Leader changes that have not been emitted yet. */
  #changes: (Leader | null)[] = [];
  /**
   * Whether leader changes are queued instead of emitted: until the application has had a chance to
   * add listeners, and while a listener is running.
   */
  #isDeferring = true;
  #campaign: Campaign | null = null;
  /** The latest run. Never rejects. */
  #running: Promise<unknown> = Promise.resolve();
  /** Reason why this object was closed, or `undefined` while it is open. */
  #closeReason: unknown;

  constructor(context: CampaignContext, claim: ClaimRequest, onClosed: OnClosed) {
    super(['change'], context.log);
    bindMethods<Election>(this, ['run', 'resign', 'close']);
    this.name = claim.resources[0]?.name ?? '';
    this.#context = context;
    this.#claim = claim;
    this.#onClosed = onClosed;
    context.runtime.endOfTurn(() => this.#emitChanges());
  }

  get current(): Leader | null {
    return this.#current;
  }

  get isLeader(): boolean {
    return this.#campaign?.leads ?? false;
  }

  run<T>(work: LeaderCallback<T>, options?: CampaignOptions): Promise<Awaited<T>> {
    const isExpected = (error: unknown): boolean => {
      return isDeliberateClose(error) && isDeliberateClose(this.#closeReason);
    };
    return unawaited(() => this.#start(work, options), isExpected);
  }

  async #start<T>(work: LeaderCallback<T>, options?: CampaignOptions): Promise<Awaited<T>> {
    requireWork(work, 'run');
    const signal = signalIn(options, 'run');
    throwIfAborted(signal);
    if (this.#closeReason !== undefined) throw this.#invalid('is closed');
    if (this.#campaign !== null) throw this.#invalid('already has an active run() on this peer');
    const held = nameHeldBy(this.#context.calls.scope.around(), this.#claim.resources);
    if (held !== undefined) throw reentrantError(held);
    const campaign = new Campaign(this.#context, this.#claim, 'election');
    this.#campaign = campaign;
    const running = this.#run(campaign, work, signal);
    this.#running = running.catch(() => {});
    try {
      return await running;
    } catch (error) {
      if (this.#closeReason === undefined || !isClosedByProgram(error)) throw error;
      // The public type omits `undefined`. The cast is accurate for work that returns nothing.
      return undefined as Awaited<T>;
    }
  }

  async resign(): Promise<void> {
    const campaign = this.#campaign;
    const wasLeader = this.isLeader;
    const ended = campaign?.resign();
    if (campaign?.isWithin === true) return;
    await ended;
    // A leader's caller must continue before the next term, which waits for a turn by itself.
    const turn = wasLeader ? null : this.#context.calls.turns.admit();
    if (turn !== null) await turn;
  }

  async close(): Promise<void> {
    this.end(new DOMException(`Closed the election ${describeNames([this.name])}`, 'AbortError'));
    if (this.#campaign?.isWithin !== true) await this.#running;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  /** @param leader `null` if no leader is known */
  onLeader(leader: Leader | null): void {
    if (this.#closeReason !== undefined || leader?.token === this.#current?.token) return;
    this.#current = leader;
    this.#changes.push(leader);
    if (!this.#isDeferring) this.#emitChanges();
  }

  #emitChanges(): void {
    this.#isDeferring = true;
    while (this.#changes.length > 0) this.emit('change', this.#changes.shift());
    this.#isDeferring = false;
  }

  /** Stops observing. An active run rejects with `reason`, unless the user closed the peer. */
  end(reason: DOMException | LockmeshError): void {
    if (this.#closeReason === undefined) {
      this.#closeReason = reason;
      this.#current = null;
      this.#changes = [];
      this.#onClosed(this.#running);
    }
    this.#campaign?.stop(reason);
  }

  async #run<T>(
    campaign: Campaign,
    work: LeaderCallback<T>,
    signal: AbortSignal | undefined,
  ): Promise<Awaited<T>> {
    const stopListening = listen(signal, (reason) => campaign.stop(reason));
    const announced: LeaderCallback<T> = (term) => {
      // A single-peer mesh grants the lock in the same turn as `elect`, with changes still queued.
      this.#emitChanges();
      term.throwIfLost();
      term.signal.throwIfAborted();
      return work(term);
    };
    try {
      for (let briefCount = 0; ;) {
        const outcome = await campaign.lead(announced);
        if (outcome.state === 'returned') return outcome.value;
        if (outcome.state === 'threw') throw outcome.error;
        const isBrief = outcome.state === 'resigned' && campaign.termMs < briefTerms.msMax;
        briefCount = isBrief ? briefCount + 1 : 0;
        const attempts = briefCount - briefTerms.countMax;
        if (attempts > 0) await campaign.pause(restartBackoff, attempts);
      }
    } finally {
      stopListening?.();
      campaign.stop(null);
      this.#campaign = null;
    }
  }

  #invalid(why: string): DOMException {
    const message = `Cannot run: the election ${describeNames([this.name])} ${why}`;
    return new DOMException(message, 'InvalidStateError');
  }
}

/** Returns whether the application, rather than a failure, closed the election or its peer. */
function isDeliberateClose(reason: unknown): boolean {
  return isDomException(reason) || isClosedByProgram(reason);
}
