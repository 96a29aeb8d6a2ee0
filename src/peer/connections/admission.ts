/**
 * Decides whether to link to an authenticated peer. Both sides ask before their last message.
 *
 * If two processes have one id, the second is refused while the first still sends. A voter whose
 * machine crashed seems alive for `silencePerLease`. That is less than the half lease after which a
 * refusal is fatal for its successor.
 *
 * A voter of another service may dial a reused address. If both services have the same mesh name
 * and secret, only the addresses of the other voters differ: the voter is from "elsewhere". Valid
 * peers can differ in the same way. So this peer dials the voter, and trusts the process that
 * answers. A process from elsewhere is linked only if no process has answered for a lease.
 */

import {
  isFirstState,
  isSameOptions,
  type MeshOptions,
} from '../../protocol/model/configuration.ts';
import type { PeerId } from '../../protocol/model/ids.ts';
import type { PeerIdentity } from '../handshake/handshake.ts';
import type { Objection } from '../handshake/handshake-messages.ts';
import type { OwnObjection } from '../handshake/handshake-refusals.ts';
import type { CurrentMesh } from '../options/current-mesh.ts';
import type { Remote } from './remote.ts';

export interface Applicant {
  readonly peer: PeerIdentity;
  readonly remoteAddress: string;
  readonly dialledBy: 'us' | 'them';
}

export interface Admission {
  readonly us: PeerId;
  readonly mesh: CurrentMesh;
  /** `undefined` for an unknown member. */
  readonly remote: Remote | undefined;
  /** Whether this peer is a voter in recovery, which may not know its mesh yet (rule 16.5). */
  readonly isStarting?: boolean;
  /** Whether there is room for one more member. */
  readonly hasRoom: boolean;
  readonly nowMs: number;
}

/**
 * How long a link can be silent while the peer lives. An idle link carries a frame at least every
 * sixth of a lease. This is twice that, and some slack.
 */
const silencePerLease = 2 / 5 + 1 / 20;

export function findObjection(applicant: Applicant, admission: Admission): Objection | null {
  const { peer, dialledBy } = applicant;
  const { mesh, nowMs, remote, us } = admission;
  const outside = checkMembership(peer, admission);
  if (outside !== null) return outside;
  if (remote === undefined) return null;
  const conflict = findConflict(applicant, remote, admission);
  if (remote.hasOtherAddresses(peer)) {
    if (conflict !== null) return elsewhere(applicant, admission);
    if (remote.state.state !== 'up') {
      // Dial the expected address first, before a process from elsewhere takes the voter's place.
      if (remote.isFirstDial) return crossing;
      return nowMs - remote.downSinceMs < mesh.options.leaseMs
        ? elsewhere(applicant, admission)
        : null;
    }
  }
  if (conflict !== null) return conflict;
  const { state } = remote;
  // The dial of the smaller id wins, but only once it is open: it may never connect.
  if (state.state === 'dialling' && state.opened && dialledBy === 'them' && peer.id > us) {
    return crossing;
  }
  return null;
}

/** Objects if another process with the same id is newer, or still sends. */
function findConflict(
  applicant: Applicant,
  remote: Remote,
  admission: Admission,
): OwnObjection | null {
  const { peer, remoteAddress } = applicant;
  if (remote.newest !== null && peer.incarnation < remote.newest) {
    const detail =
      `a peer with the id ${peer.id} and a later start time has already been seen. Either the ` +
      `clock on the host of ${peer.id} was set back, or two processes use this id`;
    return { code: 'stale-incarnation', detail, newest: remote.newest };
  }
  const { state } = remote;
  if (state.state !== 'up' || state.incarnation === peer.incarnation) return null;
  if (state.hasOtherAddresses && !remote.hasOtherAddresses(peer)) return null;
  const { mesh, nowMs, us } = admission;
  if (nowMs - remote.heardAtMs >= mesh.options.leaseMs * silencePerLease) return null;
  const olderAddress = state.connection.remote;
  const detail =
    `two processes use the id ${peer.id}. Peer ${us} sees them at ${olderAddress} and ` +
    `${remoteAddress}. Give each process its own id`;
  const duplicate = { id: peer.id, addresses: [olderAddress, remoteAddress] };
  return { code: 'duplicate', detail, newest: null, facts: { duplicate } };
}

