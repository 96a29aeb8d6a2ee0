/** The inputs of a node. The driver passes the current time with each input. */

import type { Configuration } from './configuration.ts';
import type { ClaimId, Incarnation, LookNumber, PeerId, Stamp, TimeMs, WallMs } from './ids.ts';
import type { Frame, Patience, Resource } from './message.ts';
import type { Precedence } from './precedence.ts';
import type { RecordContent, RecordSlot } from './record.ts';

/** The current readings of the peer's two clocks, in milliseconds. */
export interface Time {
  /** The monotonic clock. */
  readonly now: TimeMs;
  /** The wall clock, which may jump forward or backward. */
  readonly wall: WallMs;
}

/** Makes a claim. The node answers once, with `granted` or `failed`. */
export interface Acquire {
  readonly type: 'acquire';
  readonly claim: ClaimId;
  /** One or more, with distinct names. */
  readonly resources: readonly Resource[];
  /** `steal` requires `allowSteal`. */
  readonly patience: Patience;
  /** How long the claim may wait; Infinity for no limit. */
  readonly timeoutMs: number;
  /** How long the claim may be held; Infinity for no limit. */
  readonly maxHoldMs: number;
  /** How long to cache the released lock, or 0. Ignored if `maxHoldMs` is finite (rule 8.2). */
  readonly lingerMs: number;
  /** The value for an election on one exclusive name, or `null`. Prevents caching (rule 8.7). */
  readonly value: string | null;
  /** The claims that the caller holds while this claim waits (rule 9.1). */
  readonly holding?: readonly ClaimId[];
  /** Set if `holding` is only a guess (rule 9.5). */
  readonly isGuess?: true;
  /** For "any of several": all its claims. The first grant releases the others (section 8). */
  readonly alternatives?: readonly ClaimId[];
}

/** Ends a waiting or held claim. No later output names it. An unknown claim is ignored. */
export interface ReleaseClaim {
  readonly type: 'release';
  readonly claim: ClaimId;
}

/** Requests the output `wanted` when the held lock becomes contended (rule 8.6). */
export interface Heed {
  readonly type: 'heed';
  readonly claim: ClaimId;
}

/** Queries the voters. The node answers once, with `looked` (rule 10.5). */
export interface LookAround {
  readonly type: 'look';
  readonly look: LookNumber;
  /** `null` for all names. */
  readonly name: string | null;
}

/** Makes a held claim shared (rule 8.9). Not allowed for a leader's claim (rule 8.7). */
export interface Downgrade {
  readonly type: 'downgrade';
  readonly claim: ClaimId;
}

/** Requests the output `leader` for an election (rule 8.7). */
export interface ObserveElection {
  readonly type: 'observe';
  readonly name: string;
  /** The node does not report earlier leaders, which have smaller tokens. */
  readonly floor: Stamp;
}

export interface UnobserveElection {
  readonly type: 'unobserve';
  readonly name: string;
}

/**
 * Reads a record for a held claim on that name (rule 14.2). The node answers once, with `recorded`,
 * unless the claim ends or makes another request first.
 */
export interface ReadRecord {
  readonly type: 'read';
  readonly claim: ClaimId;
  readonly name: string;
}

/** Writes a record with the token of a held claim. The node answers as for `read`. */
export interface WriteRecord extends RecordContent {
  readonly type: 'write';
  readonly claim: ClaimId;
  readonly name: string;
}

/** Gives a new node the records of the last node of its process (rule 14.7). */
export interface InheritRecords {
  readonly type: 'inherit';
  readonly slots: readonly RecordSlot[];
}

/**
 * Asks the voters whether they have a later record than this peer, without a lock (rule 14.12).
 * The node answers with `peeked`, unless too many voters stay silent.
 */
export interface PeekRecord {
  readonly type: 'peek';
  /** Chosen by the caller. */
  readonly peek: number;
  readonly name: string;
}

export type RecordCall = ReadRecord | PeekRecord | WriteRecord | InheritRecords;

/** The first input of a node: the locks that the last node of its process held (rule 13.17). */
export interface Carry {
  readonly type: 'carry';
  readonly locks: readonly CarriedLock[];
  /** At least the serial of each record that the last node wrote (rule 14.1). */
  readonly serial: number;
}

