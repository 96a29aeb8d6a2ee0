/**
 * Gives rounds the groups of a new voter set (rule 12.6). A voter that leaves a round's groups gets
 * that round's messages while it has a slot, so that it removes the entry when the round ends.
 */

import type { VoterGroups } from '../model/groups.ts';
import type { VoterSet } from '../model/voter-set.ts';
import type { Endings } from './endings.ts';
import type { Round } from './round.ts';

export class Regrouping {
  /** The slots that a round asks now, and did not ask before. */
  readonly added: Set<number> = new Set();
  readonly #voters: VoterSet;
  readonly #freed: readonly number[];
  readonly #endings: Endings;
  /** Most rounds have the same voters, and share one object for them. */
  #last: { readonly before: VoterGroups; readonly voters: VoterGroups } | undefined;

  /** @param freed the slots that have lost their voter. Another voter may have them now. */
  constructor(voters: VoterSet, freed: readonly number[], endings: Endings) {
    this.#voters = voters;
    this.#freed = freed;
    this.#endings = endings;
  }

  move(round: Round): void {
    for (const index of this.#freed) {
      const reply = round.replies[index];
      if (reply === undefined) continue;
      this.#endings.setVote(round, reply, null);
      round.replies[index] = undefined;
    }
    if (this.#last?.before !== round.voters || this.#voters.whole === null) {
      this.#last = { before: round.voters, voters: this.#votersOf(round) };
    }
    round.voters = this.#last.voters;
  }

  #votersOf({ resources, voters }: Round): VoterGroups {
    const { groups, indexes } = this.#voters.groupsOf(resources);
    const kept = voters.indexes.filter((index) => !this.#freed.includes(index));
    const added = indexes.filter((index) => !kept.includes(index));
    for (const index of added) this.added.add(index);
    return { groups, indexes: [...kept, ...added].sort((one, other) => one - other) };
  }
}
