/**
 * Handles one peer's non-blocking calls for a permit from one semaphore. Each permit is backed by a
 * lock, called a slot. A call first tries the slot that is most likely to be free. If that fails,
 * it searches the other slots in batches.
 *
 * Only one search runs at a time. If it finds no free slot, its result also applies to all calls
 * made before it started. Many calls for a full semaphore are therefore nearly as cheap as one.
 */

import type { Failure } from '../../../protocol/model/output.ts';
import type { PeerContext } from '../../driver/peer-context.ts';
import type { CoreCallHandler, Outcome } from '../call.ts';
import { isBusy } from '../failures.ts';
import { HeldLock } from '../held-lock.ts';
import { type ClaimRequest, slotOf, slotsRequestOf } from '../lock-request.ts';
import type { Slots } from './slots.ts';

/** Number of slots in each successive batch of a search. Later batches use the last size. */
const batchSizes = [8, 32, 256];

export class PermitTries {
  readonly #context: PeerContext;
  readonly #coreHandler: CoreCallHandler;
  readonly #slots: Slots;
  /** Resolves when the last queued search has finished. Never rejects. */
  #searching: Promise<unknown> = Promise.resolve();
  #searchCount = 0;
  /** The latest search that found no permit. */
  #lastFailedSearch = { number: 0, failures: [] as readonly Failure[] };

  constructor(context: PeerContext, coreHandler: CoreCallHandler, slots: Slots) {
    this.#context = context;
    this.#coreHandler = coreHandler;
    this.#slots = slots;
  }

  async try(request: ClaimRequest): Promise<Outcome> {
    const searchCountAtCall = this.#searchCount;
    const first = await this.#tryAny(request, [this.#slots.pickFree() ?? 0]);
    if (first instanceof HeldLock || this.#isOutage(first)) return first;
    const searched = this.#searching.then(() => {
      return this.#lastFailedSearch.number > searchCountAtCall
        ? this.#lastFailedSearch.failures
        : this.#search(request, first);
    });
    this.#searching = searched.catch(() => {});
    const outcome = await searched;
    return outcome instanceof HeldLock ? outcome : [...first, ...outcome];
  }

  async #search(request: ClaimRequest, first: readonly Failure[]): Promise<Outcome> {
    const number = ++this.#searchCount;
    const untried = [...this.#slots.all()].filter((slot) => !this.#slots.held.has(slot));
    const failures: Failure[] = [];
    for (let round = 0; untried.length > 0 && !this.#isOutage(failures); round++) {
      // A batch can take a full `prepareTimeout` if any of its slots has no quorum. Once a slot
      // has failed that way, try all remaining slots in one batch, to wait only once more.
      const isSlow = this.#lacksQuorum(first) || this.#lacksQuorum(failures);
      const size = isSlow ? untried.length : (batchSizes[round] ?? Math.max(...batchSizes));
      const outcome = await this.#tryBatch(request, untried.splice(0, size));
      if (outcome instanceof HeldLock) return outcome;
      // One failure per reason is enough to explain the result.
      failures.push(...new Map(outcome.map((failure) => [failure.reason, failure])).values());
    }
    this.#lastFailedSearch = { number, failures };
    return failures;
  }

  /**
   * Tries a slot again if it was granted during the attempt. That grant may have gone to a kept
   * claim (see permit-line.ts), whose peer releases it at once. Only that peer's own voter sees
   * such a grant, so each voter can cause one retry.
   */
  async #tryBatch(request: ClaimRequest, batch: readonly number[]): Promise<Outcome> {
    const { mesh, runtime } = this.#context;
    const failures: Failure[] = [];
    let slots = batch;
    for (let retries = 0; slots.length > 0 && retries <= mesh.voters.length; retries++) {
      const startedAt = runtime.monotonic();
      const outcome = await this.#tryAny(request, slots);
      if (outcome instanceof HeldLock) return outcome;
      failures.push(...outcome);
      slots = slotsGrantedWithin(runtime.monotonic() - startedAt, outcome);
    }
    return failures;
  }

  /**
   * Tries `slots` concurrently. The core grants at most one of them, and ends the other claims in
   * the same step. A search therefore never holds a surplus slot, even briefly, which would cause a
   * different non-blocking call to fail on that slot (protocol section 8).
   */
  async #tryAny(request: ClaimRequest, slots: readonly number[]): Promise<Outcome> {
    let granted: number | undefined;
    for (const slot of slots) this.#slots.enter(slot);
    try {
      const outcome = await this.#coreHandler.claimForAcceptedCall(slotsRequestOf(request, slots));
      if (outcome instanceof HeldLock) {
        granted = slotOf(outcome.name);
        this.#slots.hold(granted, outcome);
      }
      return outcome;
    } finally {
      for (const slot of slots) if (slot !== granted) this.#slots.leave(slot, 'taken');
    }
  }

  /**
   * Returns whether no slot has a quorum, so that trying more slots is pointless. One slot's
   * failure shows this only if all slots have the same voters.
   */
  #isOutage(failures: readonly Failure[]): boolean {
    return !this.#context.mesh.isDivided && this.#lacksQuorum(failures);
  }

  #lacksQuorum(failures: readonly Failure[]): boolean {
    const { quorum } = this.#context.mesh.options;
    return failures.some((failure) => {
      return failure.reason === 'busy' ? !isBusy(failure, quorum) : failure.reason === 'no-quorum';
    });
  }
}

function slotsGrantedWithin(ms: number, failures: readonly Failure[]): readonly number[] {
  const names = failures.flatMap((failure) => {
    if (failure.reason !== 'busy') return [];
    const { groups, holders } = failure.standing;
    const isNew = holders.some(({ heldForMs }) => heldForMs !== null && heldForMs < ms);
    return isNew ? (groups[0]?.names ?? []) : [];
  });
  return names.map(slotOf);
}
