/** Chooses the voters and options of a mesh that uses `discover` (rules 13.10 and 13.14). */

import type { Configuration, MeshOptions } from '../model/configuration.ts';
import type { PeerId } from '../model/ids.ts';
import { byAge, type DesiredOptions, type Note } from './report.ts';

/** A voter of the configuration in force, as seen by this peer. */
export interface Voter {
  readonly id: PeerId;
  /** `gone` if the voter should lose its vote. `classifyVoter` decides that. */
  readonly link: 'up' | 'down' | 'gone';
  /** The voter's latest peer note, or `null` if none has arrived. */
  readonly note: Note | null;
  /** Whether the voter's address differs from the one in the configuration (rule 13.2). */
  readonly hasMoved: boolean;
  /** Whether the voter has failed to respond, and has not passed an address test since. */
  readonly isUnreachable: boolean;
}

/** A linked peer that does not vote. */
export interface Member {
  readonly id: PeerId;
  /**
   * Whether the member has run for a lease. In single-host mode, only `lockmesh run` must run that
   * long.
   */
  readonly isProven: boolean;
  readonly isListed: boolean;
  /** Whether the member has been one of three voters while it was linked to this peer. */
  readonly wasVoter: boolean;
  /** Whether the member failed its latest address test. */
  readonly isUnreachable: boolean;
  /** Whether a peer that cannot reach the only voter might reach this member (rule 13.23). */
  readonly mayEndLockout: boolean;
  readonly note: Note;
}

export interface Candidates {
  readonly self: PeerId;
  /** Whether this peer is listed. */
  readonly isListed: boolean;
  /** Whether this peer has been one of three voters. */
  readonly wasVoter: boolean;
  readonly configuration: Configuration;
  /** The voters, in configuration order. */
  readonly voters: readonly Voter[];
  readonly members: readonly Member[];
}

type Chosen = Voter | Member;

/** Number of voters in a mesh that has more than one. Two voters would stop if either crashed. */
const manyVoters = 3;

/** Returns the configuration that this voter should propose, or `null` if there is none. */
export function chooseTarget(candidates: Candidates): MeshOptions | null {
  const { configuration, self, voters } = candidates;
  // Only the first linked voter proposes, so that ballots seldom compete (rule 13.10).
  if (voters.find(({ link }) => link === 'up')?.id !== self) return null;
  const open = chooseVoters(candidates, 'open');
  // Fall back to a draining peer, because its locks still need a voter (rule 13.12).
  const chosen = open.length > 0 ? open : chooseVoters(candidates, 'draining');
  if (chosen.length === 0) return null;
  const desired = majorityOptions(chosen) ?? configuration;
  const hasMoved = voters.some((voter) => voter.hasMoved);
  if (isSame(chosen, voters) && isSameOptions(desired, configuration) && !hasMoved) return null;
  const { allowSteal, leaseMs, maxClockDrift } = desired;
  const ids = chosen.map(({ id }) => id).sort();
  const majority = { quorum: Math.floor(ids.length / 2) + 1, replicas: ids.length };
  return { allowSteal, leaseMs, maxClockDrift, members: true, ...majority, voters: ids };
}

/**
 * Returns whether the mesh has the voters that it should have, and all are linked (rule 13.11). An
 * unproven or unreachable member counts as a candidate too, because it may qualify soon. Readiness
 * does not wait for a member to be listed, because a batch program is never listed.
 */
export function isSettled(candidates: Candidates): boolean {
  const { members, voters } = candidates;
  if (!isSame(chooseVoters(candidates, 'open'), voters)) return false;
  const spare = members.filter((it) => isCandidate(it.note, 'open') && !isUnprovenCommand(it));
  const isComplete =
    voters.length >= manyVoters ||
    voters.length + spare.length < manyVoters ||
    awaitsListing(candidates, chooseUpTo(manyVoters, candidates, 'open'));
  return isComplete && voters.every(({ link, note }) => link === 'up' && note?.phase === 'open');
}

/** Returns whether one zone contains a quorum of the voters, and no member is in an unused zone. */
export function dependsOnOneZone({ members, voters }: Candidates): boolean {
  const isCrowded = voters.some((voter) => sharesZone(voter, voters));
  return isCrowded && members.every((member) => sharesZone(member, voters));
}

/**
 * Returns whether exactly two instances can vote, so that only one of them does. `lockmesh run`
 * commands do not count, because they come and go.
 */
export function hasTwoCandidates({ members, voters }: Candidates): boolean {
  const peers = [...voters.filter(({ link }) => link !== 'gone'), ...members];
  const instances = peers.filter(({ note }) => {
    return note === null || (isCandidate(note, 'open') && !note.isCommand);
  });
  return instances.length === 2;
}

function chooseVoters(candidates: Candidates, phase: Note['phase']): readonly Chosen[] {
  const chosen = chooseUpTo(phase === 'open' ? manyVoters : 1, candidates, phase);
  return awaitsListing(candidates, chosen) ? chooseUpTo(1, candidates, phase) : chosen;
}

/**
 * Returns whether the mesh may not grow to these voters yet. Unlisted peers must not gain a quorum,
 * with which they could keep granting locks while the service bootstraps a new mesh (rule 13.22).
 *
 * A peer that has already been one of three voters counts as listed. A rolling update can shrink
 * the mesh briefly, and if it did not regrow, its only voter could be killed or have to resign.
 */
function awaitsListing(candidates: Candidates, chosen: readonly Chosen[]): boolean {
  const { isListed, members, voters, wasVoter } = candidates;
  if (chosen.length <= voters.length) return false;
  const unlisted = members.filter((it) => chosen.includes(it) && !it.isListed && !it.wasVoter);
  return (!isListed && !wasVoter) || unlisted.length > 1;
}

