/** The outputs of a node: requests and reports to its driver. */

import type { AgreementState, MeshState } from './configuration.ts';
import type { ClaimId, LookNumber, PeerId, RoundNumber, Stamp } from './ids.ts';
import type { Frame, Hop, Leading, RoundInfo } from './message.ts';
import type { StoredRecord } from './record.ts';

export interface Granted {
  readonly type: 'granted';
  readonly claim: ClaimId;
  readonly round: RoundNumber;
  readonly token: Stamp;
}

/** The claim was not granted, and will not be. */
export interface Failed {
  readonly type: 'failed';
  readonly claim: ClaimId;
  readonly failure: Failure;
}

/** A held claim has ended without a release. A loss is final. */
export interface Lost {
  readonly type: 'lost';
  readonly claim: ClaimId;
  /** `lease`: too few votes still count. `max-hold`: `maxHoldMs` has passed. `stolen`: rule 8.8. */
  readonly reason: 'lease' | 'max-hold' | 'stolen';
}

/** The held lock is contended. Reported once, after the input `heed` (rule 8.6). */
export interface Wanted {
  readonly type: 'wanted';
  readonly claim: ClaimId;
}

/** The result of `read` or `write`. The claim is still held. */
export interface Recorded {
  readonly type: 'recorded';
  readonly claim: ClaimId;
  /**
   * - `ok`: a quorum has `record`, or has no record.
   * - `stale`: a voter knows a greater token, or a shared reader cannot be sure of the record.
   *   Take the lock again, exclusively (rule 14.3).
   * - `full`: too many voters have no room (rule 14.9).
   * - `old-voters`: too many voters speak version 2 of the wire (rule 14.10).
   *
   * A write that fails may still take effect.
   */
  readonly outcome: 'ok' | 'stale' | 'full' | 'old-voters';
  readonly record: StoredRecord | null;
  /** Whether a peer of version 2 may hold locks (rule 14.10). */
  readonly hasOldPeer: boolean;
}

/** This voter has learned in recovery that it must copy records, or has all of them (14.5). */
export interface RecordsChanged {
  readonly type: 'records';
  readonly state: 'copying' | 'complete';
  /** The peers that did not answer for a lease. Records that only they have are lost. */
  readonly missing: readonly PeerId[];
}

/** A quorum has answered a `peek`, or no quorum is linked (rule 14.12). */
export interface Peeked {
  readonly type: 'peeked';
  readonly peek: number;
}

/** These voters have restarted, and the mesh may have lost records with them (rule 14.13). */
export interface RecordsForgotten {
  readonly type: 'forgotten';
  readonly voters: readonly PeerId[];
}

/** The result of a query (rule 10.5). */
export interface Looked {
  readonly type: 'looked';
  readonly look: LookNumber;
  /** Each round once, in the order of priority. */
  readonly sights: readonly RoundInfo[];
  /** The voters whose answer is missing or incomplete, sorted. */
  readonly unanswered: readonly PeerId[];
  /** Whether a voter has more rounds than it reported. */
  readonly isCut: boolean;
}

/** An observed election has a new leader, or no known leader (rule 8.7). */
export interface LeaderChanged {
  readonly type: 'leader';
  readonly name: string;
  readonly leader: LeaderView | null;
}

/** The leader of an election, as this peer sees it. */
export interface LeaderView extends Leading {
  readonly token: Stamp;
}

/** Send this frame on the current link to a peer. */
export interface SendFrame {
  readonly type: 'frame';
  readonly to: PeerId;
  readonly frame: Frame;
}

/** Close the link to a peer and open a new link. The node has already dropped the old link. */
export interface Unlink {
  readonly type: 'unlink';
  readonly peer: PeerId;
  readonly reason: UnlinkReason;
}

/**
 * `silent`: no fresh echo for a lease. `sequence`: a frame was lost or repeated. `clock-ahead`:
 * rule 2.1. `hello`: HELLO was out of order. `echo`: the echoed stamp was never sent. `slow`: too
 * many messages wait (rule 3.6). `stamp`: a message has a stamp beyond the clock of its frame.
 * `members`: neither peer is a voter (rule 12.14), or the mesh takes no members (rule 16.10).
 * `version`: rule 12.13. `mesh`: the peer has moved to unknown voters (rule 16.2).
 */
export type UnlinkReason =
  | 'silent'
  | 'sequence'
  | 'clock-ahead'
  | 'hello'
  | 'echo'
  | 'slow'
  | 'stamp'
  | 'members'
  | 'version'
  | 'mesh';

/**
 * A hybrid clock is too far ahead (rule 2.1). For another peer, `unlink` follows. For this peer,
 * start a new incarnation with `setBackFrom` and without the durable mark (rule 7.6).
 */
export interface ClockAhead {
  readonly type: 'clock-ahead';
  readonly peer: PeerId;
  /** The lead over this peer's wall clock. */
  readonly aheadMs: number;
}

