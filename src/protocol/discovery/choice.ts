/** Chooses the voters of a mesh with `discover`, and its options (rules 13.10, 13.14). */

import type { Configuration } from '../model/configuration.ts';
import type { PeerId } from '../model/ids.ts';
import { byAge, type Note, type Wish } from './report.ts';

/** A voter in force, as one voter sees it. */
export interface Voter {
  readonly id: PeerId;
  /** `gone`: it has been silent for a lease, or has ended, or has left this mesh (rule 13.10). */
  readonly link: 'up' | 'down' | 'gone';
  /** Its latest note; `null` if none has come. */
  readonly note: Note | null;
}

/** A linked peer that does not vote. */
export interface Member {
  readonly id: PeerId;
  readonly linkedMs: number;
  readonly note: Note;
}

export interface Electorate {
  readonly self: PeerId;
  readonly configuration: Configuration;
  /** In the order of the configuration. */
  readonly voters: readonly Voter[];
  readonly members: readonly Member[];
}

export interface Choice extends Wish {
  readonly voters: readonly PeerId[];
}

type Chosen = Voter | Member;

/** Two voters would stop at either crash, so a mesh has this many voters, or one. */
const manyVoters = 3;

/** @returns what this voter must propose; `null` if nothing */
export function chooseTarget(electorate: Electorate): Choice | null {
  const { configuration, self, voters } = electorate;
  if (voters.find(({ link }) => link === 'up')?.id !== self) return null;
  const chosen = chooseVoters(electorate);
  if (chosen.length === 0) return null;
  const wish = commonWish(chosen) ?? configuration;
  if (isSame(chosen, voters) && isSameWish(wish, configuration)) return null;
  const { allowSteal, leaseMs, maxClockDrift } = wish;
  return { allowSteal, leaseMs, maxClockDrift, voters: chosen.map(({ id }) => id).sort() };
}

/** Whether one zone has a quorum of the voters, and no other zone can help. */
export function dependsOnOneZone({ members, voters }: Electorate): boolean {
  const isCrowded = voters.some((voter) => sharesZone(voter, voters));
  return isCrowded && members.every((member) => sharesZone(member, voters));
}

function chooseVoters({ configuration, members, voters }: Electorate): readonly Chosen[] {
  const staying = voters.filter(({ link, note }) => link !== 'gone' && !isClosing(note));
  const spare = members.filter(({ note }) => !isClosing(note) && note.address !== null);
  // A release that crashes early must get no vote, unless a voter needs a successor.
  const isProven = ({ linkedMs }: Member): boolean => linkedMs >= configuration.leaseMs;
  const usable = voters.length > 1 ? spare : spare.filter(isProven);
  const size = staying.length + usable.length >= manyVoters ? manyVoters : 1;
  const linked = staying.filter(({ link }) => link === 'up').sort(byNote);
  const chosen: Chosen[] = size === 1 ? linked.slice(0, 1) : staying;
  const rank = (it: Member): number => 2 * Number(!isProven(it)) + Number(sharesZone(it, chosen));
  const takeBest = (): Member | undefined =>
    spare.sort((one, other) => rank(one) - rank(other) || byNote(one, other)).shift();
  while (chosen.length < size) {
    const best = takeBest();
    if (best === undefined) break;
    chosen.push(best);
  }
  if (!isSame(chosen, voters) || linked.length < size) return chosen;
  // A healthy voter loses its vote only to a proven peer in an unused zone.
  const crowded = linked.findLast((voter) => sharesZone(voter, chosen));
  const best = takeBest();
  if (crowded === undefined || best === undefined || rank(best) > 0) return chosen;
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
  const zone = peer.note?.zone;
  return zone !== undefined && others.some((it) => it !== peer && it.note?.zone === zone);
}

function isClosing(note: Note | null): boolean {
  return note !== null && note.phase !== 'open';
}

function byNote(one: Chosen, other: Chosen): number {
  const ageOf = ({ id, note }: Chosen) => note ?? { id, startedAt: Number.MAX_SAFE_INTEGER };
  return byAge(ageOf(one), ageOf(other));
}
