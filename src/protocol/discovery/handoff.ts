/** Decides how long a closing peer keeps its links open to hand off its vote (rule 13.12). */

import type { MeshState } from '../model/configuration.ts';
import type { PeerId } from '../model/ids.ts';
import { type Note, votersIn } from './report.ts';

/** Whether a closing voter's final queries found a successor at an unlinked address. */
export type Successor = 'unknown' | 'answers' | 'none';

export interface Departure {
  readonly self: PeerId;
  readonly state: MeshState;
  readonly hasQuorum: boolean;
  /** Each linked peer's note, or `null` until the note arrives. */
  readonly linked: ReadonlyMap<PeerId, Note | null>;
  readonly successor: Successor;
  /** Time at which this peer finished its work. */
  readonly endedAt: number;
  /** Time at which this peer adopted the epoch of `state`. */
  readonly epochAt: number;
  /**
   * Time at which this peer became a voter, or `-Infinity` if it already knows all members and need
   * not wait for them to dial it.
   */
  readonly voteAt: number;
}

/** How long a closing peer waits for running peers to respond. */
const graceMs = 1_000;

/** How long a voter without a successor waits for an unresponsive address or a lookup. */
const searchMs = 5_000;

/**
 * Maximum number of configuration changes to wait for. A peer may be given a vote just as it begins
 * to close, which requires a second change.
 */
const changesMax = 2;

/** Returns the time at which the peer leaves if nothing changes. A past time means immediately. */
export function leavesAt(departure: Departure): number {
  const { endedAt, epochAt, hasQuorum, linked, self, state, successor, voteAt } = departure;
  // Only a quorum can move a vote.
  if (!hasQuorum) return endedAt;
  const voters = votersIn(state);
  const until = (ms: number): number =>
    Math.min(Math.max(endedAt, epochAt) + ms, endedAt + changesMax * ms);
  if (!voters.includes(self)) {
    // Until a voter dismisses this peer, that voter may still propose it, or may not know that this
    // peer's vote has moved.
    const isDismissed = voters.every((it) => !linked.has(it) || linked.get(it)?.dismisses);
    return isDismissed ? endedAt : until(graceMs);
  }
  const { configuration } = state;
  const target = state.target ?? configuration;
  // An unresponsive peer with entries delays a configuration change by one lease (rule 12.11).
  const changeMs = Math.max(configuration.leaseMs, target.leaseMs) + graceMs;
  if (![...linked.values()].some(needsVoters) && successor !== 'answers') {
    // A new peer needs a moment to link.
    if (successor === 'unknown') return until(Math.min(searchMs, changeMs));
    // Members dial a voter only after learning of it, so a new voter may not know them yet.
    if (state.target !== null) return until(graceMs);
    return Math.min(Math.max(endedAt, voteAt + graceMs), until(graceMs));
  }
  // Wait even if this peer is one of three voters, because another linked voter may have failed
  // unnoticed, and the quorum would then need this peer.
  return until(changeMs);
}

/** Returns whether a peer can take over a vote, or is still finishing its work. */
function needsVoters(note: Note | null): boolean {
  if (note === null || note.phase === 'draining') return true;
  return note.phase === 'open' && note.address !== null;
}
