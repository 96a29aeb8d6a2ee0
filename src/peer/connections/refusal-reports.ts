/**
 * Rate-limits refusal reports to one per `intervalMs` for each kind of refusal and remote machine.
 * Unauthenticated clients can use many addresses, so they also share a single budget, which keeps
 * them from crowding out reports about peers.
 */

import type { PeerId } from '../../protocol/model/ids.ts';
import type { RefusalCode } from '../handshake/handshake-messages.ts';
import type { Cause } from '../runtime/cause.ts';
import { RateLimit } from '../runtime/rate-limit.ts';

export interface RefusedConnection {
  readonly code: RefusalCode | 'tls';
  /** A sentence for the log. */
  readonly detail: string;
  readonly cause: Cause;
  /** The id that the other side claimed, possibly unauthenticated, or `null` if it sent none. */
  readonly peer: PeerId | null;
  /** Remote address of the connection. */
  readonly remote: string;
  /** Whether this peer refused the other side, rather than the reverse. */
  readonly byUs: boolean;
  /** Number of similar refusals suppressed since the last report. */
  readonly suppressed: number;
}

type ReportedRefusal = Omit<RefusedConnection, 'suppressed'> & { readonly authenticated: boolean };

export const intervalMs = 60_000;

/** Maximum number of reports about unauthenticated clients per interval. */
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
