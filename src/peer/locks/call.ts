/**
 * A call for a lock that has no answer yet.
 */

import type { ClaimId } from '../../protocol/model/ids.ts';
import type { Failure, WaitReport } from '../../protocol/model/output.ts';
import { listen } from '../runtime/listen.ts';
import type { HeldLock } from './held-lock.ts';
import type { ClaimRequest } from './lock-request.ts';

/** The first grant of a call, or the failures of all its claims. */
export type Outcome = HeldLock | readonly Failure[];

/** Gets the answers for calls: from the core, or from the line of a semaphore. */
export interface Asker {
  /** Set for a line: how often it has moved. */
  readonly grantCount?: number;
  /** May answer the call at once. */
  add(call: Call): void;
  /** Forgets a call, and does not answer it. */
  withdraw(call: Call): void;
  /** Who is ahead of a call, and what the voters have answered. */
  waitReportOf(call: Call): WaitReport;
}

/** The asker that makes claims in the core. Semaphores make theirs through it. */
export interface CoreAsker extends Asker {
  withdraw(...calls: readonly Call[]): void;
  askOn(request: ClaimRequest): Promise<Outcome>;
  /** Calls back once, at the end of this turn, before its last frame leaves. */
  atTurnEnd(callback: () => void): void;
}

const noClaims: readonly ClaimId[] = [];
let lastNumber = 0;

export class Call {
  readonly request: ClaimRequest;
  readonly number: number = ++lastNumber;
  isAnswered = false;
  /** Whether the line of a semaphore makes this call, and not the application. */
  isOfLine = false;
  /**
   * When the call was made, by the monotonic clock. It begins in the future, because the first
   * claim may replace the core after a pause, and the call has not waited by then.
   */
  askedAt: number = Number.POSITIVE_INFINITY;
  /** The same moment, in milliseconds since 1970; `null` while the call has no claim. */
  since: number | null = null;
  /** The call's claims in the core, and the failures so far. A call in a line has none. */
  claims: readonly ClaimId[] = noClaims;
  failures: Failure[] | null = null;
  /** Called once, when the call is known to wait for another claim. Set it before `start`. */
  onBlocked: (() => void) | null = null;
  readonly asker: Asker;
  readonly #resolve: (outcome: Outcome) => void;
  readonly #reject: (reason: unknown) => void;
  #cleanUps: (() => void)[] | null = null;

  constructor(request: ClaimRequest, asker: Asker, answer: Pick<Call, 'resolve' | 'reject'>) {
    this.request = request;
    this.asker = asker;
    this.#resolve = answer.resolve;
    this.#reject = answer.reject;
  }

  /** What one of the call's claims asks for. Alternatives have consecutive ids. */
  resourcesOf(claim: ClaimId): ClaimRequest['resources'] {
    const { isAny, resources } = this.request;
    const index = claim - (this.claims[0] ?? claim);
    return isAny ? resources.slice(index, index + 1) : resources;
  }

  start(): void {
    const { signal } = this.request;
    if (signal !== undefined) this.atEnd(listen(signal, (reason) => this.abort(reason)));
    this.asker.add(this);
  }

  /** Calls back at the answer, to stop a timer or a listener. */
  atEnd(cleanUp: (() => void) | null | undefined): void {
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

  /** Stops asking, and answers with `outcome` instead. */
  giveUp(outcome: Outcome): void {
    this.asker.withdraw(this);
    this.resolve(outcome);
  }

  timeOut(): void {
    this.giveUp([{ reason: 'timeout', standing: this.asker.waitReportOf(this) }]);
  }

  abort(reason: unknown): void {
    this.asker.withdraw(this);
    this.reject(reason);
  }

  #end(): void {
    this.isAnswered = true;
    if (this.#cleanUps !== null) for (const cleanUp of this.#cleanUps.splice(0)) cleanUp();
  }
}
