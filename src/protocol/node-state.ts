/** What a node tells of its state, to the explorer and to reports. */

import type { ChangesSnapshot } from './change/changes.ts';
import type { CoordinatorSnapshot } from './coordinator/coordinator.ts';
import type { LinksSnapshot } from './links/link-table.ts';
import type { LeaseTimeMs, Stamp } from './model/ids.ts';
import type { Slots } from './model/voter-set.ts';
import type { RecordsSnapshot } from './records/records.ts';
import type { RecoverySnapshot } from './voter/recovery.ts';
import type { VoterSnapshot } from './voter/voter.ts';

/**
 * The whole state of a node as plain data. Its times are relative to the time of the snapshot. Its
 * fields are opaque: they follow the inner structure of the core, and change with it.
 */
export interface NodeSnapshot extends LinksSnapshot {
  readonly clock: Stamp;
  /** The lease clock itself is absolute, because stamps in transit refer to it. */
  readonly lease: LeaseTimeMs;
  readonly steppedInMs: number;
  readonly leadMs: number;
  /** How much of the current turn has counted as listening time. */
  readonly countedMs: number;
  readonly voter: VoterSnapshot;
  readonly coordinator: CoordinatorSnapshot;
  readonly recovery: RecoverySnapshot | null;
  readonly persistAsked: Stamp;
  readonly slots: Slots;
  readonly changes: ChangesSnapshot;
  readonly records: RecordsSnapshot;
}

/** How many things a node keeps. */
export interface NodeSizes {
  /** The entries of the voter. */
  readonly entries: number;
  /** The voter's buckets of ended tokens. */
  readonly tracked: number;
  /** The sessions of the voter, its own included. */
  readonly sessions: number;
  /** The claims of this peer, cached locks included. */
  readonly rounds: number;
  /** The endings of rounds that the coordinator remembers. */
  readonly endings: number;
  /** The endings that its votes wait for. */
  readonly awaiting: number;
  /** The elections that this peer observes. */
  readonly elections: number;
  /** The elections that the voter reports, counted for each observer. */
  readonly observed: number;
}
