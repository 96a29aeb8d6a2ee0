/**
 * Which voters decide on a resource: the `replicas` voters with the greatest weight for its
 * name (rule 10.1; rendezvous hashing, Thaler and Ravishankar, "Using name-based mappings to
 * increase hit rates", 1998, section 2).
 */

import { assert } from './assert.ts';
import { hashOfText } from './hash.ts';
import type { PeerId } from './ids.ts';
import type { Resource } from './message.ts';
import type { MeshOptions } from './options.ts';

/** The voters of a resource, by their indexes in `options.voters`. */
export interface Group {
  /** One bit for each index. */
  readonly mask: number;
  readonly indexes: readonly number[];
}

/** The voters of a round. */
export interface VoterGroups {
  /** The round needs a quorum in each group (rule 10.2). */
  readonly groups: readonly Group[];
  /** The voters of all groups, sorted. */
  readonly indexes: readonly number[];
}

export class Groups {
  readonly #voters: readonly PeerId[];
  readonly #replicas: number;
  readonly #hashes: readonly number[];
  /** `null` unless each voter decides on all names. */
  readonly #whole: VoterGroups | null;
  /** Reused for sorting, so that a claim allocates less. */
  readonly #weights: number[] = [];
  readonly #chosen: number[] = [];

  constructor(voters: readonly PeerId[], replicas: number) {
    this.#voters = voters;
    this.#replicas = replicas;
    this.#hashes = voters.map(hashOfText);
    const indexes = voters.map((_, index) => index);
    const whole = { mask: maskOf(indexes), indexes };
    this.#whole = replicas >= voters.length ? { groups: [whole], indexes } : null;
  }

  /** -1 for a peer that is no voter. */
  indexOf(peer: PeerId): number {
    return this.#voters.indexOf(peer);
  }

  voterAt(index: number): PeerId {
    const voter = this.#voters[index];
    assert(voter !== undefined, 'each index belongs to a voter');
    return voter;
  }

  groupsOf(resources: readonly Resource[]): VoterGroups {
    if (this.#whole !== null) return this.#whole;
    const groups: Group[] = [];
    let mask = 0;
    for (const { name } of resources) {
      const group = this.groupOf(name);
      if (groups.some((other) => other.mask === group.mask)) continue;
      groups.push(group);
      mask |= group.mask;
    }
    const [first] = groups;
    const isOne = first !== undefined && groups.length === 1;
    return { groups, indexes: isOne ? first.indexes : indexesOf(mask) };
  }

  /** The resources on which the voter at `index` decides. */
  resourcesAt(index: number, resources: readonly Resource[]): readonly Resource[] {
    if (this.#whole !== null) return resources;
    return resources.filter(({ name }) => hasVoter(this.groupOf(name), index));
  }

  votersOf(name: string): readonly PeerId[] {
    return this.groupOf(name).indexes.map((index) => this.voterAt(index));
  }

  groupOf(name: string): Group {
    const [whole] = this.#whole?.groups ?? [];
    if (whole !== undefined) return whole;
    const hash = hashOfText(name);
    const weights = this.#weights;
    const chosen = this.#chosen;
    for (let index = 0; index < this.#hashes.length; index++) {
      const weight = mixed(hash ^ (this.#hashes[index] ?? 0));
      // If weights are equal, the smaller id stays ahead.
      let at = Math.min(index, this.#replicas);
      for (; at > 0 && (weights[at - 1] ?? 0) < weight; at--) {
        weights[at] = weights[at - 1] ?? 0;
        chosen[at] = chosen[at - 1] ?? 0;
      }
      weights[at] = weight;
      chosen[at] = index;
    }
    const mask = maskOf(chosen.slice(0, this.#replicas));
    return { mask, indexes: indexesOf(mask) };
  }
}

export function hasVoter({ mask }: Group, index: number): boolean {
  return ((mask >>> index) & 1) === 1;
}

export type Division = Pick<MeshOptions, 'voters' | 'replicas' | 'quorum'>;

/** If any so many voters vote, each group has a quorum (rule 10.3). */
export function votersForAll({ voters, replicas, quorum }: Division): number {
  return voters.length - replicas + quorum;
}

function maskOf(indexes: readonly number[]): number {
  let mask = 0;
  for (const index of indexes) mask |= 1 << index;
  return mask;
}

function indexesOf(mask: number): readonly number[] {
  const indexes: number[] = [];
  for (let index = 0; index < 32; index++) if (((mask >>> index) & 1) === 1) indexes.push(index);
  return indexes;
}

/** Every bit of the result depends on every bit given: the end of MurmurHash3 (Appleby, 2011). */
function mixed(hash: number): number {
  let bits = hash;
  bits = Math.imul(bits ^ (bits >>> 16), 0x85ebca6b);
  bits = Math.imul(bits ^ (bits >>> 13), 0xc2b2ae35);
  return (bits ^ (bits >>> 16)) >>> 0;
}
