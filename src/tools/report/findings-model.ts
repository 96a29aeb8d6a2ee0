/** What a finding is. `npm run docs` makes docs/api/findings.md from `findingKinds`. */

import type { PeerStatus } from '../../peer/api/status.ts';
import { describeList } from '../../peer/api/words.ts';
import type { MeshReport, PeerEntry, PeerReport } from '../observer/report.ts';

/**
 * `npx lockmesh doctor` finds these faults, the worst first. `--json` shows the `code` of each, and
 * `--help` explains the signs. Most findings go away within about 10 s of the cure, when the peers
 * connect again.
 *
 * A member that reaches no voter shows only if `--discover` lists it, so read its log. A peer of
 * 0.1.0 (`7da2199`) cannot report, and gets a `?`. Links between peers of 0.1.0 (`7da2199` or
 * `40e1636`) are not checked for a seal.
 */
export const findingKinds = [
  /**
   * Peers of two meshes have a quorum each, or a peer has warned that two meshes ran. Make
   * `discover` list every running instance, and check the work of that time. The finding stays for
   * 24 h after the meshes have met, or until each peer that noticed it has ended.
   *
   * The command cannot see a mesh under another name or folder, or fixed voters that share no voter
   * with the asked mesh.
   */
  'two-meshes',
  /**
   * Too few voters vote, as the asked peer sees it. Mend the other faults. With `discover`, a mesh
   * that still forms has this finding too. Its second line says what the peer waits for.
   */
  'no-quorum',
  /**
   * Two processes use one `id`. Give each process its own.
   *
   * The finding stays for 75 s after the last recorded refusal, or until the first process
   * restarts. The second peer closes itself, so after that only the logs show the fault.
   */
  'duplicate-id',
  /**
   * With `discover`, a listed peer has another `mesh` or another `discover`. Compare both sides.
   *
   * With fixed voters, the mesh options of a peer are not in force (`!`), or keep it from working
   * (`✕`). A rollout has this finding until its last step. End the rollout, or restart the peer
   * with the options in force.
   */
  'options',
  /**
   * A peer has another `secret`, or only one side has a secret. If it belongs to a different
   * environment, such as staging, keep the secrets different, and separate the addresses.
   * Otherwise, if one side grants locks, correct the other. Any client can claim an id, so check
   * the address first.
   *
   * Your shell may have the variables of the wrong instance. So with `--discover`, the command
   * blames a peer for its secret or options only if the other side has a quorum.
   */
  'secret',
  /** Two peers have no protocol version in common. Upgrade the older peer. */
  'version',
  /**
   * A listed peer has fixed `voters`, or a lockmesh without `discover`. No mesh forms beside it.
   * Stop it, or start it with `discover`.
   */
  'fixed-voters',
  /**
   * The source in `discover` fails for a peer, or gives the command no address. See
   * docs/api/warnings.md#no-list.
   */
  'no-list',
  /**
   * The list lacks a peer that would form the mesh, or a peer that has run for 2 min. Or the
   * instances see different lists. See docs/api/warnings.md#not-listed.
   */
  'not-listed',
  /**
   * A peer has warned `isolated` or `no-voters`, so other instances may form their own mesh. Follow
   * the advice of that warning, and restart the peer.
   */
  'isolated',
  /**
   * A listed address neither answers nor refuses, so no new mesh can form. See
   * docs/api/warnings.md#silent-address.
   *
   * Beside a running mesh, the sign is `!`. After a scale-down, a DNS cache can keep a silent or
   * refusing address for `discoveryDelay`.
   */
  'silent-address',
  /**
   * At least as many addresses refuse as answer, so no new mesh can form. See
   * docs/api/warnings.md#refusing-addresses.
   *
   * Beside a running mesh, the sign is `!`. Fewer refusing addresses get only a `?`, and so does a
   * stopped container in Kubernetes.
   */
  'refusing-addresses',
  /** A peer with `discover` cannot listen, so it cannot vote. Free the port, or use a folder. */
  'port-in-use',
  /**
   * A voter cannot write its `stateFile`, and casts no new votes. Check the path, the permissions
   * and the free space. An idle voter does not write, so the fault shows only at its next write.
   */
  'state-file',
  /**
   * The TLS handshake fails, or a voter refuses the client certificate of a peer. Compare `tls` on
   * both sides. Only the refusing side knows why: see docs/api/warnings.md#refused.
   */
  'certificate',
  /**
   * A host name in `voters` does not resolve. Correct DNS or the name, or start the container that
   * has this name.
   */
  'dead-name',
  /** A url in `voters` leads to another service or another peer. Correct the url, or the proxy. */
  'wrong-address',
  /**
   * A limit of connections is reached, a mesh without `members` refuses a member, or a newer start
   * of the peer is known. The third line says what to do.
   *
   * If fixed voters refuse a member, for any cause, the finding stays for 75 s after the last
   * recorded refusal, or until the member joins. A voter records one refusal a minute for each
   * machine and cause, so other members of that machine may not show.
   */
  'refused',
  /**
   * A voter is not linked, or a linked peer does not answer. Check the process, its event loop and
   * the network. In a partition, also ask a peer on the other side.
   */
  'unreachable',
  /**
   * A blocked event loop delayed a timer of the peer by half a lease or longer. Move computations
   * to a worker thread, or set a longer `lease`. The finding stays for 15 min, or until the peer
   * restarts or has had 32 more pauses of at least 1 s.
   */
  'stall',
  /**
   * A wall clock differs from the median clock by more than 1 s, or by half a lease if that is
   * less. Run a time service.
   */
  'clock',
  /**
   * Two peers are linked, but one of them cannot open a new connection to the other. Open the port
   * in the firewall, and check `listen`.
   */
  'one-way',
  /**
   * Most voters have one `zone`. Spread the instances over three hosts. Peers in a folder never
   * have this finding.
   */
  'one-zone',
  /** The mesh has two fixed voters, so neither may stop. Add a third voter. */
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
