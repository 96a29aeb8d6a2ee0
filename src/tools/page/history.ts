/** Compares each look at the mesh with the look before, to find hand-overs and the grant rate. */

import { printableName } from '../../peer/api/printable.ts';
import type { LocksReport, MeshReport } from '../observer/report.ts';
import { holderIds, nameHolders } from '../report/lock-rows.ts';
import { joinPermits } from '../report/permits.ts';
import type { HandOver } from './snapshot.ts';

const handOversMax = 6;
const ratesMax = 40;
/** After a longer gap, no tab was open, and the look before is too old to compare. */
const gapMsMax = 30_000;

export class History {
  handOvers: readonly HandOver[] = [];
  rates: readonly number[] = [];
  #report: MeshReport | undefined;
  #locks: LocksReport['locks'] = [];

  add(report: MeshReport, listed: LocksReport): void {
    // A semaphore has many holders, so a new one takes over from no certain peer.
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
    this.handOvers = [...found, ...this.handOvers]
      .sort((one, other) => other.at - one.at)
      .slice(0, handOversMax);
    // A lock has no holder during its hand-over.
    this.#locks = locks.map((lock) =>
      lock.holderCount > 0 ? lock : (earlier.get(lock.name) ?? lock),
    );
  }
}

/** Counts only the peers that reported both times, and did not restart in between. */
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
