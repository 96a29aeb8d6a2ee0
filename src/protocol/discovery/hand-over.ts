/** Decides when a closing peer may end its links (rule 13.12). */

import type { MeshState } from '../model/configuration.ts';
import type { PeerId } from '../model/ids.ts';
import { type Note, votersIn } from './report.ts';

/** What the last look of a leaving voter has found at the unlinked addresses. */
export type Successor = 'unknown' | 'answers' | 'none';

export interface Departure {
  readonly self: PeerId;
  readonly state: MeshState;
  readonly hasQuorum: boolean;
  /** The linked peers, each with its note; `null` until the note has come. */
  readonly linked: ReadonlyMap<PeerId, Note | null>;
  readonly successor: Successor;
  /** When the work of this peer ended. */
  readonly endedAt: number;
  /** When this peer adopted the epoch of `state`. */
  readonly epochAt: number;
  /** When this peer got its vote; -Infinity if no member can be unknown to it. */
  readonly voteAt: number;
}

/** How long a peer waits for the answers of running peers. */
const graceMs = 1_000;

/** How long a voter without a successor waits for a silent address, or for its list. */
const searchMs = 5_000;

/** A vote may reach a peer as that peer begins to close, so a second change may be needed. */
const changesMax = 2;

/** @returns when the peer leaves unless something happens; a time in the past for at once */
export function leavesAt(departure: Departure): number {
  const { endedAt, epochAt, hasQuorum, linked, self, state, successor, voteAt } = departure;
  // Only a quorum can move a vote.
  if (!hasQuorum) return endedAt;
  const voters = votersIn(state);
  const until = (ms: number): number =>
    Math.min(Math.max(endedAt, epochAt) + ms, endedAt + changesMax * ms);
  if (!voters.includes(self)) {
    // Until then, a voter may propose this peer, or may not know that its vote has moved.
    const isDismissed = voters.every((it) => !linked.has(it) || linked.get(it)?.dismisses);
    return isDismissed ? endedAt : until(graceMs);
  }
  const { configuration } = state;
  const target = state.target ?? configuration;
  // A silent peer with entries delays a change by one lease (rule 12.11).
  const changeMs = Math.max(configuration.leaseMs, target.leaseMs) + graceMs;
  if (![...linked.values()].some(needsVoters) && successor !== 'answers') {
    // A new peer needs a moment to link.
    if (successor === 'unknown') return until(Math.min(searchMs, changeMs));
    // The members dial a voter only when they hear of it, so a new voter cannot know them yet.
    if (state.target !== null) return until(graceMs);
    return Math.min(Math.max(endedAt, voteAt + graceMs), until(graceMs));
  }
  // Even one of three voters waits, because a linked voter may have failed without a sign.
  return until(changeMs);
}

/** Whether a peer can take a vote, or still finishes its work. */
function needsVoters(note: Note | null): boolean {
  if (note === null || note.phase === 'draining') return true;
  return note.phase === 'open' && note.address !== null;
}
