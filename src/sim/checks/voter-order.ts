/**
 * A voter keeps its order (protocol.md, section 4). It puts no entry ahead of a voted entry, and
 * forgets a vote only after a yield, the end of the round, or the end of the session. So a vote
 * names all rounds ahead of it, and a newer vote for the same place names no new round. Only a
 * holder may pass a round: a committed one, or one whose vote is stale (rules 4.10, 4.11).
 */

import type { CoreView } from '../model/core-view.ts';
import type { KeptEntry, VoteBefore } from '../model/kept-entry.ts';
import type { MeshModel } from '../model/mesh-model.ts';
import { Checker } from './checker.ts';
import { describeClocks, describeCore, describeNames } from './wording.ts';

export class VoterOrder extends Checker {
  watch(model: MeshModel): void {
    model.voted.push((core, entry, before) => this.#check(core, entry, before));
  }

  #check(core: CoreView, entry: KeptEntry, before: VoteBefore): void {
    if (before.generation === entry.generation) {
      for (const id of entry.after) {
        if (before.after.includes(id)) continue;
        const after = before.after.join(' ') || 'no round';
        const vote = describeVote(core, entry);
        this.violate(`${vote} also after ${id}, but its previous vote was after ${after}`);
      }
    }
    for (const other of core.entries.aheadOf(entry, core.time.now)) {
      if (entry.after.includes(other.id) || mayPass(core, entry, other)) continue;
      const clocks = describeClocks(core.host);
      this.violate(
        `${describeVote(core, entry)} and not after ${other.id}, for which it voted before ` +
          `(#${other.generation}), and which has not ended (${clocks})`,
      );
    }
  }
}

function mayPass(core: CoreView, entry: KeptEntry, other: KeptEntry): boolean {
  if (entry.committedAt === null) return false;
  if (other.committedAt !== null) return true;
  // A later, longer lease does not undo a pass.
  const past = core.past.filter(({ endedAt }) => endedAt >= other.preparedAt);
  const meshes = [core.mesh, ...past.map(({ mesh }) => mesh)];
  const freshMs = Math.min(...meshes.map(({ ofVoter }) => ofVoter.freshMs));
  return other.version >= 3 && core.time.now > other.preparedAt + freshMs;
}

function describeVote(core: CoreView, { id, generation, resources }: KeptEntry): string {
  return `${describeCore(core)} votes for ${id} on ${describeNames(resources)} (#${generation})`;
}
