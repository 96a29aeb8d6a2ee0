/** Reports peers whose mesh options are not in effect, as in a rolling update or after a typo. */

import { describeRollout, type RolloutCase } from '../../peer/api/rollout-text.ts';
import type { MeshReport } from '../observer/report.ts';
import { type Finding, reportingPeers, withProcesses } from './findings-model.ts';

export function rolloutFindingsOf(report: MeshReport): Finding[] {
  const all = reportingPeers(report).flatMap(({ id, report: { status } }): RolloutCase[] => {
    const { rollout, voters } = status;
    if (rollout === null) return [];
    const isAboutOtherPeers = rollout.differences.length === 0 && !rollout.blocking;
    const peers = isAboutOtherPeers ? rollout.waitingFor : [id];
    return [{ ...rollout, peers, inForce: voters.map((voter) => voter.id) }];
  });
  // Prefer a peer's own report of its differing options to the voters' less detailed reports.
  const explained = all.flatMap(({ differences, peers }) => (differences.length > 0 ? peers : []));
  const cases = new Map<string, RolloutCase>();
  for (const each of all) {
    const isAboutOtherPeers = each.differences.length === 0 && !each.blocking;
    const own = isAboutOtherPeers
      ? each.peers.filter((peer) => !explained.includes(peer))
      : each.peers;
    if (own.length === 0) continue;
    const key = keyOf(each);
    const first = cases.get(key);
    if (first && each.code === 'mixed-start') continue;
    const peers = [...new Set([...(first?.peers ?? []), ...own])];
    cases.set(key, { ...(first ?? each), peers, ...(isAboutOtherPeers && { waitingFor: peers }) });
  }
  return [...cases.values()].map((rollout) => {
    const peer = rollout.peers[0] ?? null;
    const { what, why, fix } = describeRollout(rollout);
    const mend = withProcesses(fix, [...rollout.peers, ...rollout.waitingFor], report);
    return { code: 'options', peer, urgent: rollout.blocking, what, why, mend };
  });
}

/** Returns a grouping key. Peers with the same key share one finding. */
function keyOf({ blocking, code, differences }: RolloutCase): string {
  const isGroupedByCode = code === 'mixed-start' || code === 'removed';
  return isGroupedByCode ? code : JSON.stringify([code, blocking, differences]);
}
