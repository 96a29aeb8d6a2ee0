/**
 * Asks for claims and awaits how they come out: as a lock, as an error, or as `null` where a try
 * found it taken.
 */

import type { Failure } from '../../protocol/model/output.ts';
import type { LockmeshError, PeerClosedError } from '../api/errors.ts';
import type { AcquireTrace } from '../api/events.ts';
import type { VoterView } from '../events/missing-quorum.ts';
import type { ResolvedOptions } from '../options/resolve-options.ts';
import type { Runtime } from '../runtime/runtime.ts';
import { errorOf, isBusy } from './failures.ts';
import { HeldLock } from './held-lock.ts';
import type { Claims, Outcome } from './lock-manager.ts';
import { type ClaimRequest, describeWanted, modeOfAll, namesOf } from './lock-request.ts';
import { isTraced, traceAcquire } from './tracing.ts';

export interface AcquisitionsSetup {
  readonly options: ResolvedOptions;
  readonly runtime: Runtime;
  readonly claims: Claims;
  readonly voters: () => readonly VoterView[];
  readonly isOpen: () => boolean;
  /** Whether the peer closes, and still finishes what waits. */
  readonly isDraining: () => boolean;
  /** Why a peer that is not open cannot do what `act` says. */
  readonly closedError: (act: string) => PeerClosedError;
}

export class Acquisitions {
  readonly #setup: AcquisitionsSetup;

  constructor(setup: AcquisitionsSetup) {
    this.#setup = setup;
  }

  /** Whether the mesh lets locks be stolen. */
  get allowsStealing(): boolean {
    return this.#setup.options.mesh.allowSteal;
  }

