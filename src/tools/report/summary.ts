/** Summarizes a mesh report: whether locks are being granted, and how busy the mesh is. */

import { describeConfiguration } from '../../peer/api/configuration-text.ts';
import { printable, printableName } from '../../peer/api/printable.ts';
import { describeList, describeMs } from '../../peer/api/words.ts';
import type { LocksReport, MeshReport, PeerEntry } from '../observer/report.ts';
import { countAbsent, isNewVoter } from './absences.ts';
import { askedStatus, reportingPeers, usesDiscovery } from './findings-model.ts';
import type { Line } from './line.ts';
import { formatLongestWait, isBlocking, lockRows } from './lock-rows.ts';
import { commandFor, formatCount } from './text.ts';

export interface VoterRow extends PeerEntry {
  readonly state: 'votes' | 'recovers' | 'cannot write' | 'silent' | 'unreachable' | 'refused';
  /**
   * When the voter became linked or unreachable. It is `null` if that time is unknown, and for the
   * states `cannot write` and `silent`, which did not begin at that time.
   */
  readonly since: number | null;
  readonly reason: string | null;
}

export interface Verdict extends Line {
  /** Which locks can be granted. `some` occurs only with the `replicas` option. */
  readonly grants: 'all' | 'some' | 'none';
  /** Number of additional voter failures that the mesh can tolerate. */
  readonly spare: number;
}

const refusals = ['secret', 'version', 'mesh', 'duplicate', 'stale-incarnation', 'clock-ahead'];

/** Returns the voters and their states, as seen by the queried peer. */
export function voterRows(report: MeshReport): VoterRow[] {
  const { peers, from } = report;
  const asked = peers.find(({ id }) => id === from)?.report;
  const voters = peers.filter(({ role }) => role === 'voter');
  return voters.map((peer) => {
    const seen = asked?.status.voters.find(({ id }) => id === peer.id);
    const row = { ...peer, since: seen?.since ?? null, reason: seen?.reason ?? null };
    if (seen?.state === 'unreachable' && isNewVoter(seen, report))
      return { ...row, state: 'votes', reason: null };
    if (seen === undefined || seen.state === 'unreachable') {
      const code = asked?.links.find((link) => link.peer === peer.id)?.code;
      return { ...row, state: refusals.includes(code ?? '') ? 'refused' : 'unreachable' };
    }
    const fault = peer.report?.stateFile?.fault;
    if (fault) return { ...row, state: 'cannot write', since: null, reason: fault };
    if (peer.missing === 'silent') return { ...row, state: 'silent', since: null };
    return { ...row, state: seen.state === 'voting' ? 'votes' : 'recovers' };
  });
}

export function verdictOf(report: MeshReport): Verdict {
  const { voters, quorum, replicas } = report.mesh;
  const seen = `according to peer ${printable(report.from)}`;
  if (voters.length === 0) {
    const text = `No locks can be granted, ${seen}. That peer has not joined a mesh yet.`;
    return { grants: 'none', spare: 0, tone: 'bad', text };
  }
  const voting = voterRows(report).filter(({ state }) => state === 'votes').length;
  // Assume the worst case, in which all missing voters are in the same group.
  const spare = replicas - quorum - (voters.length - voting);
  const needed =
    replicas < voters.length
      ? `each lock requires ${quorum} of its ${replicas} voters`
      : formatCount(quorum, 'is required', 'are required');
  const verb = voting === 1 ? 'is available' : 'are available';
  const votes = `${voting} of ${voters.length} voters ${verb}, and ${needed}.`;
  if (spare < 0) {
    const grants = voting < quorum ? 'none' : 'some';
    const which = grants === 'none' ? 'No locks' : 'Only some locks';
    const text = `${which} can be granted, ${seen}. ${votes}`;
    return { grants, spare: 0, tone: 'bad', text: text + describeRecovery(report) };
  }
  if (askedStatus(report)?.change?.blocking) {
    const text = `Lock requests are waiting for the new voters, ${seen}. ${votes}`;
    return { grants: 'none', spare: 0, tone: 'bad', text };
  }
  const granted = { grants: 'all', spare, tone: 'strong' } as const;
  if (voters.length === 1) {
    const alone = 'Locks are being granted by a single voter.';
    const absent = countAbsent(report);
    if (absent > 0) {
      const who = formatCount(absent, 'listed instance is', 'listed instances are');
      return { ...granted, tone: 'warning', text: `${alone} ${who} not participating.` };
    }
    const fix = usesDiscovery(report)
      ? 'Run at least three instances to get three voters.'
      : 'Run three instances in production.';
    return { ...granted, text: `${alone} ${fix}` };
  }
  const tolerance = `The mesh can tolerate ${formatCount(spare, 'voter failure')}.`;
  if (spare > 0) return { ...granted, text: `Locks are being granted. ${votes} ${tolerance}` };
  return {
    ...granted,
    tone: 'warning',
    text: `Locks are being granted, but the mesh cannot tolerate a voter failure. ${votes}`,
  };
}

