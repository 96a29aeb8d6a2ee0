/**
 * The voters of a mesh: those in force, and during a change those of the target too (rule 12.4).
 * The voter and the coordinator read `voters`, `quorum` and `replicas` only here.
 *
 * Each voter has a slot: its index in the lists of a coordinator. A change moves no voter.
 */

import { assert } from './assert.ts';
import { type Division, type Group, Groups, type VoterGroups } from './groups.ts';
import type { PeerId } from './ids.ts';
import type { Resource } from './message.ts';

export interface Divisions {
  readonly configuration: Division;
  readonly target: Division | null;
}

/** The peer in each slot; `null` for a free slot. */
export type Slots = readonly (PeerId | null)[];

export class VoterSet {
  #slots: Slots;
  #placed: Placed;

  constructor(divisions: Divisions, slots: Slots = []) {
    this.#slots = withVoters(slots, divisions);
    this.#placed = place(divisions, this.#slots);
  }

  /**
   * @param isCounted whether a removed voter may still send votes. It keeps its slot until then.
   * @returns the slots that have lost their voter
   */
  change(divisions: Divisions, isCounted: (peer: PeerId) => boolean): readonly number[] {
    const before = this.#slots;
    const voters = votersOf(divisions);
    const kept = before.map((peer) =>
      peer && (voters.includes(peer) || isCounted(peer)) ? peer : null,
    );
    this.#slots = withVoters(kept, divisions);
    this.#placed = place(divisions, this.#slots);
    return [...before.keys()].filter((slot) => before[slot] !== kept[slot]);
  }

  get inForce(): Groups {
    return this.#placed.inForce;
  }

  get target(): Groups | null {
    return this.#placed.target;
  }

  /** The voters of both configurations, sorted. */
  get all(): readonly PeerId[] {
    return this.#placed.all;
  }

  get slots(): Slots {
    return this.#slots;
  }

  /** The voters of every round; `null` if they depend on its names. */
  get whole(): VoterGroups | null {
    return this.#placed.whole;
  }

  /**
   * Whether a round may wait at voters that another voter knows nothing of (rule 9.2). A target
   * does not count: each probe would pass through all waiters, and that flood delays the change.
   */
  get isDivided(): boolean {
    return this.inForce.whole === null;
  }

  /** As in `Groups`, for either configuration. */
  get decidesAlone(): boolean {
    return this.inForce.decidesAlone || this.target?.decidesAlone === true;
  }

  has(peer: PeerId): boolean {
    return this.all.includes(peer);
  }

  /** The slot of a peer; -1 if it has none. */
  indexOf(peer: PeerId): number {
    return this.#slots.indexOf(peer);
  }

  voterAt(index: number): PeerId {
    const voter = this.#slots[index];
    assert(typeof voter === 'string', 'each index belongs to a voter');
    return voter;
  }

  /** Whether the voters that pass `test` are a quorum of the group. */
  hasQuorumIn({ indexes, quorum }: Group, test: (voter: PeerId) => boolean): boolean {
    return indexes.filter((index) => test(this.voterAt(index))).length >= quorum;
  }

  groupsOf(resources: readonly Resource[]): VoterGroups {
    if (this.whole !== null) return this.whole;
    return joined(this.inForce.groupsOf(resources), this.target?.groupsOf(resources));
  }

  votersOf(name: string): readonly PeerId[] {
    const { indexes } = this.groupsOf([{ name, mode: 'exclusive' }]);
    return indexes.map((index) => this.voterAt(index));
  }
}

interface Placed {
  readonly inForce: Groups;
  readonly target: Groups | null;
  readonly all: readonly PeerId[];
  readonly whole: VoterGroups | null;
}

function place(divisions: Divisions, slots: Slots): Placed {
  const groupsOf = (division: Division): Groups =>
    new Groups(
      division,
      division.voters.map((voter) => slots.indexOf(voter)),
    );
  const inForce = groupsOf(divisions.configuration);
  const target = divisions.target && groupsOf(divisions.target);
  const next = (target ?? inForce).whole;
  const whole = inForce.whole && next && joined([inForce.whole], [next]);
  return { inForce, target, all: target ? votersOf(divisions).sort() : inForce.voters, whole };
}

function votersOf({ configuration, target }: Divisions): PeerId[] {
  return [...new Set([...configuration.voters, ...(target?.voters ?? [])])];
}

/** Gives each voter without a slot the first free one. */
function withVoters(slots: Slots, divisions: Divisions): Slots {
  const result = [...slots];
  for (const voter of votersOf(divisions)) {
    if (result.includes(voter)) continue;
    const free = result.indexOf(null);
    result[free < 0 ? result.length : free] = voter;
  }
  return result;
}

/** The groups of a round in both configurations. A group of both counts once. */
function joined(inForce: readonly Group[], target: readonly Group[] = []): VoterGroups {
  const added = target.filter((group) => !inForce.some((other) => isSameGroup(group, other)));
  const groups = added.length === 0 ? inForce : [...inForce, ...added];
  const [first] = groups;
  if (first !== undefined && groups.length === 1) return { groups, indexes: first.indexes };
  const indexes = new Set(groups.flatMap((group) => group.indexes));
  return { groups, indexes: [...indexes].sort((one, other) => one - other) };
}

export function isSameGroup(one: Group, other: Group): boolean {
  return one.quorum === other.quorum && one.indexes.join() === other.indexes.join();
}
