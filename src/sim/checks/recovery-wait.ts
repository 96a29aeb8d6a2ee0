/**
 * A restarted voter casts no vote until a lease has passed or, in a mesh without members, all other
 * voters have sent SETTLED (protocol.md, section 7). Its floors are then at least its hybrid clock,
 * which covers the tokens that it forgot (rule 7.5).
 */

import type { PeerId } from '../../protocol/model/ids.ts';
import type { Vote } from '../../protocol/model/message.ts';
import type { Books } from '../books/books.ts';
import type { CoreView } from '../books/core-view.ts';
import { Checker } from './checker.ts';
import { describeCore } from './wording.ts';

export class RecoveryWait extends Checker {
  watch(books: Books): void {
    books.said.push((core, link, message) => {
      if (message.type === 'vote') this.#checkVote(core, link.peer, message);
    });
    books.told.push((core, output) => {
      const ends = output.type === 'voter' && output.voter === core.core.peer && core.isVoting;
      if (ends) this.#check(core);
    });
  }

  #checkVote(core: CoreView, owner: PeerId, { round, floor }: Vote): void {
    const vote = `${describeCore(core)} votes for round ${round} of ${owner}`;
    if (!core.mayVote) this.violate(`${vote} during recovery`);
    if (!core.isRestarted || floor >= core.clockOfRecovery) return;
    this.violate(`${vote} with floor ${floor}, but left recovery at ${core.clockOfRecovery}`);
  }

  #check(core: CoreView): void {
    const passedMs = core.time.now - Math.floor(core.core.startedMs) - 1;
    const { leaseMs, members, quorum, voters } = core.mesh;
    if (passedMs >= leaseMs) return;
    const unsettled = voters.filter((id) => id !== core.core.peer && !core.settled.has(id));
    const isAlone = quorum === 1 && voters.length > 1;
    if (unsettled.length === 0 && !members && !isAlone) return;
    let missing = `no SETTLED from ${unsettled.join(' ')}`;
    if (members) missing = 'members may count its votes';
    if (isAlone) missing = 'its vote alone decides, and no other peer knows its tokens';
    const when = `${passedMs} ms after its start, of ${leaseMs}`;
    this.violate(`${describeCore(core)} leaves recovery ${when}: ${missing}`);
  }
}