  obtain(claim: ClaimRequest): Promise<HeldLock> {
    if (!isTraced()) return this.#lockOrError(claim);
    return traceAcquire(this.#describe(claim), () => this.#lockOrError(claim));
  }

  /** `null` when it is taken. */
  tryToObtain(claim: ClaimRequest): Promise<HeldLock | null> {
    if (!isTraced()) return this.#lockOrNull(claim);
    return traceAcquire(this.#describe(claim), () => this.#lockOrNull(claim));
  }

  /** One of these, which differ in their one name alone. */
  obtainAny(claims: readonly ClaimRequest[]): Promise<HeldLock> {
    if (!isTraced()) return this.#anyOrError(claims);
    return traceAcquire(this.#describe(unionOf(claims)), () => this.#anyOrError(claims));
  }

  /** `null` when all of them are taken. */
  tryToObtainAny(claims: readonly ClaimRequest[]): Promise<HeldLock | null> {
    if (!isTraced()) return this.#anyOrNull(claims);
    return traceAcquire(this.#describe(unionOf(claims)), () => this.#anyOrNull(claims));
  }

  /** The `await` is there so that the stack of the error leads to the caller. */
  async #lockOrError(claim: ClaimRequest): Promise<HeldLock> {
    const outcome = unlessAborted(claim, await this.#ask(claim));
    if (outcome instanceof HeldLock) return outcome;
    throw this.#errorOf(outcome, claim);
  }

  async #lockOrNull(claim: ClaimRequest): Promise<HeldLock | null> {
    const outcome = unlessAborted(claim, await this.#ask(claim));
    if (outcome instanceof HeldLock) return outcome;
    if (isBusy(outcome, this.#setup.options.mesh.quorum)) return null;
    throw this.#errorOf(outcome, claim);
  }

  async #anyOrError(claims: readonly ClaimRequest[]): Promise<HeldLock> {
    const outcome = unlessAborted(claims[0], await this.#askAny(claims));
    if (outcome instanceof HeldLock) return outcome;
    throw this.#errorOf(mostTelling(outcome), unionOf(claims));
  }

  async #anyOrNull(claims: readonly ClaimRequest[]): Promise<HeldLock | null> {
    const outcome = unlessAborted(claims[0], await this.#askAny(claims));
    if (outcome instanceof HeldLock) return outcome;
    const odd = outcome.find((failure) => !isBusy(failure, this.#setup.options.mesh.quorum));
    if (odd === undefined) return null;
    throw this.#errorOf(odd, unionOf(claims));
  }

  /** @throws {PeerClosedError} */
  #ask(claim: ClaimRequest): Promise<Outcome> {
    const pause = this.#pause();
    return pause === undefined ? this.#askNow(claim) : pause.then(() => this.#askNow(claim));
  }

  /** @throws {PeerClosedError} */
  #askNow(claim: ClaimRequest): Promise<Outcome> {
    this.#requireOpen(claim);
    return this.#setup.claims.ask(this.#patientOf(claim));
  }

  /** @throws {PeerClosedError} */
  #askAny(claims: readonly ClaimRequest[]): Promise<HeldLock | readonly Failure[]> {
    const pause = this.#pause();
    return pause === undefined
      ? this.#askAnyNow(claims)
      : pause.then(() => this.#askAnyNow(claims));
  }

  /** @throws {PeerClosedError} */
  #askAnyNow(claims: readonly ClaimRequest[]): Promise<HeldLock | readonly Failure[]> {
    this.#requireOpen(unionOf(claims));
    return this.#setup.claims.askAny(claims.map((claim) => this.#patientOf(claim)));
  }

  /** The pause that a watcher requests before a claim begins. */
  #pause(): Promise<void> | undefined {
    const { isOpen, runtime } = this.#setup;
    return runtime.watcher?.onAsk?.({ isRefused: !isOpen() });
  }

  /** @throws {PeerClosedError} */
  #requireOpen(claim: ClaimRequest): void {
    const { closedError, isDraining, isOpen } = this.#setup;
    if (claim.isBegun === true && isDraining()) return;
    if (!isOpen()) throw closedError(`Cannot acquire ${describeWanted(claim)}`);
  }

  /** A try waits for no holder, nor for long for the voters' answers, be the peer ready or not. */
  #patientOf(claim: ClaimRequest): ClaimRequest {
    if (claim.patience !== 'try') return claim;
    const { resources, patience, maxHoldMs, lingerMs, signal } = claim;
    const timeoutMs = this.#setup.options.prepareTimeoutMs;
    return { resources, patience, timeoutMs, maxHoldMs, lingerMs, signal };
  }

  #errorOf(failure: Failure, claim: ClaimRequest): LockmeshError {
    const { options, runtime, voters } = this.#setup;
    const { members: hasMembers, quorum, replicas } = options.mesh;
    return errorOf(failure, {
      request: claim,
      quorum,
      hasMembers,
      isDivided: replicas < options.mesh.voters.length,
      voters: voters(),
      wallMs: runtime.wall(),
    });
  }

  #describe({ resources }: ClaimRequest): AcquireTrace {
    const { id } = this.#setup.options;
    return { peer: id, names: namesOf(resources), mode: modeOfAll(resources) };
  }
}

/**
 * The outcome of a call, if its signal has not aborted since. The promise of a grant resolves some
 * microtasks after the grant: a signal that aborts between the two releases the lock.
 *
 * @throws the reason of the signal
 */
export function unlessAborted<T>(call: Pick<ClaimRequest, 'signal'> | undefined, outcome: T): T {
  if (call?.signal?.aborted !== true) return outcome;
  if (outcome instanceof HeldLock) void outcome.release();
  throw call.signal.reason;
}

/** What several claims ask for together, of which one is enough. */
function unionOf(claims: readonly ClaimRequest[]): ClaimRequest {
  const [first] = claims;
  if (first === undefined) throw new RangeError('Cannot acquire: the list of names is empty');
  return { ...first, resources: claims.flatMap(({ resources }) => resources), isAny: true };
}

/** The one that was the nearest to a grant tells most: why those with the fewest ahead waited. */
function mostTelling(failures: readonly Failure[]): Failure {
  const [nearest] = failures.toSorted((one, other) => aheadOf(one) - aheadOf(other));
  if (nearest === undefined) throw new RangeError('The list of failed claims is empty');
  return nearest;
}

function aheadOf(failure: Failure): number {
  const { reason } = failure;
  return reason === 'timeout' || reason === 'busy' ? failure.standing.ahead : Infinity;
}
