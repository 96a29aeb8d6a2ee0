/**
 * Limits reports of refusals to one in `intervalMs` for each kind and machine. Unauthenticated
 * clients can use many addresses, so they also share one budget. They cannot crowd out peers.
 */

import type { PeerId } from '../../protocol/model/ids.ts';
import type { RefusalCode } from '../handshake/handshake-messages.ts';
import type { Cause } from '../runtime/cause.ts';
import { RateLimit } from '../runtime/rate-limit.ts';

export interface Refusal {
  readonly code: RefusalCode | 'tls';
  /** A sentence for the log. */
  readonly detail: string;
  readonly cause: Cause;
  /** The id that the other side gave, perhaps unauthenticated; `null` if it gave none. */
  readonly peer: PeerId | null;
  /** The other end of the connection. */
  readonly remote: string;
  /** Whether we refused, or were refused. */
  readonly byUs: boolean;
  /** How many similar refusals were suppressed since the last report. */
  readonly suppressed: number;
}

type ReportedRefusal = Omit<Refusal, 'suppressed'> & { readonly authenticated: boolean };

export const intervalMs = 60_000;

/** Reports about unauthenticated clients in one interval. */
export const unauthenticatedReportsMax = 20;

const kindsMax = 256;

export class RefusalReports {
  readonly #limit = new RateLimit(intervalMs, kindsMax);
  /** The start of the budget's current interval. */
  #sinceMs = Number.NEGATIVE_INFINITY;
  #budgetUsed = 0;
  #overBudget = 0;

  /** Returns how many similar refusals were suppressed, or `undefined` to suppress this one. */
  take(refusal: ReportedRefusal, nowMs: number): number | undefined {
    const { authenticated, byUs, code, remote } = refusal;
    const key = `${machineOf(remote)} ${code} ${byUs} ${authenticated}`;
    const ofKind = this.#limit.pass(key, nowMs, () => authenticated || this.#takeFromBudget(nowMs));
    if (ofKind === null) return undefined;
    if (authenticated) return ofKind;
    const suppressed = ofKind + this.#overBudget;
    this.#overBudget = 0;
    return suppressed;
  }

  #takeFromBudget(nowMs: number): boolean {
    if (nowMs - this.#sinceMs >= intervalMs) {
      this.#sinceMs = nowMs;
      this.#budgetUsed = 0;
    }
    if (this.#budgetUsed < unauthenticatedReportsMax) {
      this.#budgetUsed++;
      return true;
    }
    this.#overBudget++;
    return false;
  }
}

/** Removes the port, which differs for each connection. */
function machineOf(remote: string): string {
  const colon = remote.lastIndexOf(':');
  return colon === -1 ? remote : remote.slice(0, colon);
}
