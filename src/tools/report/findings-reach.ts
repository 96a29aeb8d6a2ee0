/** Finds listed instances that a partial network fault leaves without locks or without a vote. */

import { describeMs } from '../../peer/api/words.ts';
import { unresponsiveFix } from '../../peer/discovery/explanations.ts';
import type { LockoutReport, MeshReport, PeerReport } from '../observer/report.ts';
import { joinMs } from './absences.ts';
import { type Listing, reportsOf } from './findings-addresses.ts';
import {
  type DiscoveringPeer,
  discoveringPeersOf,
  isDirectorySource,
} from './findings-discovery.ts';
import { type Finding, formatPeers, reportingPeers } from './findings-model.ts';

/** Returns the listed instances that have had no quorum for longer than a voter change takes. */
export function lockoutsOf(report: MeshReport, listing?: Listing): readonly LockoutReport[] {
  const peers = discoveringPeersOf([
    ...(listing ? reportsOf(listing) : []),
    ...reportingPeers(report).map((peer) => peer.report),
  ]);
  // A single host has no network faults, but hundreds of processes can take long to join.
  if (peers.some(({ source }) => isDirectorySource(source))) return [];
  const quorate = peers.filter(({ isQuorate }) => isQuorate);
  const listed = new Set([
    ...(listing?.results.map(({ address }) => address) ?? []),
    ...quorate.flatMap(({ isVoter, list }) => (isVoter ? list : [])),
  ]);
  // A peer that reaches no other peer is in no list of lockouts, so also use its own report. The
  // time during which the whole mesh was down does not count.
  const grantingMs = Math.max(0, ...quorate.map((peer) => unchangedMs(peer.report)));
  const own = peers.filter(seeksQuorum).map(({ address, id, report: its }) => {
    return { peer: id, address: address ?? '', ms: Math.min(grantingMs, unchangedMs(its)) };
  });
  const excused = new Set(peers.filter((peer) => !seeksQuorum(peer)).map(({ id }) => id));
  const msMin = Math.max(2 * report.mesh.lease, joinMs);
  const lasting = [...own, ...quorate.flatMap((peer) => peer.report.lockouts ?? [])].filter(
    ({ address, ms, peer }) => ms >= msMin && listed.has(address) && !excused.has(peer),
  );
  return [...new Map(lasting.map((lockout) => [lockout.peer, lockout])).values()];
}

function seeksQuorum({ isQuorate, report, waiting }: DiscoveringPeer): boolean {
  return !isQuorate && waiting !== null && ['starting', 'unready'].includes(report.status.state);
}

/** Returns a lower bound on the time since the peer last gained or lost its quorum. */
function unchangedMs({ at, events, startedAt }: PeerReport): number {
  // A starting peer emits neither event, and newer voter events can push them out of the history.
  const change =
    events.findLast(({ type }) => type === 'ready' || type === 'unready') ??
    events.findLast(({ type }) => type === 'voter');
  return at - (change?.at ?? startedAt);
}

export function findLockouts(report: MeshReport, listing: Listing): Finding[] {
  // `no-quorum` already covers the queried peer.
  const lockouts = lockoutsOf(report, listing).filter(({ peer }) => peer !== report.from);
  const [first] = lockouts;
  if (first === undefined) return [];
  const who = formatPeers(lockouts.map(({ address, peer }) => `${peer} at ${address}`));
  const what = `${who} cannot acquire any locks.`;
  const why =
    `${first.peer} has had no quorum for at least ${describeMs(first.ms)}, ` +
    'while other peers are granting locks.';
  const fix =
    `Check that ${first.peer} can open connections to every voter ` +
    `(${formatPeers(report.mesh.voters)}). For the cause, search its log for no-quorum.`;
  return [{ code: 'locked-out', peer: first.peer, urgent: true, what, why, mend: fix }];
}

export function findClosedPorts(report: MeshReport): Finding[] {
  const closed = (report.memberProbes ?? []).filter(({ code, voter }) => {
    // A member that is paused or has just exited fails its probe too, although its port is open.
    const isRunning = report.peers.some((peer) => peer.id === voter && peer.report?.probes);
    return code !== null && code !== 'crowded' && isRunning;
  });
  const [first] = closed;
  if (first === undefined) return [];
  const { from } = report;
  const members = formatPeers(closed.map(({ voter }) => voter));
  const addresses = formatPeers(closed.map(({ url }) => url.replace(/^wss?:\/\//, '')));
  const what = `${from} cannot open a new connection to ${members} (${first.reason}).`;
  const why =
    `${members} cannot vote, so ${from} is the only voter. ` +
    'If its host fails, no locks can be granted.';
  const finding = { peer: first.voter, urgent: false, what, why };
  if (first.code === 'tls') {
    return [{ code: 'certificate', ...finding, mend: `${unresponsiveFix(first.code, false)}.` }];
  }
  const fix =
    `Check that the firewall allows connections from the other instances to ${addresses}. ` +
    `Also check the "listen" and "advertise" options on ${members}.`;
  return [{ code: 'one-way', ...finding, mend: fix }];
}
