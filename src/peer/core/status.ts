/**
 * A picture of a peer and its mesh at one moment, for people and for health checks.
 */

import { countGroups, groupsWithout } from '../../protocol/model/groups.ts';
import type { PeerId } from '../../protocol/model/ids.ts';
import type { VoterState as CoreVoterState } from '../../protocol/model/output.ts';
import type { VoterState } from '../api/events.ts';
import { type Candidate, describeMs } from '../events/missing-quorum.ts';
import type { LinkStatus } from '../links/link-types.ts';
import type { ResolvedOptions } from '../options/resolve-options.ts';
import type { Driver } from './driver.ts';
import type { DurableState } from './durable-state.ts';

/** The most groups without a quorum that a status names. */
const withoutMax = 100;

/** A voter, as seen from the peer that was asked. */
export interface VoterStatus {
  /** Its id. */
  readonly id: string;
  /** Where this peer dials the voter; `null` for itself. */
  readonly url: string | null;
  /** Whether it is the peer that was asked. */
  readonly self: boolean;
  /** Whether it votes. */
  readonly state: VoterState;
  /** Since when it is linked or unreachable, in milliseconds since 1970. */
  readonly since: number;
  /**
   * Why it is unreachable; `null` while it is linked. For this peer itself: why it cannot write its
   * state file, and so casts no new votes.
   */
  readonly reason: string | null;
}

/** Which names can be locked now. Each name belongs to one group of voters. */
export interface GroupsStatus {
  /** The number of groups: 1, or with `replicas` the number of ways to choose that many voters. */
  readonly count: number;
  /** The number of groups in which a quorum votes. */
  readonly quorate: number;
  /** The ids of the voters of each group without a quorum; at most 100 groups. */
  readonly without: readonly (readonly string[])[];
}

/** What `peer.status()` returns. */
export interface PeerStatus {
  /** The peer's id. */
  readonly id: string;
  /** The name of its mesh. */
  readonly mesh: string;
  /** A number that increases at each start of this peer. */
  readonly incarnation: number;
  /**
   * - `starting`: the peer has not been ready yet. A restarted voter may take one lease.
   * - `ready`: a quorum of voters votes, for every name, and this peer too if it is a voter.
   * - `unready`: the peer was ready before, and is not now. `voters` says which voters are missing,
   *   and `groups` which names can still be locked.
   * - `closing`, `closed`: no more locks are granted.
   */
  readonly state: 'starting' | 'ready' | 'unready' | 'closing' | 'closed';
  /** How many of a name's voters must agree. */
  readonly quorum: number;
  /** How many voters a name has. */
  readonly replicas: number;
  /** The groups of voters that decide on names, and which of them have a quorum. */
  readonly groups: GroupsStatus;
  /** All voters, this peer included if it is one, sorted by id. */
  readonly voters: readonly VoterStatus[];
  /** The ids of the non-voting members that are linked to this peer. */
  readonly members: readonly string[];
  /** How many locks the peer holds. */
  readonly held: number;
  /** How many calls wait for a lock. */
  readonly pending: number;
}

/** What a peer knows of the voters, and when. */
export interface ViewSources {
  readonly options: ResolvedOptions;
  readonly driver: Driver;
  readonly durable: Pick<DurableState, 'fault' | 'setBackFrom'>;
  readonly nowMs: number;
  readonly wallMs: number;
}

/** What a status is made of. */
export interface StatusSources extends ViewSources {
  readonly state: PeerStatus['state'];
  readonly held: number;
  readonly pending: number;
}

/** A voter as this peer sees it, with what keeps it from voting. */
export interface VoterView extends VoterStatus, Candidate {}

export function describeStatus(sources: StatusSources): PeerStatus {
  const { options, driver, state, held, pending } = sources;
  const { voters, name, quorum, replicas } = options.mesh;
  const links = driver.linkStatus();
  const members = links.filter((link) => link.state === 'up' && !voters.includes(link.peer));
  return {
    id: options.id,
    mesh: name,
    incarnation: driver.incarnation,
    state,
    quorum,
    replicas,
    groups: describeGroups(sources),
    voters: voters.map((id) => describeVoter(id, linkTo(id, links), sources)),
    members: members.map(({ peer }) => peer).sort(),
    held,
    pending,
  };
}

/** All voters, sorted by id. */
export function viewVoters(sources: ViewSources): readonly VoterView[] {
  const links = sources.driver.linkStatus();
  return sources.options.mesh.voters.map((id) => {
    const link = linkTo(id, links);
    const status = describeVoter(id, link, sources);
    const votesInMs = status.state === 'recovering' ? recoveryLeftMs(link, sources) : null;
    return { ...status, why: whyNoVote(status, sources), votesInMs };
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
  if (self && driver.givesWay) return 'does not vote, because a voter has other mesh options';
  const isSetBack = self && durable.setBackFrom !== undefined;
  return isSetBack
    ? 'its clock was set back, it waits for other voters'
    : 'recovers from a restart';
}

/** How long a voter that recovers stays so at most (rule 7.3); `null` if time does not end it. */
function recoveryLeftMs(
  link: LinkStatus | undefined,
  { driver, durable, nowMs, options }: ViewSources,
): number | null {
  // The voters that this one is linked to have the same options, and give way, too (rule 7.7).
  if (driver.givesWay) return null;
  // Another voter began before it was linked.
  const startedMs = link?.sinceMs ?? driver.startedMs;
  const leftMs = startedMs + options.mesh.leaseMs - nowMs;
  const isSelf = link === undefined;
  if (isSelf && (durable.fault !== null || durable.setBackFrom !== undefined)) return null;
  return leftMs < -recoverySlackMs ? null : Math.max(0, leftMs);
}

/** By how much a recovery may seem too long, since clocks differ and messages take time. */
const recoverySlackMs = 1_000;

function describeGroups(sources: StatusSources): GroupsStatus {
  const { mesh } = sources.options;
  const votes = mesh.voters.map((id) => stateOf(id, sources) === 'voting');
  const { all, quorate } = countGroups(mesh, votes.filter(Boolean).length);
  const without = groupsWithout(mesh, votes, Math.min(withoutMax, all - quorate));
  return { count: all, quorate, without };
}

/** The word for a voter's state outside of the core. */
export function publicState(state: CoreVoterState): VoterState {
  return state === 'unlinked' ? 'unreachable' : state;
}

/** The core does not know that a state file cannot be written. */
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
  const { driver, durable, nowMs, options, wallMs } = sources;
  const self = id === options.id;
  const state = stateOf(id, sources);
  return {
    id,
    url: options.addresses.get(id) ?? null,
    self,
    state,
    since: Math.round(wallMs - (nowMs - (link?.sinceMs ?? driver.startedMs))),
    reason: self
      ? (durable.fault?.message ?? null)
      : state === 'unreachable'
        ? reasonOf(link)
        : null,
  };
}

/** Why the way to a voter is not open. */
function reasonOf(link: LinkStatus | undefined): string {
  if (link === undefined) return 'never linked';
  // The link stands, and the voter has not yet greeted on it.
  if (link.state === 'up') return 'just linked';
  return link.lastError ?? (link.address === null ? 'it has not connected' : 'dialling');
}
