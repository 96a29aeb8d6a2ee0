/**
 * A restarted voter casts no vote until a lease has passed or, in a mesh without members, all other
 * voters have sent SETTLED (protocol.md, section 7). Its floors are then at least its hybrid clock,
 * which covers the tokens that it forgot (rule 7.5). A voter with a state file that has voted with
 * other mesh options waits for the longer lease, and sends no SETTLED meanwhile (rule 7.8).
 */

import type { PeerId } from '../../protocol/model/ids.ts';
import type { Vote } from '../../protocol/model/message.ts';
import type { NodeOptions } from '../../protocol/model/options.ts';
import type { Books } from '../books/books.ts';
import type { CoreView } from '../books/core-view.ts';
import type { Host } from '../world/host.ts';
import { Checker } from './checker.ts';
import { describeCore } from './wording.ts';

const meshOptions = [
  'allowSteal',
  'leaseMs',
  'maxClockDrift',
  'members',
  'quorum',
  'replicas',
  'voters',
] as const;

export class RecoveryWait extends Checker {
  /** The options of the latest core of each host. */
  readonly #started = new Map<Host, NodeOptions>();
  /** The options with which each host last left recovery, while it has the same state file. */
  readonly #voted = new Map<Host, NodeOptions>();
  /** The first core of each founded mesh. It has forgotten no vote (rule 13.8). */
  readonly #founders = new Map<number, CoreView>();

  watch(books: Books): void {
    books.begun.push((core) => {
      if (core.origin !== null && !this.#founders.has(core.origin))
        this.#founders.set(core.origin, core);
    });
    const onStart = (host: Host, _: unknown, { options }: { options: NodeOptions }): void => {
      this.#started.set(host, options);
      // Without a mark, the disk may have been wiped.
      if (!options.durableMark) this.#voted.delete(host);
    };
    books.world.watch({ onStart, onStep() {} });
    books.said.push((core, link, message) => {
      if (message.type === 'vote') this.#checkVote(core, link.peer, message);
      if (message.type === 'settled' && !core.mayVote && this.#oldLeaseMs(core) !== null) {
        this.violate(`${describeCore(core)} sends SETTLED while it waits for its old lease`);
      }
    });
    books.told.push((core, output) => {
      const ends = output.type === 'voter' && output.voter === core.core.peer && core.isVoting;
      if (!ends || core.hasChangedRole || this.#founders.get(core.origin ?? 0) === core) return;
      this.#check(core);
      const options = this.#started.get(core.host);
      if (options !== undefined) this.#voted.set(core.host, options);
    });
  }

  /** `null` unless the voter last voted with other mesh options, which other peers could share. */
  #oldLeaseMs({ host }: CoreView): number | null {
    const [old, now] = [this.#voted.get(host), this.#started.get(host)];
    if (old === undefined || now === undefined) return null;
    if (old.voters.length === 1 && !old.members) return null;
    return meshOptions.some((name) => `${old[name]}` !== `${now[name]}`) ? old.leaseMs : null;
  }

  #checkVote(core: CoreView, owner: PeerId, { round, floor }: Vote): void {
    if (core.hasChangedRole) return;
    const vote = `${describeCore(core)} votes for round ${round} of ${owner}`;
    if (!core.mayVote) this.violate(`${vote} during recovery`);
    if (!core.isRestarted || floor >= core.clockOfRecovery) return;
    this.violate(`${vote} with floor ${floor}, but left recovery at ${core.clockOfRecovery}`);
  }

  #check(core: CoreView): void {
    const passedMs = core.time.now - Math.floor(core.core.startedMs) - 1;
    const { members, quorum, voters } = core.mesh.configuration;
    const oldLeaseMs = this.#oldLeaseMs(core);
    const leaseMs = Math.max(core.mesh.ofVoter.leaseMs, oldLeaseMs ?? 0);
    if (passedMs >= leaseMs) return;
    const unsettled = voters.filter((id) => id !== core.core.peer && !core.settled.has(id));
    const isAlone = quorum === 1 && voters.length > 1;
    if (unsettled.length === 0 && !members && !isAlone && oldLeaseMs === null) return;
    let missing = `no SETTLED from ${unsettled.join(' ')}`;
    if (members) missing = 'members may count its votes';
    if (isAlone) missing = 'its vote alone decides, and no other peer knows its tokens';
    if (oldLeaseMs !== null) missing = 'peers with its old mesh options may count its votes';
    const when = `${passedMs} ms after its start, of ${leaseMs}`;
    this.violate(`${describeCore(core)} leaves recovery ${when}: ${missing}`);
  }
}
