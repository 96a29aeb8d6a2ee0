/**
 * Which voters a coordinator has seen voting since its start: until it has seen a quorum in each
 * group of a round, it does not begin it (rule 5.1).
 */

import { type Group, type VoterGroups, votersForAll } from '../model/groups.ts';
import type { PeerId } from '../model/ids.ts';
import type { NodeOptions } from '../model/options.ts';

export class VotersSeen {
  readonly #voters: readonly PeerId[];
  readonly #quorum: number;
  readonly #enough: number;
  /** All of them, once every group has a quorum among those seen: more would change nothing. */
  #seen: ReadonlySet<number> = new Set();

  constructor(options: NodeOptions) {
    this.#voters = options.voters;
    this.#quorum = options.quorum;
    this.#enough = votersForAll(options);
  }

  /** Whether a quorum of every group has been seen. */
  get isAll(): boolean {
    return this.#seen.size === this.#voters.length;
  }

  quorumOf({ voters }: { readonly voters: VoterGroups }): boolean {
    if (this.isAll) return true;
    return voters.groups.every((group) => this.quorumIn(group));
  }

  quorumIn({ indexes }: Group): boolean {
    return indexes.filter((index) => this.#seen.has(index)).length >= this.#quorum;
  }

  add(isVoting: (voter: PeerId) => boolean): void {
    const indexes = [...this.#voters.keys()];
    const seen = indexes.filter((index) => {
      const voter = this.#voters[index];
      return this.#seen.has(index) || (voter !== undefined && isVoting(voter));
    });
    this.#seen = new Set(seen.length >= this.#enough ? indexes : seen);
  }

  /** In the order of the voter set. */
  snapshot(): readonly PeerId[] {
    return this.#voters.filter((_, index) => this.#seen.has(index));
  }

  restore(seen: readonly PeerId[]): void {
    this.#seen = new Set(seen.map((voter) => this.#voters.indexOf(voter)));
  }
}