export interface VoterChanged {
  readonly type: 'voter';
  readonly voter: PeerId;
  readonly state: VoterState;
}

/** A voter's state as this peer sees it. A `recovering` voter is linked, and casts no vote yet. */
export type VoterState = 'voting' | 'recovering' | 'unlinked';

/** `present` has changed: whether every group has a quorum of `voting` voters. */
export interface QuorumChanged {
  readonly type: 'quorum';
  readonly present: boolean;
}

/** This peer has adopted a newer state (rule 12.2). It must link to the voters of both parts. */
export interface ConfigurationChanged extends Omit<MeshState, 'origin'> {
  readonly type: 'configuration';
}

/** The result of `propose`. Without a failure, a quorum knows the configuration in force. */
export interface Proposed {
  readonly type: 'proposed';
  readonly failure: ProposalFailure | null;
}

/**
 * - `busy`: an earlier `propose` of this peer has no result yet.
 * - `not-a-voter`: only a voter may propose.
 * - `no-members`: one of the configurations has `members: false`.
 * - `too-many-voters`: both configurations together have more than 32.
 * - `old-version`: `peers` speak version 2 of the wire.
 * - `no-quorum`: too few voters in force vote. `peers` do not.
 * - `unreachable`: too few voters of the target are linked. `peers` are not.
 * - `timeout`: the change waits for `peers`. Only this failure leaves its result open.
 */
export interface ProposalFailure {
  readonly reason:
    | ('busy' | 'not-a-voter' | 'no-members' | 'too-many-voters')
    | ('old-version' | 'no-quorum' | 'unreachable' | 'timeout');
  readonly peers: readonly PeerId[];
}

/** Make this high-water mark durable, then answer with `persisted` (rule 7.5). */
export interface Persist {
  readonly type: 'persist';
  readonly mark: Stamp;
}

/** Keep this for the option `kept` of the next start, then answer with `saved` (rule 16.9). */
export interface Save {
  readonly type: 'save';
  readonly kept: AgreementState;
  /** If this is 0, write it with the next mark, and do not answer. */
  readonly number: number;
}

/** An action for the driver to perform, or an event for it to report. */
export type Output =
  | Granted
  | Failed
  | Lost
  | Wanted
  | Recorded
  | Peeked
  | RecordsForgotten
  | RecordsChanged
  | Looked
  | LeaderChanged
  | SendFrame
  | Unlink
  | ClockAhead
  | VoterChanged
  | QuorumChanged
  | ConfigurationChanged
  | Proposed
  | Persist
  | Save;

export type Failure =
  | { readonly reason: 'timeout'; readonly standing: WaitReport }
  /** A non-blocking claim found a holder, or would have to wait. `standing` says for what. */
  | { readonly reason: 'busy'; readonly standing: WaitReport }
  /** In one group, fewer than a quorum of voters answered for `prepareTimeoutMs`. */
  | { readonly reason: 'no-quorum'; readonly standing: WaitReport }
  /** In one group, so many voters are full that no quorum remains. */
  | { readonly reason: 'overloaded'; readonly standing: WaitReport }
  /** The claim is the youngest of a cycle, and is the last in `cycle` (rule 9.4). */
  | { readonly reason: 'deadlock'; readonly cycle: readonly Hop[] }
  /** This peer has reached `claimsMax`. */
  | { readonly reason: 'claims-max' };

/** The state of a claim when it failed. */
export interface WaitReport {
  /** One answer for each voter of the claim, in the order of the voter set. */
  readonly voters: readonly VoterAnswer[];
  /** The claim needs a quorum in each of these groups (rule 10.2). */
  readonly groups: readonly GroupAsked[];
  /** The known holders that the claim waits for. */
  readonly holders: readonly KnownHolder[];
  /** The greatest number of rounds ahead at any voter, including the holders. */
  readonly ahead: number;
}

/** A group of voters, with the names of the claim that it decides on. */
export interface GroupAsked {
  readonly names: readonly string[];
  readonly voters: readonly PeerId[];
  /** Whether this peer has seen the quorum that the claim needs to begin (rules 5.1, 13.15). */
  readonly seen: boolean;
  /** Only during a change, because then the groups may differ in it (rule 12.4). */
  readonly quorum?: number;
}

export interface KnownHolder {
  readonly peer: PeerId;
  /** `null` if no voter reported the time. */
  readonly heldForMs: number | null;
}

/**
 * `yes`: the vote is effective. `behind`: the vote waits for other rounds. `queued`: recorded.
 * `busy`, `overloaded`: refused. `silent`: linked, no answer yet. `unasked`: linked, but the claim
 * has not begun (rules 5.1, 8.5). `unlinked`: unreachable.
 */
export interface VoterAnswer {
  readonly voter: PeerId;
  readonly answer:
    | ('yes' | 'behind' | 'queued' | 'busy' | 'overloaded')
    | ('silent' | 'unasked' | 'unlinked');
  /** Set if the voter records claims, but votes for none (rule 7.1). */
  readonly isRecovering?: boolean;
}
