/** The state and callbacks that a node shares with its coordinator and other components. */

import type { HybridClock, Now } from '../model/clock.ts';
import type { PeerId, RoundNumber } from '../model/ids.ts';
import type { Message, Queued } from '../model/message.ts';
import type { CoreOptions } from '../model/options.ts';
import type { Output, VoterState } from '../model/output.ts';
import type { VoterSet } from '../model/voter-set.ts';

export interface NodeContext {
  /** The current options. A configuration change replaces this object (rule 12.8). */
  options: CoreOptions;
  readonly voters: VoterSet;
  readonly clock: HybridClock;
  /** The time of the current step. The node updates this object in place. */
  readonly at: Now;
  /** Sends a message, or drops it if the peer is not linked. */
  readonly post: (to: PeerId, message: Message) => void;
  /**
   * Sends the messages queued for a peer when this step ends, not when the event loop turn ends.
   */
  readonly sendAtOnce: (to: PeerId) => void;
  readonly emit: (output: Output) => void;
  readonly stateOf: (voter: PeerId) => VoterState;
  /** Describes what is ahead of a round in the local voter's queue. */
  readonly queueAhead: (round: RoundNumber) => Pick<Queued, 'ahead' | 'holders'>;
}
