/** What a fault is. docs/doctor.md has a row for each code. */

import type { PeerStatus } from '../../peer/api/status.ts';
import { describeList } from '../../peer/api/words.ts';
import type { MeshReport, PeerEntry, PeerReport } from '../observer/report.ts';

/** The worst first. */
export const faultKinds = [
  'two-meshes',
  'no-quorum',
  'duplicate-id',
  'options',
  'secret',
  'version',
  'fixed-voters',
  'no-list',
  'not-listed',
  'isolated',
  'silent-address',
  'refusing-addresses',
  'port-in-use',
  'state-file',
  'certificate',
  'dead-name',
  'wrong-address',
  'refused',
  'unreachable',
  'stall',
  'clock',
  'one-way',
  'one-zone',
  'two-voters',
] as const;

export type FaultKind = (typeof faultKinds)[number];

/** One cause of trouble. The texts are whole sentences. */
export interface Fault {
  readonly code: FaultKind;
  /** The peer to look at first; `null` for the whole mesh. */
  readonly peer: string | null;
  /** Whether the fault does harm now (`✕`). Otherwise, it will do harm later (`!`). */
  readonly urgent: boolean;
  readonly what: string;
  readonly why: string;
  readonly mend: string;
}

export type ReportingPeer = PeerEntry & { readonly report: PeerReport };

export function reportingPeers({ peers }: MeshReport): readonly ReportingPeer[] {
  return peers.filter((peer): peer is ReportingPeer => peer.report !== null);
}

export function askedStatus({ peers, from }: MeshReport): PeerStatus | undefined {
  return peers.find(({ id }) => id === from)?.report?.status;
}

/** Whether the peers choose their voters. Then advice on ids, urls and state files is wrong. */
export function isDiscovered(report: MeshReport): boolean {
  return Boolean(askedStatus(report)?.discovery);
}

/** Whether a peer is a voter in force, or a voter of the change that is under way. */
export function isVoter(peer: string, report: MeshReport): boolean {
  const change = askedStatus(report)?.change;
  return report.mesh.voters.includes(peer) || change?.voters.includes(peer) === true;
}

/** Whether a linked peer did not answer. The link may have ended while the asked peer waited. */
export function isSilent(peer: string, { from, peers }: MeshReport): boolean {
  const missing = peers.find(({ id }) => id === peer)?.missing;
  if (missing !== 'unreachable') return missing === 'silent';
  const links = peers.find(({ id }) => id === from)?.report?.links ?? [];
  return links.some((link) => link.peer === peer && link.state === 'up');
}

/** Names each peer once. Of a long list, it names the first three. */
export function formatPeers(ids: readonly string[]): string {
  const all = [...new Set(ids)];
  return describeList(all.length > 5 ? [...all.slice(0, 3), `${all.length - 3} more peers`] : all);
}

const processesShown = 10;

/** Adds the process ids to advice on these peers, because `ps` and PM2 know no ids of peers. */
export function withProcesses(advice: string, ids: readonly string[], report: MeshReport): string {
  const known = report.peers.flatMap(({ id, report: own }) => {
    return own?.pid && ids.includes(id) ? `${id} is process ${own.pid}` : [];
  });
  if (known.length === 0) return advice;
  return `${advice.replace(/\.$/, '')}. ${describeList(known.slice(0, processesShown))}.`;
}
