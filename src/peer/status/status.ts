/**
 * Describes the peer and its voters, for `peer.status()`, errors and warnings.
 */

import { quorumOfAllGroups } from '../../protocol/model/groups.ts';
import type { PeerId } from '../../protocol/model/ids.ts';
import type { VoterState as CoreVoterState } from '../../protocol/model/output.ts';
import type { ChangeStatus, VoterState } from '../api/events.ts';
import type {
  GroupsStatus,
  PeerHealth,
  PeerStatus,
  RolloutStatus,
  VoterStatus,
} from '../api/status.ts';
import { describeMs } from '../api/words.ts';
import type { LinkStatus } from '../connections/remote.ts';
import type { Driver } from '../driver/driver.ts';
import type { DurableState } from '../driver/durable-state.ts';
import type { VoterView } from '../events/missing-quorum.ts';
import type { CurrentMesh } from '../options/current-mesh.ts';
import type { ResolvedOptions } from '../options/resolve-options.ts';
import { countGroups, groupsWithout } from './group-counts.ts';

/** Maximum number of groups without a quorum that a status lists. */
const groupsListedMax = 100;

export interface ViewSources {
  readonly options: ResolvedOptions;
  readonly mesh: CurrentMesh;
  readonly driver: Driver;
  readonly durable: Pick<DurableState, 'fault' | 'setBackFrom'>;
  readonly rollout: RolloutStatus | null;
  readonly nowMs: number;
  readonly wallMs: number;
}

export interface StatusSources extends ViewSources {
  readonly state: PeerStatus['state'];
  readonly discovery: PeerStatus['discovery'];
  readonly held: number;
  readonly pending: number;
}

export function describeStatus(sources: StatusSources): PeerStatus {
  const { options, driver, state, held, pending } = sources;
  const { voters, name, quorum, replicas, leaseMs } = sources.mesh.options;
  const links = driver.linkStatus();
  const members = links.filter((link) => link.state === 'up' && !voters.includes(link.peer));
  return {
    id: options.id,
    mesh: name,
    incarnation: driver.incarnation,
    state,
    quorum,
    replicas,
    lease: leaseMs,
    groups: describeGroups(sources),
    voters: voters.map((id) => describeVoter(id, linkTo(id, links), sources)),
    members: members.map(({ peer }) => peer).sort(),
    epoch: sources.mesh.state.epoch,
    change: state === 'closed' ? null : describeChange(sources),
    rollout: sources.rollout,
    discovery: sources.discovery,
    held,
    pending,
  };
}

export function describeChange({ driver, mesh, options }: ViewSources): ChangeStatus | null {
  const { target } = mesh.state;
  if (target === null) return null;
  const links = driver.linkStatus();
  const linked = target.voters.filter(
    (id) => id === options.id || linkTo(id, links)?.state === 'up',
  );
  return {
    voters: [...target.voters],
    waitingFor: driver.node.awaited,
    blocking: linked.length < quorumOfAllGroups(target),
  };
}

export function describeHealth(
  state: PeerStatus['state'],
  sources: ViewSources,
  waits: Waits,
): PeerHealth {
  const message = state === 'starting' || state === 'unready' ? whyUnready(sources, waits) : state;
  return { live: true, ready: state === 'ready', message };
}

interface Waits {
  readonly isCopying: boolean;
  /** The explanation, if the peer is only waiting for the mesh to settle (rule 13.11). */
  readonly whyUnsettled: string | undefined;
}

function whyUnready(sources: ViewSources, { isCopying, whyUnsettled }: Waits): string {
  if (whyUnsettled !== undefined) return whyUnsettled;
  const mesh = sources.mesh.options;
  if (mesh.voters.length === 0) return 'this peer has not joined a mesh yet';
  const voting = mesh.voters.filter((id) => stateOf(id, sources) === 'voting').length;
  const needed = quorumOfAllGroups(mesh);
  const cause = sources.rollout?.blocking ? `: ${optionsMismatch}` : '';
  if (voting < needed)
    return `${voting} of ${mesh.voters.length} voters voting, ${needed} required${cause}`;
  const votes = stateOf(sources.options.id, sources) === 'voting';
  return votes && isCopying
    ? 'this voter is copying the job history'
    : `this voter is not voting${cause}`;
}

const optionsMismatch = 'the peers have different mesh-wide options';

/** Describes all voters, sorted by ID. */
export function viewVoters(sources: ViewSources): readonly VoterView[] {
  const links = sources.driver.linkStatus();
  const { quorum, voters } = sources.mesh.options;
  const isQuorumLinked =
    voters.filter((id) => stateOf(id, sources) !== 'unreachable').length >= quorum;
  return sources.mesh.voters.map((id) => {
    const link = linkTo(id, links);
    const status = describeVoter(id, link, sources);
    const leftMs = status.state === 'recovering' ? recoveryLeftMs(link, sources) : null;
    // A voter whose recovery lease has passed is waiting for other voters (rule 16.5). While fewer
    // than a quorum are reachable, it does not count as overdue, so that the warning tells the
    // operator to check the unreachable voters instead.
    const isOverdue = leftMs !== null && leftMs < -recoverySlackMs && isQuorumLinked;
    const votesInMs = leftMs === null || isOverdue ? null : Math.max(0, leftMs);
    const fault = link?.state === 'down' ? link.cause?.code : undefined;
    return { ...status, why: whyNoVote(status, sources), votesInMs, fault };
  });
}

