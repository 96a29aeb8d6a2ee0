/** Builds the dashboard's overview of the mesh, with the same wording as the CLI. */

import { printable, printableName } from '../../peer/api/printable.ts';
import type { EventReport, LocksReport, MeshReport, PeerEntry } from '../observer/report.ts';
import { hasQuorum } from '../observer/report-predicates.ts';
import { addressRows, describeDiscovery } from '../report/discovery.ts';
import { findingsOf } from '../report/findings.ts';
import { isBlocking, lockRows } from '../report/lock-rows.ts';
import { epochLines, type VoterRow, verdictOf, voterRows, waitLines } from '../report/summary.ts';
import { formatTime } from '../report/text.ts';
import type { History } from './history.ts';
import { describeQueue, describeRow } from './locks.ts';
import type { Discovery, Incident, MapPeer, Overview, Timed, Voter } from './snapshot.ts';

const incidentsMax = 6;
const addressesMax = 10;

const outageWarnings = ['no-quorum', 'not-listed', 'refusing-addresses', 'silent-address'];

const lostBecause: Readonly<Record<string, string>> = {
  lease: 'its lease expired',
  'max-hold': 'maxHold was reached',
  restarted: 'the peer restarted',
  stolen: 'the lock was stolen',
  failed: 'the peer shut down after an error',
};

export function describeMesh(report: MeshReport, locks: LocksReport, history: History): Overview {
  const { text, tone } = verdictOf(report);
  const [headline = '', ...votes] = text.split(/(?<=\.) /);
  const worst = lockRows(locks).find(isBlocking);
  const sum = (key: 'held' | 'waiting'): number => {
    return report.peers.reduce((total, peer) => total + (peer.report?.counts[key] ?? 0), 0);
  };
  return {
    at: locks.at,
    time: formatTime(locks.at),
    timeZone: timeZoneName(),
    mesh: printable(report.mesh.name),
    from: printable(report.from),
    health: tone === 'bad' || tone === 'warning' ? tone : 'good',
    headline,
    votes: votes.join(' '),
    epoch: epochLines(report)[0] ?? null,
    wait: waitLines(report)[0] ?? null,
    discovery: discoveryOf(report),
    worst: worst
      ? { ...describeRow(worst, report, locks), waiting: describeQueue(worst, locks) }
      : null,
    isPartial: report.peers.some((peer) => peer.report === null),
    held: sum('held'),
    waiting: sum('waiting'),
    rates: history.rates,
    voters: voterRows(report).map(describeVoter),
    members: report.peers.filter(({ role }) => role === 'member').map(describePeer),
    faults: findingsOf(report),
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

function describePeer({ id, missing, report, roundTripMs }: PeerEntry): MapPeer {
  const linked = report?.status.voters.filter(
    ({ self, state }) => !self && state !== 'unreachable',
  );
  return {
    id: printable(id),
    health: missing === 'silent' || missing === 'unreachable' ? 'bad' : 'good',
    roundTripMs,
    links: linked?.map((voter) => printable(voter.id)) ?? null,
  };
}

function describeVoter(voter: VoterRow): Voter {
  const { address, report, since, state } = voter;
  const trouble = state === 'recovers' ? 'warning' : 'bad';
  return {
    ...describePeer(voter),
    health: state === 'votes' ? 'good' : trouble,
    state,
    since,
    address: printable(address ?? ''),
    held: report?.counts.held ?? null,
    waiting: report?.counts.waiting ?? null,
  };
}

function findIncidents({ from, peers }: MeshReport): Incident[] {
  const all = peers.flatMap(({ id, report }) => {
    // Every peer records voter state changes, so use only those of the queried peer.
    const events = report?.events.filter(({ type }) => type !== 'voter' || id === from);
    const isSettling = report?.status.state === 'starting' && hasQuorum(report.status);
    return describeEvents(id, events ?? [], isSettling);
  });
  return all
    .sort((one, other) => other.at - one.at)
    .slice(0, incidentsMax)
    .map((incident) => ({ ...incident, text: printable(incident.text) }));
}

function describeEvents(
  peer: string,
  events: readonly EventReport[],
  isSettling: boolean,
): Incident[] {
  const missing = new Set<string>();
  const lastReady = isSettling ? Infinity : events.findLastIndex(({ type }) => type === 'ready');
  return events.flatMap((event, index): Incident | [] => {
    const { at, type } = event;
    // Hide outage warnings after recovery, because they would contradict the headline.
    if (type === 'warning' && outageWarnings.includes(event.warning) && index < lastReady)
      return [];
    if (type === 'warning') return { at, health: 'warning', text: `${peer}: ${event.message}` };
    if (type === 'lost') {
      const reason = lostBecause[event.reason] ?? event.reason;
      const name = printableName(event.name);
      return { at, health: 'bad', text: `${peer} lost the lock ${name} because ${reason}.` };
    }
    if (type !== 'voter') return [];
    if (event.state === 'unreachable') {
      missing.add(event.voter);
      return { at, health: 'bad', text: `${event.voter} became unreachable.` };
    }
    const isBack = event.state === 'voting' && missing.delete(event.voter);
    return isBack ? { at, health: 'good', text: `${event.voter} is voting again.` } : [];
  });
}
