/**
 * Finds instances that discovery lists but that are missing from a running mesh. Only voters can
 * report them, because a member with a quorum does not query any addresses.
 */

import type { AddressStatus, PeerStatus, VoterStatus } from '../../peer/api/status.ts';
import type { LinkReport, MeshReport } from '../observer/report.ts';
import { hasQuorum } from '../observer/report-predicates.ts';
import { isUnresponsive, reportingPeers } from './findings-model.ts';

/** How long a voter may take to query a listed address again. */
const staleResponseMs = 15_000;

/** Time that a peer may take to join on a busy host, however short the lease is. */
export const joinMs = 5_000;

/** Returns the addresses that a voter finds unresponsive and that belong to no reported peer. */
export function unresponsiveAddresses(report: MeshReport): readonly AddressStatus[] {
  const known = addressesOfPeers(report);
  const unresponsive = votersOf(report)
    .flatMap(listedBy)
    .filter(({ address, result }) => result === 'silent' && !known.has(address));
  return [...new Map(unresponsive.map((each) => [each.address, each])).values()];
}

/**
 * Counts the listed instances that are missing from the mesh. An instance that is starting or has
 * just shut down is listed without being linked too, so only a sign of trouble makes one count.
 */
export function countAbsent(report: MeshReport): number {
  const [voter] = votersOf(report);
  if (voter === undefined) return 0;
  const lost = recentlyLost(report);
  const lockedOut = reportingPeers(report)
    .flatMap((peer) => peer.report.lockouts ?? [])
    .flatMap(({ ms, peer }) => (ms < joinMs ? [] : peer));
  return listedBy(voter).filter(({ detail, result }) => {
    // A dial takes seconds to show that the address of a lost peer is unresponsive.
    if (result === 'unasked') return lost.length > 0;
    if (result !== 'answers') return result === 'silent';
    const id = detail ?? '';
    if (isUnresponsive(id, report)) return true;
    return !voter.members.includes(id) && (lost.includes(id) || lockedOut.includes(id));
  }).length;
}

/** Returns whether a member has connected so recently that some voters may not know it yet. */
export function isJoining(member: string, report: MeshReport): boolean {
  return reportingPeers(report)
    .flatMap((peer) => peer.report.links)
    .filter(({ peer }) => peer === member)
    .every(({ since, state }) => state === 'up' && report.at - since < joinMs);
}

/** Returns whether a link has neither connected nor failed yet, as when a peer has just joined. */
export function isFirstDial({ code, since }: LinkReport, report: MeshReport): boolean {
  return code === 'connecting' && report.at - since < joinMs;
}

/**
 * Returns whether a voter already votes for some peer, while the queried peer is still making its
 * first connection to it. An instance can get its vote a moment before that.
 */
export function isNewVoter({ id, since }: VoterStatus, report: MeshReport): boolean {
  const peers = reportingPeers(report);
  const links = peers.find((peer) => peer.id === report.from)?.report.links;
  const code = links?.find(({ peer }) => peer === id)?.code ?? 'connecting';
  const views = peers.flatMap((peer) => peer.report.status.voters);
  const isVoting = views.some((voter) => voter.id === id && voter.state === 'voting');
  return isVoting && code === 'connecting' && report.at - since < joinMs;
}

/** Returns the lost peers that the latest results for the addresses may not reflect yet. */
function recentlyLost(report: MeshReport): string[] {
  const departures = reportingPeers(report)
    .flatMap((peer) => peer.report.departures)
    .filter(({ at }) => report.at - at < staleResponseMs);
  // A process that exits right after close() may reset some of its connections.
  const closed = departures.flatMap(({ graceful, peer }) => (graceful ? peer : []));
  return departures.flatMap(({ peer }) => (closed.includes(peer) ? [] : peer));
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
