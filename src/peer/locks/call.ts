/** Tracks one pending call for a lock or a permit, until it is granted, fails or is aborted. */

import type { ClaimId } from '../../protocol/model/ids.ts';
import type { Failure, WaitReport } from '../../protocol/model/output.ts';
import { listen } from '../runtime/abort-signals.ts';
import type { HeldLock } from './held-lock.ts';
import type { ClaimRequest } from './lock-request.ts';

/** The first lock that a call is granted, or the failures of all its claims. */
export type Outcome = HeldLock | readonly Failure[];

/** A handler that settles calls, using either the core or a semaphore's local queue. */
export interface CallHandler {
  /** Number of permits granted so far. Only a semaphore's queue sets it. */
  readonly grantCount?: number;
  /** Starts handling a call, and may settle it synchronously. */
  add(call: Call): void;
  /** Removes a call without settling it. */
  withdraw(call: Call): void;
  /** Returns which claims are ahead of a call, and how the voters have responded. */
  waitReportOf(call: Call): WaitReport;
}

/** The handler that submits claims to the core. Semaphores submit their claims through it. */
export interface CoreCallHandler extends CallHandler {
  withdraw(...calls: readonly Call[]): void;
  claimForAcceptedCall(request: ClaimRequest): Promise<Outcome>;
  /** Calls back once, at the end of this event-loop turn, before its last frame is sent. */
  atTurnEnd(callback: () => void): void;
}

const noClaims: readonly ClaimId[] = [];
let lastNumber = 0;

export class Call {
  readonly request: ClaimRequest;
  readonly number: number = ++lastNumber;
  isSettled = false;
  /** Whether a semaphore's queue made this call, rather than the application. */
  isMadeByLine = false;
  /**
   * When the call was made, on the monotonic clock. It is `Infinity` until the first claim has been
   * submitted. After a pause, submitting that claim can replace the core, and the call then counts
   * as having waited 0 ms.
   */
  askedAt: number = Number.POSITIVE_INFINITY;
  /** The same time on the wall clock, in milliseconds; `null` while the call has no claim. */
  since: number | null = null;
  /** The call's claims in the core, and the failures so far. A queued permit call has none. */
  claims: readonly ClaimId[] = noClaims;
  failures: Failure[] | null = null;
  /** Called once, when the call is known to wait for another claim. Set it before `start`. */
  onBlocked: (() => void) | null = null;
  readonly handler: CallHandler;
  readonly #resolve: (outcome: Outcome) => void;
  readonly #reject: (reason: unknown) => void;
  #cleanUps: (() => void)[] | null = null;

  constructor(
    request: ClaimRequest,
    handler: CallHandler,
    answer: Pick<Call, 'resolve' | 'reject'>,
  ) {
    this.request = request;
    this.handler = handler;
    this.#resolve = answer.resolve;
    this.#reject = answer.reject;
  }

  /** Returns the resources of one of the call's claims. Alternatives have consecutive IDs. */
  resourcesOf(claim: ClaimId): ClaimRequest['resources'] {
    const { isAny, resources } = this.request;
    const index = claim - (this.claims[0] ?? claim);
    return isAny ? resources.slice(index, index + 1) : resources;
  }

  start(): void {
    const { signal } = this.request;
    if (signal !== undefined) this.addCleanUp(listen(signal, (reason) => this.abort(reason)));
    this.handler.add(this);
  }

  /** Registers a cleanup, such as canceling a timer, to run when the call settles. */
  addCleanUp(cleanUp: (() => void) | null | undefined): void {
    if (!cleanUp) return;
    this.#cleanUps ??= [];
    this.#cleanUps.push(cleanUp);
  }

  resolve(outcome: Outcome): void {
    this.#end();
    this.#resolve(outcome);
  }

  reject(reason: unknown): void {
    this.#end();
    this.#reject(reason);
  }

  /** Withdraws the call's pending claims, and resolves it with `outcome`. */
  giveUp(outcome: Outcome): void {
    this.handler.withdraw(this);
    this.resolve(outcome);
  }

  timeOut(): void {
    this.giveUp([{ reason: 'timeout', standing: this.handler.waitReportOf(this) }]);
  }

  abort(reason: unknown): void {
    this.handler.withdraw(this);
    this.reject(reason);
  }

  #end(): void {
    this.isSettled = true;
    if (this.#cleanUps !== null) for (const cleanUp of this.#cleanUps.splice(0)) cleanUp();
  }
}
