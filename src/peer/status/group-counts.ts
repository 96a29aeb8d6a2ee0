/** Counts the voter groups that have a quorum, for `status()` (rule 10.1). */

import type { QuorumOptions } from '../../protocol/model/groups.ts';
import type { PeerId } from '../../protocol/model/ids.ts';

/** The total number of groups, and the number in which a quorum is voting. */
export interface GroupCount {
  readonly all: number;
  readonly quorate: number;
}

/** @param voting the number of voters that are currently voting */
export function countGroups(
  { voters, replicas, quorum }: QuorumOptions,
  voting: number,
): GroupCount {
  let quorate = 0;
  for (let votes = quorum; votes <= replicas; votes++) {
    quorate += choose(voting, votes) * choose(voters.length - voting, replicas - votes);
  }
  return { all: choose(voters.length, replicas), quorate };
}

/** Returns the first `max` groups without a voting quorum, each in the order of `voters`. */
export function groupsWithout(
  { voters, replicas, quorum }: QuorumOptions,
  votes: readonly boolean[],
  max: number,
): readonly (readonly PeerId[])[] {
  const found: PeerId[][] = [];
  const chosen: number[] = [];
  const extendGroup = (from: number, voting: number): void => {
    // Once the chosen voters include a voting quorum, every group that contains them has one too.
    if (found.length === max || voting >= quorum) return;
    if (chosen.length === replicas) {
      found.push(voters.filter((_, index) => chosen.includes(index)));
      return;
    }
    const last = voters.length - (replicas - chosen.length);
    for (let index = from; index <= last; index++) {
      chosen.push(index);
      extendGroup(index + 1, voting + (votes[index] === true ? 1 : 0));
      chosen.pop();
    }
  };
  extendGroup(0, 0);
  return found;
}

/** Returns the binomial coefficient: the number of ways to choose `count` items out of `all`. */
function choose(all: number, count: number): number {
  if (count < 0 || count > all) return 0;
  let ways = 1;
  for (let taken = 1; taken <= count; taken++) ways = (ways * (all - count + taken)) / taken;
  return Math.round(ways);
}
