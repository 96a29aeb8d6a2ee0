/** Chooses the voters of a mesh with `discover`, and its options (rules 13.10, 13.14). */

import type { Configuration, MeshOptions } from '../model/configuration.ts';
import type { PeerId } from '../model/ids.ts';
import { byAge, type Note, type Wish } from './report.ts';

/** A voter in force, as one voter sees it. */
export interface Voter {
  readonly id: PeerId;
  /** `gone`: it has been silent for a lease, or has ended, or has left this mesh (rule 13.10). */
  readonly link: 'up' | 'down' | 'gone';
  /** Its latest note; `null` if none has come. */
  readonly note: Note | null;
  /** Whether it offers another address than the configuration has (rule 13.2). */
  readonly hasMoved: boolean;
  /** Whether it has failed to answer, and has not passed the test of its address since. */
  readonly isUnreachable: boolean;
}

/** A linked peer that does not vote. */
export interface Member {
  readonly id: PeerId;
  /** Whether it has run for a lease, or is an instance in a folder. */
  readonly isProven: boolean;
  /** Whether its address has failed the latest test. */
  readonly isUnreachable: boolean;
  readonly note: Note;
}

export interface Electorate {
  readonly self: PeerId;
  readonly configuration: Configuration;
  /** In the order of the configuration. */
  readonly voters: readonly Voter[];
  readonly members: readonly Member[];
}

type Chosen = Voter | Member;

/** Two voters would stop at either crash, so a mesh has this many voters, or one. */
const manyVoters = 3;

/** @returns what this voter must propose; `null` if nothing */
export function chooseTarget(electorate: Electorate): MeshOptions | null {
  const { configuration, self, voters } = electorate;
  // Only the first linked voter proposes, so that ballots seldom compete (rule 13.10).
  if (voters.find(({ link }) => link === 'up')?.id !== self) return null;
  const open = chooseVoters(electorate, 'open');
  // The locks of a draining peer need a voter (rule 13.12).
  const chosen = open.length > 0 ? open : chooseVoters(electorate, 'draining');
  if (chosen.length === 0) return null;
  const wish = commonWish(chosen) ?? configuration;
  const hasMoved = voters.some((voter) => voter.hasMoved);
  if (isSame(chosen, voters) && isSameWish(wish, configuration) && !hasMoved) return null;
  const { allowSteal, leaseMs, maxClockDrift } = wish;
  const ids = chosen.map(({ id }) => id).sort();
  const majority = { quorum: Math.floor(ids.length / 2) + 1, replicas: ids.length };
  return { allowSteal, leaseMs, maxClockDrift, members: true, ...majority, voters: ids };
}

/**
 * Whether the mesh has the voters that it should have, and all are linked (rule 13.11). A peer that
 * is too young or too busy for a vote counts too, because the mesh may still need it.
 */
export function isSettled(electorate: Electorate): boolean {
  const { members, voters } = electorate;
  if (!isSame(chooseVoters(electorate, 'open'), voters)) return false;
  const spare = members.filter((it) => isCandidate(it.note, 'open') && !isBrief(it));
  const isComplete = voters.length >= manyVoters || voters.length + spare.length < manyVoters;
  return isComplete && voters.every(({ link, note }) => link === 'up' && note?.phase === 'open');
}

/** Whether one zone has a quorum of the voters, and no other zone can help. */
export function dependsOnOneZone({ members, voters }: Electorate): boolean {
  const isCrowded = voters.some((voter) => sharesZone(voter, voters));
  return isCrowded && members.every((member) => sharesZone(member, voters));
}

function chooseVoters({ members, voters }: Electorate, phase: Note['phase']): readonly Chosen[] {
  const staying = voters.filter((it) => it.link !== 'gone' && (it.note?.phase ?? 'open') === phase);
  const spare = members.filter((it) => isCandidate(it.note, phase) && !it.isUnreachable);
  // Two instances of a release that crashes early must not be a quorum.
  const mayBeMany = phase === 'open' && (voters.length > 1 || spare.some((it) => it.isProven));
  const lasting = spare.filter((it) => !isBrief(it));
  const size = mayBeMany && staying.length + lasting.length >= manyVoters ? manyVoters : 1;
  const linked = staying.filter(({ link }) => link === 'up').sort(byNote);
  // A silent voter keeps its link for a lease, and must not get the only vote (rule 13.10).
  linked.sort((one, other) => Number(one.isUnreachable) - Number(other.isUnreachable));
  const chosen: Chosen[] = size === 1 ? linked.slice(0, 1) : staying;
  // A proven peer comes first, then one in an unused zone or on an unused machine, then the oldest.
  const rank = (it: Member): number => 3 * Number(!it.isProven) + closeness(it, chosen);
  const takeBest = (): Member | undefined =>
    spare.sort((one, other) => rank(one) - rank(other) || byNote(one, other)).shift();
  while (chosen.length < size) {
    const best = takeBest();
    if (best === undefined) break;
    chosen.push(best);
  }
  if (!isSame(chosen, voters) || linked.length < size) return chosen;
  // A healthy voter loses its vote only to a proven peer that is further from the other voters.
  const worst = Math.max(...linked.map((voter) => closeness(voter, chosen)));
  const crowded = linked.findLast((voter) => closeness(voter, chosen) === worst);
  const best = takeBest();
  if (best === undefined || rank(best) >= worst) return chosen;
  return chosen.map((voter) => (voter === crowded ? best : voter));
}

/** The options that more than half of these voters were started with. */
function commonWish(chosen: readonly Chosen[]): Wish | undefined {
  const wishes = chosen.flatMap(({ note }) => note?.wish ?? []);
  return wishes.find(
    (wish) => 2 * wishes.filter((it) => isSameWish(it, wish)).length > chosen.length,
  );
}

function isSameWish(one: Wish, other: Wish): boolean {
  const isSameTiming = one.leaseMs === other.leaseMs && one.maxClockDrift === other.maxClockDrift;
  return isSameTiming && one.allowSteal === other.allowSteal;
}

function isSame(chosen: readonly Chosen[], voters: readonly Voter[]): boolean {
  return chosen.length === voters.length && voters.every((voter) => chosen.includes(voter));
}

function sharesZone(peer: Chosen, others: readonly Chosen[]): boolean {
  return closeness(peer, others) > 0;
}

/** 2 on the machine of another, 1 in its zone, else 0. A cluster may have only one zone (13.20). */
function closeness(peer: Chosen, others: readonly Chosen[]): number {
  const { note } = peer;
  if (note === null) return 0;
  // Virtual nodes in several zones may share a kernel. An older peer names only its machine.
  const isNear = (it: Note): boolean =>
    it.zone === note.zone || it.zone === note.machine || it.machine === note.zone;
  const near = others.flatMap((it) => (it === peer ? [] : (it.note ?? []))).filter(isNear);
  if (near.some((it) => (it.machine ?? it.zone) === (note.machine ?? note.zone))) return 2;
  return Number(near.length > 0);
}

/** Most commands end within seconds, and some are killed. So the mesh does not grow for them. */
function isBrief({ isProven, note }: Member): boolean {
  return note.isCommand === true && !isProven;
}

function isCandidate(note: Note, phase: Note['phase']): boolean {
  return note.phase === phase && note.address !== null;
}

function byNote(one: Chosen, other: Chosen): number {
  const ageOf = ({ id, note }: Chosen) => note ?? { id, startedAt: Number.MAX_SAFE_INTEGER };
  return byAge(ageOf(one), ageOf(other));
}
