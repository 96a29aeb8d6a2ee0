/** Compares consecutive samples of the mesh to detect lock handoffs and compute the grant rate. */

import { printableName } from '../../peer/api/printable.ts';
import type { LocksReport, MeshReport } from '../observer/report.ts';
import { holderIds, nameHolders } from '../report/lock-rows.ts';
import { joinPermits } from '../report/permits.ts';
import type { Handoff } from './snapshot.ts';

const handoffsMax = 6;
const ratesMax = 40;
/** Maximum gap between two samples that are compared. A longer gap means that no tab was open. */
const gapMsMax = 30_000;

export class History {
  handoffs: readonly Handoff[] = [];
  rates: readonly number[] = [];
  #report: MeshReport | undefined;
  #locks: LocksReport['locks'] = [];

  add(report: MeshReport, listed: LocksReport): void {
    // Skip semaphores with several permits, because a new holder has no definite predecessor.
    const locks = joinPermits(listed.locks).filter(({ permits = [1] }) => permits.at(-1) === 1);
    const before = this.#report;
    this.#report = report;
    if (
      before?.from !== report.from ||
      report.at <= before.at ||
      report.at > before.at + gapMsMax
    ) {
      this.rates = [];
      this.#locks = locks;
      return;
    }
    this.rates = [...this.rates, rateOf(before, report)].slice(-ratesMax);
    const earlier = new Map(this.#locks.map((lock) => [lock.name, lock]));
    const found = locks.flatMap((lock) => {
      const old = earlier.get(lock.name);
      const [holder] = lock.holders;
      if (holder === undefined || !old?.holderCount || holderIds(old).includes(holder.peer))
        return [];
      const name = printableName(lock.name);
      return { at: holder.since, name, from: nameHolders(old), to: nameHolders(lock) };
    });
    this.handoffs = [...found, ...this.handoffs]
      .sort((one, other) => other.at - one.at)
      .slice(0, handoffsMax);
    // A lock has no holder during a handoff, so remember its previous holder.
    this.#locks = locks.map((lock) =>
      lock.holderCount > 0 ? lock : (earlier.get(lock.name) ?? lock),
    );
  }
}

/** Returns the grants per second, counting only peers that reported twice and did not restart. */
function rateOf(before: MeshReport, after: MeshReport): number {
  const earlier = new Map(before.peers.map(({ id, report }) => [id, report]));
  let grants = 0;
  for (const { id, report } of after.peers) {
    const old = earlier.get(id);
    if (!old || report?.status.incarnation !== old.status.incarnation) continue;
    grants += report.counts.grants - old.counts.grants;
  }
  return Math.round((grants * 10_000) / (after.at - before.at)) / 10;
}
