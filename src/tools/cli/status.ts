/** Implements `lockmesh status`: shows whether the mesh can grant locks. */

import { describeMs } from '../../peer/api/words.ts';
import { findPid } from '../../peer/sources/directory-listeners.ts';
import type { MeshReport, MeshView, PeerEntry } from '../observer/index.ts';
import { addressRows, describeDiscovery } from '../report/discovery.ts';
import { findingsOf } from '../report/findings.ts';
import { isDirectorySource } from '../report/findings-discovery.ts';
import { askedStatus, reportingPeers, usesDiscovery } from '../report/findings-model.ts';
import type { Line } from '../report/line.ts';
import {
  describeLoad,
  describeLongestWait,
  epochLines,
  verdictOf,
  voterRows,
  waitLines,
} from '../report/summary.ts';
import { formatCount, formatVoterState } from '../report/text.ts';
import type { CommandResult, Lines } from './output.ts';
import { table } from './table.ts';

const addressesShown = 10;

export async function status(view: MeshView): Promise<CommandResult> {
  const [report, locks] = await Promise.all([view.report(), view.locks({ semaphores: true })]);
  const verdict = verdictOf(report);
  const lines: (Line | string)[] = [verdict, ...waitLines(report), ...epochLines(report), ''];
  const voters = peerTable(report, listedMembers(report));
  if (voters.length > 0) lines.push(...voters, '');
  lines.push(...discoveryLines(report), describeLoad(report, locks));
  const members = report.peers.length - report.mesh.voters.length;
  if (members > 0 && voters.length > 0) {
    lines.push(`${formatCount(members, 'member', 'members')} can take locks without voting.`);
  }
  const wait = describeLongestWait(locks);
  if (wait !== null) lines.push({ text: wait, tone: 'warning' });
  lines.push(...findingLines(report));
  const { at, from } = report;
  const { grants, spare } = verdict;
  const seesAll = voterRows(report).every(({ state }) => state === 'votes' || state === 'recovers');
  if (grants !== 'all' && !seesAll && !usesDiscovery(report)) {
    lines.push(
      `The other voters may have a quorum that does not include ${from}. ` +
        'To check, use --url to query one of them.',
    );
  }
  const json = { at, from, grants, spare, ...askedStatus(report), faults: findingsOf(report) };
  return { exitCode: grants === 'all' ? 0 : 1, lines, json };
}

function discoveryLines(report: MeshReport): Lines {
  const text = describeDiscovery(report);
  if (text === null) return [];
  const listed = isSingleHost(report) ? [...voterRows(report), ...listedMembers(report)] : [];
  const rows = addressRows(report)
    .filter(({ result, detail }) => result !== 'answers' || !listed.some(({ id }) => id === detail))
    .map(({ address, result, detail }) => [address, result, detail]);
  const shown = rows.slice(0, addressesShown);
  const more = rows.length > shown.length ? [`and ${rows.length - shown.length} more`] : [];
  const head = ['ADDRESS', 'RESULT', 'PEER OR REASON'];
  return [text, ...(rows.length > 0 ? table([head, ...shown], []) : []), ...more, ''];
}

/** Returns the table of voters and the given members, or no lines if there is no mesh yet. */
export function peerTable(report: MeshReport, members: readonly PeerEntry[] = []): Line[] {
  if (report.mesh.voters.length === 0) return [];
  // A socket's file name does not help an operator to find its process.
  const hasPids = isSingleHost(report);
  const detailsOf = (peer: PeerEntry): string[] => [
    `${peer.report?.counts.held ?? '?'}`,
    `${peer.report?.counts.waiting ?? '?'}`,
    hasPids ? `${pidOf(peer, report) ?? '?'}` : (peer.address ?? ''),
  ];
  const voters = voterRows(report).map((voter) => [
    voter.id,
    formatVoterState(voter.state),
    voter.since === null ? '' : describeMs(report.at - voter.since),
    ...detailsOf(voter),
  ]);
  const others = members.map((member) => [member.id, 'member', '', ...detailsOf(member)]);
  const head = [
    hasPids ? 'PEER' : 'VOTER',
    'STATE',
    'FOR',
    'HELD',
    'WAITING',
    hasPids ? 'PID' : 'ADDRESS',
  ];
  return table([head, ...voters, ...others], [2, 3, 4]);
}

/** An unresponsive peer cannot report its PID, so this looks for the process behind its socket. */
function pidOf(peer: PeerEntry, report: MeshReport): number | undefined {
  // The search is too slow for the many members that a report can leave out.
  if (peer.report !== null || peer.missing === 'unasked') return peer.report?.pid;
  const directory = askedStatus(report)?.discovery?.source;
  const socket =
    reportingPeers(report)
      .flatMap((other) => other.report.status.discovery?.addresses ?? [])
      .find(({ detail }) => detail === peer.id)?.address ?? peer.address?.split('/')[2];
  return directory && socket ? findPid(directory, socket) : undefined;
}

/** Across hosts, the address table shows the members instead. */
function listedMembers(report: MeshReport): PeerEntry[] {
  if (!isSingleHost(report) || report.mesh.voters.length === 0) return [];
  return report.peers.filter(({ role }) => role === 'member');
}

function isSingleHost(report: MeshReport): boolean {
  const discovery = askedStatus(report)?.discovery;
  return discovery ? isDirectorySource(discovery.source) : false;
}

/** Returns one line per finding, except those that the verdict or `waitLines` already covers. */
export function findingLines(report: MeshReport): Line[] {
  const isOutageShown = verdictOf(report).grants !== 'all';
  const shownCodes = [isOutageShown && 'no-quorum', askedStatus(report)?.discovery?.waiting?.code];
  const findings = findingsOf(report).filter(({ code }) => !shownCodes.includes(code));
  return findings.map(({ code, urgent, what, why, mend }) => {
    // The fix for an `options` finding refers to its `why` sentence, so include that too.
    const text = code === 'options' ? `${what} ${why} ${mend}` : `${what} ${mend}`;
    return { text: `${urgent ? '✕' : '!'} ${text}`, tone: urgent ? 'bad' : 'warning' };
  });
}
