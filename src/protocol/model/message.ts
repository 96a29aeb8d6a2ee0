/**
 * The messages between peers (protocol.md, section 3), as immutable data. `round` is always the
 * coordinator's own number for the round. The link identifies the coordinator, so no peer can act
 * on another peer's round.
 */

import type { Configuration, MeshState } from './configuration.ts';
import type {
  Generation,
  Incarnation,
  LeaseTimeMs,
  LookNumber,
  PeerId,
  RoundId,
  RoundNumber,
  SessionNumber,
  Stamp,
} from './ids.ts';
import type { RecordSlot, StoredRecord } from './record.ts';

export type Mode = 'exclusive' | 'shared';

export interface Resource {
  readonly name: string;
  readonly mode: Mode;
}

/** Behind a holder, a claim waits, fails (`try`), or steals (rule 8.8; exclusive names only). */
export type Patience = 'wait' | 'try' | 'steal';

/** A conflicting committed round, as a voter reports it. */
export interface Holder {
  readonly peer: PeerId;
  /** The time since the voter learned of the grant. */
  readonly heldForMs: number;
}

/** The first message on every link, in both directions. */
export interface Hello {
  readonly type: 'hello';
  readonly incarnation: Incarnation;
  /** The receiver's session at the sender, until a STATE names another (6.1). A member sends 0. */
  readonly session: SessionNumber;
  /** Whether the sender is a voter in recovery, which waits for SETTLED (rule 7.2). */
  readonly recovering: boolean;
}

/** The sender's state, and its part in the agreement. Sent again at each change (rule 12.2). */
export interface State extends MeshState {
  readonly type: 'state';
  /** The sender accepts no smaller ballot in this epoch (rule 12.9). */
  readonly promised: number;
  /** Whether the sender has accepted the target, with any ballot (rule 12.11). */
  readonly isBound: boolean;
  /** Whether the sender has accepted this ballot. */
  readonly hasAccepted: boolean;
  /** Whether the sender's locks are valid in both configurations (rule 12.6). */
  readonly hasAcknowledged: boolean;
  /** As in HELLO. It changes when the sender becomes a voter or a member (rule 12.14). */
  readonly session: SessionNumber;
  readonly fixed?: FixedReport;
}

/** What a peer with fixed ids adds to its STATE (section 16). */
export interface FixedReport {
  /** The sender's own options (rule 16.1). */
  readonly wish: Configuration;
  /** Whether the sender is in recovery, and is a voter by its state or by its wish. */
  readonly isRecovering: boolean;
  /** Whether the sender would found its wish anew (rule 16.7). */
  readonly isStranded: boolean;
  /** Whether the sender has saved all that it reports, or has no state file (rule 16.9). */
  readonly isSaved: boolean;
  /** Whether each session with an entry at the sender has acknowledged (rule 16.12). */
  readonly isDrained: boolean;
}

/** Lists the live rounds from `first` to `last`. The other rounds in that range have ended. */
export interface Live {
  readonly type: 'live';
  readonly first: RoundNumber;
  readonly last: RoundNumber;
  readonly rounds: readonly RoundNumber[];
}

/** All rounds are sent. Only the held rounds among them still count votes from before a restart. */
export interface Settled {
  readonly type: 'settled';
  /** The restarted voter's incarnation. */
  readonly incarnation: Incarnation;
}

/** The sender has left recovery, and votes from now on. */
export interface Recovered {
  readonly type: 'recovered';
}

/** Requests a vote. */
export interface Prepare {
  readonly type: 'prepare';
  readonly round: RoundNumber;
  readonly resources: readonly Resource[];
  readonly ticket: Stamp;
  readonly token: Stamp;
  /** Whether the round is already granted, for example if it is sent again on a new link. */
  readonly committed: boolean;
  readonly patience: Patience;
  /** How long the claim may be held after its grant; Infinity for no limit. */
  readonly maxHoldMs: number;
  /**
   * Whether the lock may be cached, so the voter must send CONTENDED (rule 8.3). For an undecided
   * stealing round: whether a quorum has recorded the round (rule 8.8).
   */
  readonly lingers: boolean;
  /** The leader's value in an election, or `null` (rule 8.7). */
  readonly value: string | null;
}

/** Reserves the resources for the round and token, once every round in `after` has ended. */
export interface Vote {
  readonly type: 'vote';
  readonly round: RoundNumber;
  readonly generation: Generation;
  readonly token: Stamp;
  readonly after: readonly RoundId[];
  /** The token must be greater than this for the claim to be granted. */
  readonly floor: Stamp;
}

/** Refuses a round. An earlier vote for the round stays valid. */
export interface Refuse {
  readonly type: 'refuse';
  readonly round: RoundNumber;
  /** `busy`: a non-blocking claim would wait. `overloaded`: the voter is full. */
  readonly reason: 'busy' | 'overloaded';
  readonly holders: readonly Holder[];
}