/** Describes the recovering voters, without a countdown, because `watch` prints every change. */
function describeRecovery(report: MeshReport): string {
  const ids = voterRows(report).flatMap(({ id, state }) => (state === 'recovers' ? id : []));
  if (ids.length === 0) return '';
  const who = `${printable(describeList(ids))} ${ids.length === 1 ? 'is' : 'are'}`;
  const lease = describeMs(report.mesh.lease);
  return ` ${who} recovering after startup, which normally takes up to ${lease}.`;
}

/** Describes the epoch, with its voters or the configuration change in progress. */
export function describeEpoch(report: MeshReport): string {
  const { epoch = 0, change = null } = askedStatus(report) ?? {};
  return printable(describeConfiguration({ epoch, voters: report.mesh.voters, change }));
}

/**
 * Returns the epoch line. There is none without a mesh, or for the first configuration of fixed
 * voters.
 */
export function epochLines(report: MeshReport): string[] {
  const { epoch, change } = askedStatus(report) ?? {};
  return epoch || change ? [describeEpoch(report)] : [];
}

/** Returns what the queried peer is waiting for, if it uses `discover`. May contain a countdown. */
export function waitLines(report: MeshReport): string[] {
  const waiting = askedStatus(report)?.discovery?.waiting;
  return waiting ? [printable(waiting.message)] : [];
}

interface Load {
  readonly held: number;
  readonly waiting: number;
  /** Whether the counts may be too low, because a peer did not report. */
  readonly isPartial: boolean;
}

/** Counts the held locks and the waiting calls. */
export function loadOf(report: MeshReport, { locks, truncated }: LocksReport): Load {
  const reporting = reportingPeers(report);
  const sum = (key: 'held' | 'waiting'): number => {
    return reporting.reduce((total, peer) => total + peer.report.counts[key], 0);
  };
  // The voters keep the locks of a holder that has vanished, until they expire.
  const { length: unconfirmed } = locks
    .flatMap(({ holders }) => holders)
    .filter(({ kind, peer }) => kind === 'unknown' && !reporting.some(({ id }) => id === peer));
  return {
    held: sum('held') + unconfirmed,
    waiting: sum('waiting'),
    isPartial: reporting.length < report.peers.length || (unconfirmed > 0 && truncated),
  };
}

export function describeLoad(report: MeshReport, locks: LocksReport): string {
  const { held, isPartial, waiting } = loadOf(report, locks);
  const heldLocks = formatCount(held, 'lock is held', 'locks are held');
  const scope = isPartial ? ' (or more, because not all peers responded)' : '';
  return `${heldLocks}, and ${formatWaiterCount(waiting)}${scope}.`;
}

export function formatWaiterCount(count: number): string {
  return formatCount(count, 'call is waiting', 'calls are waiting');
}

/** Describes the longest wait, or returns `null` if no call is waiting. */
export function describeLongestWait(locks: LocksReport): string | null {
  const lock = lockRows(locks).find(isBlocking);
  if (lock?.waiters[0] === undefined) return null;
  const wait = formatLongestWait(lock, locks.at);
  const command = commandFor('locks', lock.name);
  return `The longest wait is ${wait} (lock ${printableName(lock.name)}). See: ${command}`;
}

/** Returns a note that the list may be incomplete, or `null` if all voters responded. */
export function describeUnanswered(
  { from, unanswered }: Pick<LocksReport, 'from' | 'unanswered'>,
  what: 'locks' | 'jobs' = 'locks',
): string | null {
  if (unanswered.length === 0) return null;
  // The queried peer lists itself as unanswered if it has no mesh or is still recovering.
  if (unanswered.join() === from)
    return `${printable(from)} may not have a complete list of ${what} yet.`;
  return `${printable(describeList(unanswered))} did not respond, so some ${what} may be missing.`;
}
