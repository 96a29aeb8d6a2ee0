/**
 * Decides which refusals are reported: the first of each kind from each machine at once, later ones
 * at most once in `intervalMs`. Strangers as a whole have a budget on top, since they may come from
 * any number of addresses; what they send cannot crowd out what peers report.
 */

import type { PeerId } from '../../protocol/model/ids.ts';
import type { RefusalCode } from '../handshake/handshake-messages.ts';

export interface Refusal {
  readonly code: RefusalCode;
  /** A sentence for people: what is, and what should be. */
  readonly detail: string;
  /** Who it says it is, proved or not; `null` when it has not said. */
  readonly peer: PeerId | null;
  /** The other end of the connection. */
  readonly remote: string;
  /** Whether we refused, or were refused. */
  readonly byUs: boolean;
  /** How many like it were left out of the reports since the last. */
  readonly suppressed: number;
}

export interface ReportedRefusal {
  readonly code: RefusalCode;
  readonly remote: string;
  readonly byUs: boolean;
  /** Whether the other side has proved who it is. */
  readonly authenticated: boolean;
}

export const intervalMs = 60_000;

/** Reports about budgetUsed in one interval. */
export const unauthenticatedReportsMax = 20;

const kindsMax = 256;

interface Kind {
  readonly reportedAtMs: number;
  suppressed: number;
}

export class RefusalReports {
  /** By machine, code and side; the one reported longest ago first. */
  readonly #kinds = new Map<string, Kind>();
  /** The present interval of the budgetUsed' budget. */
  #sinceMs = Number.NEGATIVE_INFINITY;
  #budgetUsed = 0;
  #overBudget = 0;

  /**
   * How many were left out since the last report of this kind; `undefined`: leave this one out too.
   */
  take(refusal: ReportedRefusal, nowMs: number): number | undefined {
    const key = `${machineOf(refusal.remote)} ${refusal.code} ${refusal.byUs} ${refusal.authenticated}`;
    const kind = this.#kinds.get(key);
    if (kind !== undefined && nowMs - kind.reportedAtMs < intervalMs) {
      kind.suppressed++;
      return undefined;
    }
    if (!refusal.authenticated && !this.#takeFromBudget(nowMs)) return undefined;
    const suppressed = (kind?.suppressed ?? 0) + (refusal.authenticated ? 0 : this.#overBudget);
    if (!refusal.authenticated) this.#overBudget = 0;
    this.#kinds.delete(key);
    this.#kinds.set(key, { reportedAtMs: nowMs, suppressed: 0 });
    const [oldest] = this.#kinds.keys();
    if (this.#kinds.size > kindsMax && oldest !== undefined) this.#kinds.delete(oldest);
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

/** Each connection comes from another port. */
function machineOf(remote: string): string {
  const colon = remote.lastIndexOf(':');
  return colon === -1 ? remote : remote.slice(0, colon);
}
