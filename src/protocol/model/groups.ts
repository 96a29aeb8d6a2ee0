/**
 * Selects the voters that decide on a resource within one configuration: the `replicas` voters with
 * the greatest weight for its name (rule 10.1). This is rendezvous hashing (Thaler and Ravishankar,
 * "Using name-based mappings to increase hit rates", 1998, section 2).
 */

import { hashOfText } from './hash.ts';
import type { PeerId } from './ids.ts';
import type { Resource } from './message.ts';
import type { MeshOptions } from './options.ts';

export type QuorumOptions = Pick<MeshOptions, 'voters' | 'replicas' | 'quorum'>;

/** The voters that decide on a resource. */
export interface Group {
  /** Bitmask of the group's voters, by their positions in the configuration's `voters`. */
  readonly mask: number;
  /** The voters' slots (see voter-set.ts). */
  readonly indexes: readonly number[];
  /** Number of votes that form a quorum in this group. */
  readonly quorum: number;
}

/** The voters of a round. */
export interface VoterGroups {
  /** The round's groups. It needs a quorum in each (rule 10.2). */
  readonly groups: readonly Group[];
  /**
   * Slots of all voters that the round contacts. A configuration change may add more (rule 12.6).
   */
  readonly indexes: readonly number[];
}

export class Groups {
  readonly voters: readonly PeerId[];
  /** The group of all voters, or `null` if different names have different groups. */
  readonly whole: Group | null;
  readonly #quorumOptions: QuorumOptions;
  readonly #slots: readonly number[];
  readonly #hashes: readonly number[];
  /** Scratch arrays for `groupOf`, reused to reduce allocations per claim. */
  readonly #weights: number[] = [];
  readonly #chosen: number[] = [];

  /** @param slots each voter's slot, which defaults to its position in `voters` */
  constructor(
    quorumOptions: QuorumOptions,
    slots: readonly number[] = [...quorumOptions.voters.keys()],
  ) {
    const { replicas, voters } = quorumOptions;
    this.voters = voters;
    this.#quorumOptions = quorumOptions;
    this.#slots = slots;
    this.#hashes = voters.map(hashOfText);
    this.whole = replicas >= voters.length ? this.#groupAt([...voters.keys()]) : null;
  }

  /**
   * Whether one vote grants a lock, in which case its token may be known to only one voter
   * (rule 10.3).
   */
  get decidesAlone(): boolean {
    return this.#quorumOptions.replicas === 1;
  }

  /** Returns whether enough voters pass `test` to guarantee a quorum in every group (rule 10.3). */
  hasQuorum(test: (voter: PeerId) => boolean): boolean {
    return this.voters.filter(test).length >= quorumOfAllGroups(this.#quorumOptions);
  }

  /** Returns whether every quorum of every group includes a voter that passes `test`. */
  intersectsEveryQuorum(test: (voter: PeerId) => boolean): boolean {
    return this.voters.filter(test).length > this.voters.length - this.#quorumOptions.quorum;
  }

  groupsOf(resources: readonly Resource[]): Group[] {
    const groups: Group[] = [];
    for (const { name } of resources) {
      const group = this.groupOf(name);
      if (!groups.some((other) => other.mask === group.mask)) groups.push(group);
    }
    return groups;
  }

  votersOf(name: string): readonly PeerId[] {
    const { mask } = this.groupOf(name);
    return this.voters.filter((_, position) => ((mask >>> position) & 1) === 1);
  }

  groupOf(name: string): Group {
    if (this.whole !== null) return this.whole;
    const { replicas } = this.#quorumOptions;
    const hash = hashOfText(name);
    const weights = this.#weights;
    const chosen = this.#chosen;
    for (let position = 0; position < this.#hashes.length; position++) {
      const weight = fmix32(hash ^ (this.#hashes[position] ?? 0));
      // If weights are equal, the smaller id stays ahead.
      let at = Math.min(position, replicas);
      for (; at > 0 && (weights[at - 1] ?? 0) < weight; at--) {
        weights[at] = weights[at - 1] ?? 0;
        chosen[at] = chosen[at - 1] ?? 0;
      }
      weights[at] = weight;
      chosen[at] = position;
    }
    return this.#groupAt(chosen.slice(0, replicas));
  }

  #groupAt(positions: readonly number[]): Group {
    let mask = 0;
    for (const position of positions) mask |= 1 << position;
    const indexes = this.#slots.filter((_, position) => ((mask >>> position) & 1) === 1);
    return { mask, indexes, quorum: this.#quorumOptions.quorum };
  }
}

/** Returns the number of voters that guarantees a quorum in every group (rule 10.3). */
export function quorumOfAllGroups({ voters, replicas, quorum }: QuorumOptions): number {
  return voters.length - replicas + quorum;
}

/** Applies the MurmurHash3 finalizer (Appleby, 2011): each input bit affects every output bit. */
function fmix32(hash: number): number {
  let bits = hash;
  bits = Math.imul(bits ^ (bits >>> 16), 0x85ebca6b);
  bits = Math.imul(bits ^ (bits >>> 13), 0xc2b2ae35);
  return (bits ^ (bits >>> 16)) >>> 0;
}