function linkTo(id: PeerId, links: readonly LinkStatus[]): LinkStatus | undefined {
  return links.find(({ peer }) => peer === id);
}

function whyNoVote(voter: VoterStatus, { driver, durable, wallMs }: ViewSources): string | null {
  const { reason, self, since, state } = voter;
  if (state === 'voting') return null;
  if (state === 'unreachable') return `unreachable for ${describeMs(wallMs - since)}, ${reason}`;
  if (reason !== null) return reason;
  if (self && driver.givesWay)
    return 'not voting because another voter has an incompatible version or mesh-wide options';
  const isSetBack = self && durable.setBackFrom !== undefined;
  return isSetBack
    ? "waiting for other voters because this peer's clock was set back"
    : 'recovering from a restart';
}

/**
 * Returns the maximum time left in a voter's recovery lease (rule 7.3), or `null` if the voter is
 * waiting for something else too.
 */
function recoveryLeftMs(
  link: LinkStatus | undefined,
  { driver, durable, nowMs, mesh, rollout }: ViewSources,
): number | null {
  // If the mesh options block this peer, they probably block the other recovering voters too
  // (rules 7.7, 16.6 and 16.7).
  if (driver.givesWay || rollout?.blocking) return null;
  const view = driver.node.wishView;
  if (link === undefined) {
    if (durable.fault !== null || durable.setBackFrom !== undefined) return null;
    return (view?.leaseEndsAt ?? driver.startedMs + mesh.options.leaseMs) - nowMs;
  }
  // A remote voter started before its link came up, and waits for the longest lease it knows.
  const leases = [mesh.options, mesh.state.target, view?.wishes.get(link.peer)];
  return link.sinceMs + Math.max(...leases.map((options) => options?.leaseMs ?? 0)) - nowMs;
}

/** Tolerance before a recovery counts as overdue, to allow for clock drift and message delays. */
const recoverySlackMs = 1_000;

function describeGroups(sources: StatusSources): GroupsStatus {
  const mesh = sources.mesh.options;
  const votes = mesh.voters.map((id) => stateOf(id, sources) === 'voting');
  const { all, quorate } = countGroups(mesh, votes.filter(Boolean).length);
  const without = groupsWithout(mesh, votes, Math.min(groupsListedMax, all - quorate));
  return { count: all, quorate, without };
}

/** Converts the core's voter state to its public name. */
export function publicState(state: CoreVoterState): VoterState {
  return state === 'unlinked' ? 'unreachable' : state;
}

/**
 * Returns a voter's state. This peer counts as `recovering` instead of `voting` while it cannot
 * write its state file, a fault that the core cannot see.
 */
function stateOf(voter: PeerId, { driver, durable, options }: ViewSources): VoterState {
  const state = publicState(driver.voterState(voter));
  return voter === options.id && durable.fault !== null && state === 'voting'
    ? 'recovering'
    : state;
}

function describeVoter(
  id: PeerId,
  link: LinkStatus | undefined,
  sources: ViewSources,
): VoterStatus {
  const { driver, nowMs, options, wallMs } = sources;
  const self = id === options.id;
  const state = stateOf(id, sources);
  return {
    id,
    url: sources.mesh.addresses.get(id) ?? null,
    self,
    state,
    since: Math.round(wallMs - (nowMs - (link?.sinceMs ?? driver.startedMs))),
    reason: self
      ? ownReason(state, sources)
      : state === 'unreachable'
        ? reasonOf(link, sources)
        : null,
  };
}

/** Returns why the state file or the mesh options prevent this peer from voting, or `null`. */
function ownReason(state: VoterState, { durable, rollout }: ViewSources): string | null {
  return (
    durable.fault?.message ?? (state !== 'voting' && rollout?.blocking ? optionsMismatch : null)
  );
}

/** Returns why a voter is unreachable. */
function reasonOf(link: LinkStatus | undefined, { mesh, options }: ViewSources): string {
  if (link === undefined) return 'never connected';
  if (link.state !== 'up') {
    return link.lastError ?? (link.address === null ? 'it has not connected' : 'connecting');
  }
  const { members, voters } = mesh.options;
  const isAdmitted = members || voters.includes(options.id);
  // An admitted peer is only waiting for the voter's HELLO (rule 16.10).
  return isAdmitted ? 'just connected' : 'connected, but the mesh has not admitted this peer yet';
}