/** The voter has recorded the round, and does not vote for it yet. */
export interface Queued {
  readonly type: 'queued';
  readonly round: RoundNumber;
  /** How many other rounds its longest queue has; 0 if no conflicting round is ahead. */
  readonly ahead: number;
  readonly holders: readonly Holder[];
  /** For a stealing round, no held round ahead has a greater token (rule 8.8). Otherwise 0. */
  readonly floor: Stamp;
}

/** Requests the vote of an undecided round back, for a round of higher priority. */
export interface Inquire {
  readonly type: 'inquire';
  readonly round: RoundNumber;
  readonly generation: Generation;
}

/** Another round waits behind a round that may be cached. */
export interface Contended {
  readonly type: 'contended';
  readonly round: RoundNumber;
}

/** A stealing claim needs the resources of this round. */
export interface Revoke {
  readonly type: 'revoke';
  readonly round: RoundNumber;
  /** The stealing round's token. A lock with a greater token was granted later, and stays held. */
  readonly token: Stamp;
}

/** Returns a vote, so that the voter can move the round back in its queue. */
export interface Yield {
  readonly type: 'yield';
  readonly round: RoundNumber;
  readonly generation: Generation;
}

/** The round is granted. */
export interface Commit {
  readonly type: 'commit';
  readonly round: RoundNumber;
  readonly token: Stamp;
}

/** The round has ended, and was never granted. */
export interface Abort {
  readonly type: 'abort';
  readonly round: RoundNumber;
}

/** The round was granted, and has ended. */
export interface Release {
  readonly type: 'release';
  readonly round: RoundNumber;
  readonly token: Stamp;
}

/** Asks another coordinator for the RELEASE or ABORT of its round (rule 10.4). */
export interface Watch {
  readonly type: 'watch';
  /** The incarnation that began the round. */
  readonly incarnation: Incarnation;
  readonly round: RoundNumber;
}

/** Queries the entries of a voter (rule 10.5). */
export interface Look {
  readonly type: 'look';
  readonly look: LookNumber;
  /** `null` for all names. */
  readonly name: string | null;
}

/** A round as a voter knows it. */
export interface RoundInfo {
  readonly peer: PeerId;
  readonly incarnation: Incarnation;
  readonly round: RoundNumber;
  /** The resources of the round. A query for one name reports only that name. */
  readonly resources: readonly Resource[];
  /** The time since the voter learned of the grant; `null` for a waiting round. */
  readonly heldForMs: number | null;
  readonly ticket: Stamp;
  readonly token: Stamp;
  /** Whether the round steals and still waits (rule 8.8). */
  readonly isStealing: boolean;
}

/** One part of a voter's answer to a query. */
export interface View {
  readonly type: 'view';
  readonly look: LookNumber;
  readonly sights: readonly RoundInfo[];
  readonly isLast: boolean;
  /** Whether the voter has more rounds than it reports. */
  readonly isCut: boolean;
}

/** Starts or stops a voter's reports of an election's leader (rule 8.7). */
export interface Observe {
  readonly type: 'observe';
  readonly name: string;
  readonly isOn: boolean;
}

/** The leader of an election. */
export interface Leading {
  readonly peer: PeerId;
  readonly value: string;
}

/** Reports the leader that the voter knows to an observer (rule 8.7). */
export interface Leader {
  readonly type: 'leader';
  readonly name: string;
  /** The leader's token. Without a leader: the token that is known to have ended, or 0. */
  readonly token: Stamp;
  readonly leader: Leading | null;
}

/** A claim on a probe's path. Each claim waits for the caller of the next claim (rule 9.3). */
export interface Hop {
  readonly peer: PeerId;
  readonly incarnation: Incarnation;
  /** The round of the claim that waits. */
  readonly round: RoundNumber;
  /** The round that the previous claim waits for: `round`, or a round that the caller holds. */
  readonly via: RoundNumber;
  /** The voter that found that the previous claim waits for `via`. */
  readonly voter: PeerId;
  /** Some names of `via`, or none if `via` is `round`. `wants` has some names of `round`. */
  readonly holds: readonly string[];
  readonly wants: readonly string[];
}

/** The state of a search for a cycle (rules 9.1 to 9.4). */
export interface ProbePath {
  /** The round that began the probe. `ticket` belongs to this round. */
  readonly origin: RoundId;
  readonly ticket: Stamp;
  readonly attempt: number;
  /** The path so far. If `passed` is less than its length, the probe is on its second lap. */
  readonly path: readonly Hop[];
  /** How many claims of the path have been passed. */
  readonly passed: number;
}

