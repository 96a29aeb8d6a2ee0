/** What the parts of a coordinator need from their node. */

import type { HybridClock, Now } from '../model/clock.ts';
import type { PeerId, RoundNumber } from '../model/ids.ts';
import type { Holder, Message } from '../model/message.ts';
import type { CoreOptions } from '../model/options.ts';
import type { Output, VoterState } from '../model/output.ts';
import type { VoterSet } from '../model/voter-set.ts';

export interface NodeContext {
  /** A change of the configuration replaces this object (rule 12.8). */
  options: CoreOptions;
  readonly voters: VoterSet;
  readonly clock: HybridClock;
  /** The time of the current step. The node updates this object. */
  readonly at: Now;
  /** Sends a message, or drops it if the peer is not linked. */
  readonly post: (to: PeerId, message: Message) => void;
  /** Sends the waiting messages for a peer at the end of this step, not of the turn. */
  readonly sendAtOnce: (to: PeerId) => void;
  readonly emit: (output: Output) => void;
  readonly stateOf: (voter: PeerId) => VoterState;
  /** The holders that this peer's own voter has ahead of a round. */
  readonly holdersAhead: (round: RoundNumber) => readonly Holder[];
}