/** A founder that gathers has the locks of all peers, and begins to vote (rule 13.17). */
export interface Open {
  readonly type: 'open';
  /** At least every token of the earlier meshes. */
  readonly clock: Stamp;
  /** The peers of earlier meshes, which may bring records (rule 14.7). */
  readonly survivors: readonly PeerId[];
}

/** The address of a survivor refuses, so it brings no records. Its locks stay (rule 14.7). */
export interface SurvivorEnded {
  readonly type: 'survivor-ended';
  readonly peer: PeerId;
}

/**
 * Renews the votes that no voter can take back (rule 13.21): those of exited voters, and the
 * orphaned locks of a peer that has announced a mesh itself. Repeats like a heartbeat.
 */
export interface Renew {
  readonly type: 'renew';
  /** The voters whose processes have provably exited. */
  readonly exited: readonly PeerId[];
}

export interface CarriedLock extends Pick<Acquire, 'claim' | 'resources' | 'value'> {
  readonly token: Stamp;
  /** By the monotonic clock; Infinity for no limit. */
  readonly maxHoldUntil: TimeMs;
  /** Its deadline in the last core, by the monotonic clock. A trace of 0.2.0 has none. */
  readonly validUntil?: TimeMs;
  /** Whether no earlier mesh can ever grant a conflicting lock (rule 13.21). */
  readonly isOrphan?: boolean;
  /** Whether the holder still waits for the output `wanted`. */
  readonly isWatched: boolean;
}

/**
 * Asks the mesh to change to this configuration. The node answers once, with `proposed`. Each
 * process of such a mesh needs an id that no earlier process had (section 12).
 */
export interface Propose {
  readonly type: 'propose';
  /** Valid like the options of a node, and with an address for each voter. */
  readonly configuration: Configuration;
}

/** An authenticated link is open. It replaces any earlier link to that peer. */
export interface LinkUp {
  readonly type: 'link-up';
  readonly peer: PeerId;
  readonly incarnation: Incarnation;
  /** The version of the wire that both ends speak on this link; 2 by default (rule 4.11). */
  readonly version?: number;
}

/** A link has closed. Its frames in transit are lost. */
export interface LinkDown {
  readonly type: 'link-down';
  readonly peer: PeerId;
}

/** A process has provably ended. This voter frees its locks at the next `wake` (rule 13.16). */
export interface PeerEnded {
  readonly type: 'peer-ended';
  readonly peer: PeerId;
}

/** A peer was refused for its mesh options (rule 7.7). Repeats while that peer runs. */
export interface OptionsDiffer {
  readonly type: 'options-differ';
  readonly peer: PeerId;
  readonly incarnation: Incarnation;
  readonly leaseMs: number;
  /** `null` if the peer's own options make it a member. */
  readonly precedence: Precedence | null;
  /** The longest time until this input repeats, if the peer still runs. */
  readonly againInMs: number;
}

/** A frame has arrived on the current link to a peer. */
export interface FrameArrived {
  readonly type: 'frame';
  readonly peer: PeerId;
  readonly frame: Frame;
}

/** Ends a turn: sends one frame per link. If `unsent` stays true, flush again in a later turn. */
export interface Flush {
  readonly type: 'flush';
  /** The peers whose links are full. Their messages continue to wait (rule 3.6). */
  readonly full?: readonly PeerId[];
}

/** The peer is about to close, and keeps no cached locks from now on. */
export interface Retire {
  readonly type: 'retire';
}

/** Time has passed. An early, late or repeated wake is harmless. */
export interface Wake {
  readonly type: 'wake';
}

/** The mark that a `persist` output asked for is durable. */
export interface Persisted {
  readonly type: 'persisted';
  readonly mark: Stamp;
}

/** What a `save` output asked for is durable. */
export interface Saved {
  readonly type: 'saved';
  readonly number: number;
}

/** The inputs that come from the application. */
export type Call =
  | Acquire
  | ReleaseClaim
  | Heed
  | Downgrade
  | ObserveElection
  | UnobserveElection
  | LookAround
  | Retire;

/** An input that the driver passes to a node. */
export type Input =
  | Call
  | RecordCall
  | Propose
  | LinkUp
  | LinkDown
  | PeerEnded
  | Carry
  | Open
  | SurvivorEnded
  | Renew
  | OptionsDiffer
  | FrameArrived
  | Flush
  | Wake
  | Persisted
  | Saved;
