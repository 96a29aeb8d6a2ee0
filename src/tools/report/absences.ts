/**
 * Finds the listed instances that a running mesh lacks. Only the voters know them, because a member
 * with a quorum asks no address.
 */

import type { AddressStatus, PeerStatus } from '../../peer/api/status.ts';
import { hasQuorum } from '../observer/has-quorum.ts';
import type { MeshReport } from '../observer/report.ts';
import { isSilent, reportingPeers } from './findings-model.ts';

/** The addresses that are silent to a voter, and belong to no peer of the report. */
export function silentAddresses(report: MeshReport): readonly AddressStatus[] {
  const known = addressesOfPeers(report);
  const silent = votersOf(report)
    .flatMap(listedBy)
    .filter(({ address, result }) => result === 'silent' && !known.has(address));
  return [...new Map(silent.map((each) => [each.address, each])).values()];
}

/** Also counts an address without a result, because a dial takes seconds to find it silent. */
export function countAbsent(report: MeshReport): number {
  const [voter] = votersOf(report);
  if (voter === undefined) return 0;
  const present = [voter.id, ...voter.members].filter((id) => !isSilent(id, report));
  return listedBy(voter).filter(({ result, detail }) => {
    return result === 'answers' ? !present.includes(detail ?? '') : result !== 'refuses';
  }).length;
}

/** Where the peers of the report are listed, whether they have answered or not. */
export function addressesOfPeers(report: MeshReport): ReadonlySet<string> {
  const ids = new Set(report.peers.map(({ id }) => id));
  const ofLinks = votersOf(report)
    .flatMap(listedBy)
    .flatMap(({ address, detail }) => (ids.has(detail ?? '') ? address : []));
  const own = report.peers.flatMap((peer) => {
    return peer.report?.status.discovery?.address ?? peer.address?.split('/')[2] ?? [];
  });
  return new Set([...ofLinks, ...own]);
}

function votersOf(report: MeshReport): readonly PeerStatus[] {
  return reportingPeers(report)
    .map((peer) => peer.report.status)
    .filter((status) => hasQuorum(status) && status.voters.some(({ self }) => self));
}

function listedBy({ discovery }: PeerStatus): readonly AddressStatus[] {
  const listed = new Set(discovery?.list);
  return discovery?.addresses.filter(({ address }) => listed.has(address)) ?? [];
}
