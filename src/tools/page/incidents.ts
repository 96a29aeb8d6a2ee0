/** Selects the crashes, lost locks and warnings that the dashboard shows. */

import { printable, printableName } from '../../peer/api/printable.ts';
import { topicOf } from '../../peer/events/journal.ts';
import type { DepartureReport, MeshReport, PeerReport } from '../observer/report.ts';
import { hasQuorum } from '../observer/report-predicates.ts';
import { usesDiscovery } from '../report/findings-model.ts';
import { formatCount, formatMoment } from '../report/text.ts';
import { localizeWarning } from './local-times.ts';
import type { Incident } from './snapshot.ts';

const incidentsMax = 6;
/** How long a crash is shown at the top of the dashboard. */
const crashShownMs = 10 * 60_000;
/** Maximum time between two peers' observations of the same departure. */
const sameDepartureMs = 5_000;

const outageWarnings = ['no-quorum', 'not-listed', 'refusing-addresses', 'silent-address'];

const lostBecause: Readonly<Record<string, string>> = {
  lease: 'its lease expired',
  'max-hold': 'maxHold was reached',
  restarted: 'the peer restarted',
  stolen: 'the lock was stolen',
  failed: 'the peer shut down after an error',
};

interface Candidate extends Incident {
  /** The type of event or warning. All kinds get a fair share of the list. */
  readonly kind: string;
  /** Of the warnings with the same topic, only the latest is listed. */
  readonly topic?: string;
}

export function describeCrashes(report: MeshReport): string | null {
  const [latest, ...others] = findCrashes(report).filter(
    ({ at }) => report.at - at <= crashShownMs,
  );
  if (latest === undefined) return null;
  const time = formatMoment(latest.at, report.at);
  const more = others.length > 0 ? ` So did ${formatCount(others.length, 'other instance')}.` : '';
  return `${printable(latest.peer)} crashed or lost its connection at ${time}.${more}`;
}

/**
 * Returns the peers that left the mesh without shutting down, newest first. A peer that is still a
 * voter is omitted, because it is shown as unreachable.
 */
function findCrashes(report: MeshReport): DepartureReport[] {
  const departures = departuresOf(report)
    .filter(({ peer }) => !isPresent(peer, report))
    .sort((one, other) => one.at - other.at);
  const shutdowns = departures.filter(({ graceful }) => graceful);
  // A process that exits right after close() may reset some of its connections.
  const crashes = departures.filter(({ at, peer }) => {
    return !shutdowns.some((it) => it.peer === peer && it.at > at - sameDepartureMs);
  });
  const latest = new Map(crashes.map((crash) => [crash.peer, crash]));
  return [...latest.values()].sort(newestFirst);
}

function departuresOf({ peers }: MeshReport): DepartureReport[] {
  return peers.flatMap(({ report }) => report?.departures ?? []);
}

function isPresent(peer: string, { peers }: MeshReport): boolean {
  return peers.some(({ id }) => id === peer);
}

export function findIncidents(report: MeshReport): Incident[] {
  // With discovery, a voter that shuts down is about to be replaced. A fixed voter is not.
  const gone = departuresOf(report).filter(({ graceful, peer }) => {
    return !isPresent(peer, report) || (graceful && usesDiscovery(report));
  });
  const former = new Set(gone.map(({ peer }) => peer));
  const events = report.peers.flatMap(({ id, report: own }) => {
    if (own === null) return [];
    // Every peer records voter state changes, so use only those of the queried peer.
    const shown = own.events.filter((event) => {
      return event.type !== 'voter' || (id === report.from && !former.has(event.voter));
    });
    return describeEvents(id, { ...own, events: shown }, report.at);
  });
  const crashes = findCrashes(report).map(({ at, peer }): Candidate => {
    return { at, kind: 'crash', health: 'bad', text: `${peer} crashed or lost its connection.` };
  });
  return selectFairly([...crashes, ...events]).map(({ at, health, text }) => {
    return { at, health, text: printable(text) };
  });
}

/** Selects the latest incident of each kind, then the second latest, and so on. */
function selectFairly(candidates: Candidate[]): Candidate[] {
  const topics = new Set<string>();
  const counts = new Map<string, number>();
  const ranked = candidates.sort(newestFirst).flatMap((candidate) => {
    const { kind, topic } = candidate;
    if (topic !== undefined && topics.has(topic)) return [];
    if (topic !== undefined) topics.add(topic);
    const rank = counts.get(kind) ?? 0;
    counts.set(kind, rank + 1);
    return { ...candidate, rank };
  });
  return ranked
    .sort((one, other) => one.rank - other.rank)
    .slice(0, incidentsMax)
    .sort(newestFirst);
}

function newestFirst(one: { readonly at: number }, other: { readonly at: number }): number {
  return other.at - one.at;
}

function describeEvents(peer: string, { events, status }: PeerReport, now: number): Candidate[] {
  const isSettling = status.state === 'starting' && hasQuorum(status);
  const missing = new Set<string>();
  const lastReady = isSettling ? Infinity : events.findLastIndex(({ type }) => type === 'ready');
  return events.flatMap((event, index): Candidate | [] => {
    const { at, type: kind } = event;
    if (kind === 'warning') {
      // Hide outage warnings after recovery, because they would contradict the headline.
      if (outageWarnings.includes(event.warning) && index < lastReady) return [];
      const text = `${peer}: ${localizeWarning(event.warning, joinLines(event), now)}`;
      // A job moves between peers, but any other warning is about the peer that emits it.
      const topic = `${event.job ? '' : peer} ${topicOf(event)}`;
      return { at, kind: event.warning, topic, health: 'warning', text };
    }
    if (kind === 'lost') {
      const reason = lostBecause[event.reason] ?? event.reason;
      const text = `${peer} lost the lock ${printableName(event.name)} because ${reason}.`;
      return { at, kind, health: 'bad', text };
    }
    if (kind !== 'voter') return [];
    if (event.state === 'unreachable') {
      missing.add(event.voter);
      return { at, kind, health: 'bad', text: `${event.voter} became unreachable.` };
    }
    const isBack = event.state === 'voting' && missing.delete(event.voter);
    return isBack ? { at, kind, health: 'good', text: `${event.voter} is voting again.` } : [];
  });
}

/** Replaces the line breaks in a quoted error, which the peer has escaped, with spaces. */
function joinLines({ message, warning }: { message: string; warning: string }): string {
  const quotesError = warning === 'job-failed' || warning === 'singleton';
  return quotesError ? message.replace(/(\\x0d)?\\x0a/g, ' ') : message;
}
