/** What a finding is. `npm run docs` makes docs/api/findings.md from `findingKinds`. */

import type { PeerStatus } from '../../peer/api/status.ts';
import { describeList } from '../../peer/api/words.ts';
import type { MeshReport, PeerEntry, PeerReport } from '../observer/report.ts';

/**
 * `npx lockmesh doctor` reports the following problems, with the most severe first. `--json`
 * includes the `code` of each finding, and `--help` explains the symbols. Most findings clear
 * within about 10 s of the fix, once the peers have reconnected.
 *
 * If a member cannot reach any voter, `doctor` sees it only if you pass `--discover` and discovery
 * lists the member. Check that member's log as well.
 *
 * A peer running 0.1.0 (`7da2199`) cannot send a report and is marked with `?`. Connections between
 * peers running 0.1.0 (`7da2199` or `40e1636`) are not checked for encryption.
 */
export const findingKinds = [
  /**
   * Split brain: two meshes each have a quorum, or a peer has warned that this happened earlier.
   * Make sure that `discover` lists every running instance, and review the work that was done
   * during the split. The finding remains for 24 h after the meshes have found each other, or until
   * every peer that noticed the split has exited.
   *
   * `doctor` cannot detect a second mesh that uses a different name or discovery directory. If you
   * use fixed voters, it also cannot detect a second mesh that has no voter in common with the
   * queried mesh.
   */
  'two-meshes',
  /**
   * The queried peer sees too few available voters to form a quorum. Fix the other reported
   * problems first. If you use `discover`, this finding also appears while the mesh is still
   * bootstrapping. In that case, its second line explains what the peer is waiting for.
   */
  'no-quorum',
  /**
   * Two processes use the same `id`. Give each process a unique ID.
   *
   * The finding remains for 75 s after the last refused connection was recorded, or until the first
   * process restarts. The second peer shuts itself down, so once the finding has cleared, the
   * problem is visible only in the logs.
   */
  'duplicate-id',
  /**
   * Peers have different options. If you use `discover`, the `mesh` or `discover` option differs on
   * one of the discovered peers. Compare these options on both sides.
   *
   * If you use fixed voters, a peer's mesh-wide options differ from the ones in effect. The finding
   * is marked `✕` if the difference prevents the peer from working, and `!` otherwise. This finding
   * is expected during a rolling update, until the last step. Finish the update, or restart the
   * peer with the options that are currently in effect.
   */
  'options',
  /**
   * A peer uses a different `secret`, or only one side has a secret. If the peer belongs to a
   * different environment, such as staging, keep the secrets different and give each environment
   * its own addresses. Otherwise, correct the secret. If only one side is granting locks, change
   * the side that is not. Before you change anything, check that the reported address is one of
   * yours, because any client can claim any peer ID.
   *
   * If you pass `--discover`, a mismatch could also mean that your own shell has the wrong
   * settings. For this reason, `doctor` reports a peer's secret or options as wrong only if the
   * peers that disagree with it have a quorum.
   */
  'secret',
  /** Two peers have no protocol version in common. Upgrade the older peer. */
  'version',
  /**
   * A listed peer uses fixed `voters`, or runs a lockmesh version that does not support `discover`.
   * No mesh can form while that peer is running. Stop it, or restart it with `discover`.
   */
  'fixed-voters',
  /**
   * The discovery source fails on a peer, or returns no addresses to `doctor`. See
   * docs/api/warnings.md#no-list.
   */
  'no-list',
  /**
   * A running peer is missing from the discovery results. It is reported once it has been running
   * for 2 min, or earlier if it is the peer that would bootstrap the mesh. This finding also
   * appears if the instances see different lists. See docs/api/warnings.md#not-listed.
   */
  'not-listed',
  /**
   * A peer has emitted an `isolated` or `no-voters` warning, so other instances may form a separate
   * mesh. Follow the advice in that warning, and restart the peer.
   */
  'isolated',
  /**
   * A listed address neither responds nor refuses the connection, so a new mesh cannot form. See
   * docs/api/warnings.md#silent-address.
   *
   * If a mesh is already running, the finding is marked `!`. After a scale-down, a DNS cache can
   * keep returning the address of a removed instance for as long as `discoveryDelay`. That address
   * may be unresponsive or refuse connections.
   */
  'silent-address',
  /**
   * Too many of the listed addresses refuse connections. A new mesh can form only if more addresses
   * respond than refuse. See docs/api/warnings.md#refusing-addresses.
   *
   * If a mesh is already running, the finding is marked `!`. If these addresses are too few to
   * block a new mesh, `doctor` only lists them in a note marked `?`. A stopped container in
   * Kubernetes is also listed in such a note.
   */
  'refusing-addresses',
  /**
   * A peer that uses `discover` cannot listen on its port, so it cannot vote. Free the port, or use
   * single-host mode.
   */
  'port-in-use',
  /**
   * A voter cannot write its `stateFile` and has stopped casting new votes. Check the path, the
   * permissions and the free disk space. An idle voter does not write to the file, so the problem
   * appears only on the next write.
   */
  'state-file',
  /**
   * The TLS handshake fails, or a voter rejects a peer's client certificate. Compare the `tls`
   * option on both sides. Only the side that refused the connection can report the reason. See
   * docs/api/warnings.md#refused.
   */
  'certificate',
  /**
   * A hostname in `voters` does not resolve. Correct the DNS record or the hostname, or start the
   * container that the hostname belongs to.
   */
  'dead-name',
  /**
   * A URL in `voters` points to a different service or to the wrong peer. Correct the URL or the
   * proxy configuration.
   */
  'wrong-address',
  /**
   * A peer's connection was refused. The third line of the finding explains what to do. The
   * possible causes are:
   *
   * - A connection limit was reached.
   * - The peer is not a voter, and the mesh does not allow `members`.
   * - A peer with the same ID and a later start time has already been seen.
   *
   * If fixed voters refuse a member for any reason, the finding remains for 75 s after the last
   * recorded refusal, or until the member joins. A voter records one refusal per minute for each
   * host and cause, so other members on the same host may not be reported.
   */
  'refused',
  /**
   * A voter is not connected, or a connected peer is not responding. Check the process, its event
   * loop and the network. During a network partition, also query a peer on the other side.
   */
  'unreachable',
  /**
   * A blocked event loop delayed one of the peer's timers by half the lease period or more. Move
   * CPU-intensive work to a worker thread, or increase `lease`. The finding clears after 15 min. It
   * clears sooner if the peer restarts, or if the peer records 32 newer pauses of at least 1 s.
   */
  'stall',
  /**
   * A peer's wall clock differs from the median of all clocks by more than 1 s or half the lease
   * period, whichever is less. Synchronize the clocks with NTP.
   */
  'clock',
  /**
   * Two peers are connected, but one of them cannot open a new connection to the other. Open the
   * port in the firewall, and check the `listen` option.
   */
  'one-way',
  /**
   * A majority of the voters are in the same `zone`. Spread the instances across three hosts. This
   * finding never appears in single-host mode.
   */
  'one-zone',
  /** The mesh has two fixed voters, so it cannot tolerate the loss of either. Add a third voter. */
  'two-voters',
] as const;

export type FindingKind = (typeof findingKinds)[number];

/** One cause of trouble. The texts are whole sentences. */
export interface Finding {
  readonly code: FindingKind;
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
