/**
 * Finds instances that discovery lists but that are missing from a running mesh. Only voters can
 * report them, because a member with a quorum does not query any addresses.
 */

import type { AddressStatus, PeerStatus } from '../../peer/api/status.ts';
import type { MeshReport } from '../observer/report.ts';
import { hasQuorum } from '../observer/report-predicates.ts';
import { isUnresponsive, reportingPeers } from './findings-model.ts';

/** How long a voter may take to query a listed address again. */
const staleResponseMs = 15_000;

/** Returns the addresses that a voter finds unresponsive and that belong to no reported peer. */
export function unresponsiveAddresses(report: MeshReport): readonly AddressStatus[] {
  const known = addressesOfPeers(report);
  const unresponsive = votersOf(report)
    .flatMap(listedBy)
    .filter(({ address, result }) => result === 'silent' && !known.has(address));
  return [...new Map(unresponsive.map((each) => [each.address, each])).values()];
}

/**
 * Counts the listed instances that are missing from the mesh. An address without a result counts
 * too, because a dial takes seconds to show that an address is unresponsive.
 */
export function countAbsent(report: MeshReport): number {
  const [voter] = votersOf(report);
  if (voter === undefined) return 0;
  const present = [voter.id, ...voter.members].filter((id) => !isUnresponsive(id, report));
  const accounted = [...present, ...recentShutdowns(report)];
  return listedBy(voter).filter(({ result, detail }) => {
    return result === 'answers' ? !accounted.includes(detail ?? '') : result !== 'refuses';
  }).length;
}

/** Returns the peers that have just shut down, and whose last response may still be listed. */
function recentShutdowns(report: MeshReport): string[] {
  return reportingPeers(report)
    .flatMap((peer) => peer.report.departures ?? [])
    .filter(({ at, graceful }) => graceful && report.at - at < staleResponseMs)
    .map(({ peer }) => peer);
}

/** Returns the addresses of all peers in the report, including peers that did not respond. */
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
