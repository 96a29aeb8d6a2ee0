/** Builds the dashboard's overview of the mesh, with the same wording as the CLI. */

import { printable } from '../../peer/api/printable.ts';
import type { LocksReport, MeshReport, PeerEntry } from '../observer/report.ts';
import { isFirstDial, isJoining } from '../report/absences.ts';
import { addressRows, describeDiscovery } from '../report/discovery.ts';
import { findingsOf } from '../report/findings.ts';
import { isBlocking, lockRows } from '../report/lock-rows.ts';
import {
  epochLines,
  loadOf,
  type VoterRow,
  verdictOf,
  voterRows,
  waitLines,
} from '../report/summary.ts';
import { formatTime } from '../report/text.ts';
import type { History } from './history.ts';
import { describeCrashes, findIncidents } from './incidents.ts';
import { localizeFinding } from './local-times.ts';
import { describeQueue, describeRow } from './locks.ts';
import type { Discovery, MapPeer, Overview, Timed, Voter } from './snapshot.ts';

const addressesMax = 10;

export function describeMesh(report: MeshReport, locks: LocksReport, history: History): Overview {
  const { text, tone } = verdictOf(report);
  const [headline = '', ...votes] = text.split(/(?<=\.) /);
  const worst = lockRows(locks).find(isBlocking);
  const crashes = describeCrashes(report);
  const health = tone === 'warning' || crashes ? 'warning' : 'good';
  return {
    at: locks.at,
    time: formatTime(locks.at),
    timeZone: timeZoneName(),
    mesh: printable(report.mesh.name),
    from: printable(report.from),
    health: tone === 'bad' ? tone : health,
    headline,
    votes: votes.join(' '),
    crashes,
    epoch: epochLines(report)[0] ?? null,
    wait: waitLines(report)[0] ?? null,
    discovery: discoveryOf(report),
    worst: worst
      ? { ...describeRow(worst, report, locks), waiting: describeQueue(worst, locks) }
      : null,
    ...loadOf(report, locks),
    rates: history.rates,
    voters: voterRows(report).map((voter) => describeVoter(voter, report)),
    members: report.peers
      .filter(({ role }) => role === 'member')
      .map((member) => describeMember(member, report)),
    faults: findingsOf(report).map((finding) => localizeFinding(finding, report.at)),
    handOvers: history.handoffs.map((event) => withTime(event, locks.at)),
    incidents: findIncidents(report).map((event) => withTime(event, locks.at)),
  };
}

function withTime<Event extends { readonly at: number }>(event: Event, now: number): Timed<Event> {
  const { at } = event;
  const isRecent = now - at < 24 * 3_600_000;
  return { ...event, time: isRecent ? formatTime(at) : new Date(at).toDateString().slice(4, 10) };
}

/** Returns a name such as `Europe/Berlin`, or an offset if the zone has no name. */
function timeZoneName(): string {
  const { timeZone } = new Intl.DateTimeFormat().resolvedOptions();
  return timeZone && timeZone !== 'Etc/Unknown' ? timeZone : new Date().toTimeString().slice(9, 17);
}

function discoveryOf(report: MeshReport): Discovery | null {
  const text = describeDiscovery(report);
  const rows = addressRows(report);
  const addresses = rows.slice(0, addressesMax);
  return text === null ? null : { text, addresses, unlisted: rows.length - addresses.length };
}

function describePeer(peer: PeerEntry, mesh: MeshReport): Omit<MapPeer, 'health'> {
  const { id, report, roundTripMs } = peer;
  const failed = report?.links.filter((link) => link.state !== 'up' && !isFirstDial(link, mesh));
  return {
    id: printable(id),
    roundTripMs,
    failedLinks: failed?.map((link) => printable(link.peer)) ?? null,
  };
}

function describeMember(member: PeerEntry, report: MeshReport): MapPeer {
  const { id, missing } = member;
  const isLost = missing === 'silent' || (missing === 'unreachable' && !isJoining(id, report));
  return { ...describePeer(member, report), health: isLost ? 'bad' : 'good' };
}

function describeVoter(voter: VoterRow, mesh: MeshReport): Voter {
  const { address, report, since, state } = voter;
  const trouble = state === 'recovers' ? 'warning' : 'bad';
  return {
    ...describePeer(voter, mesh),
    health: state === 'votes' ? 'good' : trouble,
    state,
    since,
    address: printable(address ?? ''),
    held: report?.counts.held ?? null,
    waiting: report?.counts.waiting ?? null,
  };
}