function elsewhere({ peer, remoteAddress }: Applicant, { us }: Admission): Objection {
  const detail =
    `${peer.id} at ${remoteAddress} has different voter addresses than ${us}. The two peers may ` +
    `belong to different services, or two processes may be using the id ${peer.id}. Give each ` +
    'service its own mesh name or secret, and each process its own id';
  return { code: 'wrong-peer', detail, newest: null };
}

export const crossing: Objection = {
  code: 'crossing',
  detail: 'Both peers connected at the same time; keeping the other connection',
  newest: null,
};

function checkMembership(identity: PeerIdentity, admission: Admission): Objection | null {
  const { us, mesh, remote, hasRoom, isStarting } = admission;
  const { id: peer, wantsToVote } = identity;
  const { voters } = mesh;
  const { members } = mesh.options;
  // Two founded meshes may have the same voters and options (rule 13.9).
  if (identity.founded !== mesh.founded || mesh.founded === 0) {
    const hasFixed = identity.founded === undefined || mesh.founded === undefined;
    const why = hasFixed ? 'only one of them uses the discover option' : 'a new mesh is forming';
    return {
      code: 'mesh',
      detail: `${us} and ${peer} are not in the same mesh: ${why}`,
      newest: null,
    };
  }
  if (mesh.dialled.includes(peer)) return null;
  // Even without members, a wish to vote and the news of a change need a link (rule 16.10).
  const hasWish = mesh.hasFixedIds && wantsToVote !== undefined;
  const isWelcome = hasWish && (wantsToVote || isStarting || mesh.state.target?.members);
  if (!members && !isWelcome) {
    const detail =
      `${peer} is not among the voters ${voters.join(' ')}, and members is false. ` +
      'Check its id, or restart the voters with members: true, one at a time';
    return { code: 'not-a-member', detail, newest: null };
  }
  // After a change, one of the two may know more. The link then tells the other (rule 12.14).
  if (!voters.includes(us) && !hasWish && !identity.hasChanged && isFirstState(mesh.state)) {
    const detail =
      `Neither ${us} nor ${peer} is among the voters ${voters.join(' ')}. Members connect only ` +
      'to voters. Check the URLs in the voters option';
    return { code: 'not-a-member', detail, newest: null };
  }
  if (remote !== undefined || hasRoom) return null;
  const detail = `${us} has reached limits.membersMax. Raise this limit, or run fewer members`;
  return { code: 'crowded', detail, newest: null };
}

/** A peer of version 2 cannot follow a proposal, so it links only between them (rule 12.13). */
export class VersionGate {
  readonly #mesh: CurrentMesh;
  #closedUntilMs = Number.NEGATIVE_INFINITY;

  constructor(mesh: CurrentMesh) {
    this.#mesh = mesh;
  }

  /** @param compared the options that the handshake compared. The mesh may have changed since */
  admits(compared: MeshOptions | undefined, nowMs: number): boolean {
    const { options, state } = this.#mesh;
    if (state.target !== null || nowMs < this.#closedUntilMs) return false;
    return compared !== undefined && isSameOptions(compared, options);
  }

  /** The old peer may count the forgotten votes of a voter that skips its lease (rule 16.12). */
  onMeshChanged(nowMs: number): void {
    const { hasFixedIds, options, state } = this.#mesh;
    if (!hasFixedIds || !options.members || state.ballot === 0) return;
    this.#closedUntilMs = Math.max(this.#closedUntilMs, nowMs + options.leaseMs);
  }
}
