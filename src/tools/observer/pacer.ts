/**
 * Rate-limits mesh-wide queries, so that observers in a tight loop use only a small share of a
 * peer's time. Each query reserves several times as much time as its response takes to build.
 */

import type { PeerParts } from '../../peer/peer-parts.ts';
import { askedMembersMax } from './mesh-report.ts';
import type { MeshQuery } from './queries.ts';

/** Time that can be reserved before further queries are delayed, in milliseconds. */
const burstMs = 500;

/** The query passed to the pacer when an observer requests only this peer's own report. */
export const ownQuery = { type: 'own', waitMs: 500 } as const;

type Paced = MeshQuery | typeof ownQuery;

export class Pacer {
  readonly #parts: PeerParts;
  #bookedUntilMs = 0;

  constructor(parts: PeerParts) {
    this.#parts = parts;
  }

  /**
   * Waits until the query may run. Resolves to `false` immediately if the delay would exceed the
   * query's `waitMs`.
   */
  async admit(query: Paced): Promise<boolean> {
    const { runtime } = this.#parts;
    const nowMs = runtime.monotonic();
    const delayMs = this.#bookedUntilMs - burstMs - nowMs;
    if (delayMs > query.waitMs) return false;
    this.#bookedUntilMs = Math.max(this.#bookedUntilMs, nowMs) + this.#costOf(query);
    if (delayMs > 0) await new Promise<void>((resolve) => runtime.setTimer(delayMs, resolve));
    return true;
  }

  #costOf(query: Paced): number {
    const { driver } = this.#parts.core;
    if (query.type === 'own') return 3 + driver.linkStatus().length / 10;
    if (query.type === 'mesh') {
      const peers = Math.min(askedMembersMax, driver.linkStatus().length + 1);
      return peers * 3 + (query.probe ? 100 : 0);
    }
    const { name, limit } = query.selection;
    if (query.type === 'jobs') {
      // The cost is capped, so that one jobs query cannot make the peer decline the next query.
      const schedules = [...this.#parts.schedules.all()];
      const length = Math.max(driver.node.records.names().length, schedules.length);
      return Math.min(burstMs, 10 + length / 25 + Math.min(limit, length) / 20);
    }
    const { entries } = driver.sizes;
    return 10 + entries / 500 + (name === null ? Math.min(limit, entries) / 10 : 0);
  }
}