function chooseUpTo(
  sizeMax: number,
  { members, voters }: Candidates,
  phase: Note['phase'],
): readonly Chosen[] {
  const staying = voters.filter(({ link, note }) => {
    // An unlisted pod is about to resign, so even a draining peer is a better voter (rule 13.22).
    if (note?.phase === 'draining' && note.address === null) return false;
    return link !== 'gone' && (note?.phase ?? 'open') === phase;
  });
  const spare = members.filter((it) => isCandidate(it.note, phase) && !it.isUnreachable);
  // Growing needs a proven member, so that two instances that crash early cannot form a quorum.
  const mayBeMany = voters.length > 1 || spare.some((it) => it.isProven);
  const lasting = spare.filter((it) => !isUnprovenCommand(it));
  const size = mayBeMany && staying.length + lasting.length >= manyVoters ? sizeMax : 1;
  // An unlisted or new member must not get the only vote, because it may soon resign or exit.
  const reachable = spare.find((it) => it.mayEndLockout && it.isListed && it.isProven);
  if (size === 1 && reachable !== undefined) return [reachable];
  const linked = staying.filter(({ link }) => link === 'up').sort(byPeerAge);
  // An unresponsive voter stays linked for a lease, and must not get the only vote (rule 13.10).
  linked.sort((one, other) => Number(one.isUnreachable) - Number(other.isUnreachable));
  const chosen: Chosen[] = size === 1 ? linked.slice(0, 1) : staying;
  while (chosen.length < size) {
    const best = bestAddition(spare, chosen, voters.length === 1);
    if (best === undefined) break;
    chosen.push(best);
  }
  const isHealthy = isSame(chosen, voters) && linked.length >= size;
  return isHealthy ? rebalance(linked, spare) : chosen;
}

/** Replaces a healthy voter only with a proven, listed peer in an unused zone or machine. */
function rebalance(oldestFirst: readonly Voter[], spare: readonly Member[]): readonly Chosen[] {
  const worst = Math.max(...oldestFirst.map((voter) => closeness(voter, oldestFirst)));
  const crowded = oldestFirst.findLast((voter) => closeness(voter, oldestFirst) === worst);
  const best = bestAddition(spare, oldestFirst, true);
  const isBetter = best?.isProven && best.isListed && closeness(best, oldestFirst) < worst;
  return oldestFirst.map((voter) => (isBetter && voter === crowded ? best : voter));
}

/**
 * Prefers proven peers, then those in an unused zone or on an unused machine, then the oldest.
 *
 * @param prefersListed whether being listed matters more than the zone. It does not when one of
 *   three voters is replaced, because the new instances of a deploy are listed in any order.
 */
function bestAddition(
  spare: readonly Member[],
  chosen: readonly Chosen[],
  prefersListed: boolean,
): Member | undefined {
  const byPreference = (one: Member, other: Member): number =>
    Number(other.isProven) - Number(one.isProven) ||
    (prefersListed ? Number(other.isListed) - Number(one.isListed) : 0) ||
    closeness(one, chosen) - closeness(other, chosen) ||
    byPeerAge(one, other);
  return spare.filter((it) => !chosen.includes(it)).sort(byPreference)[0];
}

/** Returns the options that more than half of these voters request, if any. */
function majorityOptions(chosen: readonly Chosen[]): DesiredOptions | undefined {
  const allDesired = chosen.flatMap(({ note }) => note?.wish ?? []);
  return allDesired.find(
    (desired) => 2 * allDesired.filter((it) => isSameOptions(it, desired)).length > chosen.length,
  );
}

function isSameOptions(one: DesiredOptions, other: DesiredOptions): boolean {
  const isSameTiming = one.leaseMs === other.leaseMs && one.maxClockDrift === other.maxClockDrift;
  return isSameTiming && one.allowSteal === other.allowSteal;
}

function isSame(chosen: readonly Chosen[], voters: readonly Voter[]): boolean {
  return chosen.length === voters.length && voters.every((voter) => chosen.includes(voter));
}

function sharesZone(peer: Chosen, others: readonly Chosen[]): boolean {
  return closeness(peer, others) > 0;
}

/**
 * Returns 2 if the peer shares a machine with one of `others`, 1 if it shares only a zone, and 0
 * otherwise. Machines matter because a cluster may have only one zone (rule 13.20).
 */
function closeness(peer: Chosen, others: readonly Chosen[]): number {
  const { note } = peer;
  if (note === null) return 0;
  // Compare zones first, because virtual nodes in different zones may share a kernel. A peer
  // without a zone label reports only its machine, in `zone`.
  const isNear = (it: Note): boolean =>
    it.zone === note.zone || it.zone === note.machine || it.machine === note.zone;
  const near = others.flatMap((it) => (it === peer ? [] : (it.note ?? []))).filter(isNear);
  if (near.some((it) => (it.machine ?? it.zone) === (note.machine ?? note.zone))) return 2;
  return Number(near.length > 0);
}

/**
 * Returns whether the member is an unproven `lockmesh run`. Such a member does not count toward the
 * three voters, because most commands exit within seconds, and some are killed.
 */
function isUnprovenCommand({ isProven, note }: Member): boolean {
  return note.isCommand === true && !isProven;
}

function isCandidate(note: Note, phase: Note['phase']): boolean {
  return note.phase === phase && note.address !== null;
}

function byPeerAge(one: Chosen, other: Chosen): number {
  const ageOf = ({ id, note }: Chosen) => note ?? { id, startedAt: Number.MAX_SAFE_INTEGER };
  return byAge(ageOf(one), ageOf(other));
}