/** Asks a voter to forward the probe to the rounds that this round waits for. */
export interface Probe extends ProbePath {
  readonly type: 'probe';
  readonly round: RoundNumber;
}

/** Forwards a probe: its last claim waits for this round. */
export interface Chase extends ProbePath {
  readonly type: 'chase';
  readonly round: RoundNumber;
  /** Whether all resources of the round are shared at this voter. */
  readonly isShared: boolean;
}

/** Asks a voter for a record, and for a promise (rule 14.3). */
export interface Read {
  readonly type: 'read';
  readonly request: number;
  readonly name: string;
  /** The token of the reader's lock; 0 from a shared reader, which asks for no promise. */
  readonly token: Stamp;
}

/** Asks a peer to keep a record. Only a voter answers. */
export interface Write {
  readonly type: 'write';
  /** 0 if a voter passes the write on (rule 14.7). */
  readonly request: number;
  readonly name: string;
  readonly record: StoredRecord;
}

/** A voter's answer to READ or WRITE. */
export interface RecordAnswer {
  readonly type: 'record';
  readonly request: number;
  /**
   * - `stale`: the voter has promised a greater token.
   * - `full`: it has no room (rule 14.9).
   * - `copy`: as `ok`, but the voter has got a COPY of the record since its last WRITE (rule 14.2).
   */
  readonly outcome: 'ok' | 'stale' | 'full' | 'copy';
  /** For a READ, the voter's record. */
  readonly record: StoredRecord | null;
  /** Whether a peer of version 2 may hold locks at this voter (rule 14.10). */
  readonly hasOldPeer: boolean;
}

/** The mesh uses records. The receiver repeats the requests that the sender has not answered. */
export interface Offer {
  readonly type: 'offer';
  /** Whether the mesh begins to use records now, so that no voter has any to copy (14.11). */
  readonly isFirst: boolean;
}

/** Asks for all records of the receiver (rule 14.5). */
export interface Fetch {
  readonly type: 'fetch';
}

/** Some records and promises of the sender (rules 14.5, 14.6). */
export interface Copy {
  readonly type: 'copy';
  readonly slots: readonly RecordSlot[];
  /** Set on the last answer to a FETCH. `partial`: the sender may have forgotten records too. */
  readonly ends: 'partial' | 'complete' | null;
}

/** A COPY has arrived, and the next one may follow. */
export interface Copied {
  readonly type: 'copied';
}

/** The messages of section 14. Only links of version 3 carry them. */
export type RecordMessage = Read | Write | RecordAnswer | Offer | Fetch | Copy | Copied;

/** From a coordinator to a voter. */
export type CoordinatorMessage =
  | Settled
  | Live
  | Prepare
  | Yield
  | Commit
  | Abort
  | Release
  | Observe
  | Probe;

/** From a voter to a coordinator. */
export type VoterMessage =
  | Vote
  | Refuse
  | Queued
  | Inquire
  | Contended
  | Revoke
  | View
  | Leader
  | Chase;

export type Message =
  | Hello
  | State
  | Recovered
  | Watch
  | Look
  | CoordinatorMessage
  | VoterMessage
  | RecordMessage;

/** The unit that a link carries. A frame without messages only renews the leases. */
export interface Frame {
  /** 1, 2, 3, … on each link; a gap or a repeat closes it (rule 3.2). */
  readonly sequence: number;
  /** The sender's lease clock. */
  readonly stamp: LeaseTimeMs;
  /** The newest `stamp` that the sender has received on this link, or 0. */
  readonly echo: LeaseTimeMs;
  /** The sender's hybrid clock. */
  readonly clock: Stamp;
  readonly messages: readonly Message[];
}

/** Whether a message belongs to section 14. */
export function isRecordMessage(message: Message): message is RecordMessage {
  switch (message.type) {
    case 'read':
    case 'write':
    case 'record':
    case 'offer':
    case 'fetch':
    case 'copy':
    case 'copied':
      return true;
    default:
      return false;
  }
}

/** The greatest stamp that a message carries; 0 if it carries none. */
export function latestStamp(message: Message): number {
  switch (message.type) {
    case 'prepare':
      return Math.max(message.ticket, message.token);
    case 'vote':
      return Math.max(message.token, message.floor);
    case 'queued':
      return message.floor;
    case 'commit':
    case 'release':
    case 'revoke':
    case 'leader':
    case 'read':
      return message.token;
    case 'write':
    case 'record':
      return message.record?.token ?? 0;
    case 'copy':
      return Math.max(0, ...message.slots.flatMap((it) => [it.promised, it.record?.token ?? 0]));
    case 'probe':
    case 'chase':
      return message.ticket;
    case 'view':
      return message.sights.reduce((most, { ticket, token }) => Math.max(most, ticket, token), 0);
    default:
      return 0;
  }
}
