/**
 * What the driver of a core (driver.ts) tells of it.
 */

import type { ClaimId, Incarnation, PeerId, Stamp } from '../../protocol/model/ids.ts';
import type {
  Failure,
  LeaderView,
  Looked,
  Lost,
  UnlinkReason,
  VoterState,
} from '../../protocol/model/output.ts';
import type { Refusal } from '../links/refusal-reports.ts';

/** Nothing after `close`; a crash is the last. */
export interface DriverEvents {
  onGranted(claim: ClaimId, token: Stamp): void;
  onFailed(claim: ClaimId, failure: Failure): void;
  onLost(claim: ClaimId, reason: Lost['reason']): void;
  onWanted(claim: ClaimId): void;
  onLooked(looked: Looked): void;
  onLeader(name: string, leader: LeaderView | null): void;
  onVoter(voter: PeerId, state: VoterState): void;
  onQuorum(present: boolean): void;
  onLink(peer: PeerId, change: string): void;
  onRefused(refusal: Refusal): void;
  onUnlink(peer: PeerId, reason: UnlinkReason): void;
  /** A clock is this far ahead of the wall clock here: another peer's, or this peer's own. */
  onClockAhead(peer: PeerId, aheadMs: number): void;
  onStateFile(error: unknown): void;
  /** This voter gives way to one with other mesh options, and does not vote (rule 7.7). */
  onGivesWay(detail: string): void;
  onDuplicate(detail: string): void;
  onStale(newest: Incarnation): void;
  onCrash(error: unknown): void;
}
