/** The options of the core. The creator of a node completes, checks and freezes them. */

import type { AgreementState, MeshOptions } from './configuration.ts';
import type { Incarnation, PeerId, Stamp } from './ids.ts';

export type { MeshOptions };

/** Options for a node, including the mesh-wide options that all peers share. */
export interface NodeOptions extends MeshOptions {
  readonly id: PeerId;
  /** Number that must increase each time the peer starts. */
  readonly incarnation: Incarnation;
  /**
   * How long a claim (a lock request) waits for a quorum to respond before it fails, in
   * milliseconds. See rule 5.6 in docs/internals/protocol.md. For an exception, see `discovery`.
   */
  readonly prepareTimeoutMs: number;
  /**
   * How long a claim waits before checking for a deadlock, in milliseconds. Applies only to claims
   * that set `holding`. See rule 9.1 in docs/internals/protocol.md.
   */
  readonly deadlockProbeMs: number;
  /**
   * How far a hybrid logical clock may run ahead of the wall clock, in milliseconds. See rule 2.1
   * in docs/internals/protocol.md.
   */
  readonly maxClockAheadMs: number;
  /**
   * The hybrid clock value that was read from the state file at startup. Use 0 for a new file, and
   * `null` if there is no state file. See rule 7.5 in docs/internals/protocol.md.
   */
  readonly durableMark: Stamp | null;
  /**
   * The previous value of the hybrid clock, if the clock ran too far ahead and had to be set back.
   * See rule 7.6 in docs/internals/protocol.md.
   */
  readonly setBackFrom?: Stamp;
  /**
   * Settings for a peer that keeps the same ID across restarts. When this is set, the mesh-wide
   * options describe the configuration that this peer wants the mesh to adopt. See section 16 of
   * docs/internals/protocol.md.
   */
  readonly fixedIds?: FixedIdsOptions;
  /**
   * Saved state of the mesh configuration. It comes from the state file, or from the `Node` that
   * this one replaces after an internal restart. See rules 12.16 and 16.9 in
   * docs/internals/protocol.md.
   */
  readonly kept?: AgreementState;
  /**
   * Settings for a peer that uses `discover`. When this is set, the driver must resubmit any `wait`
   * claim that fails with `no-quorum`. See rule 13.15 in docs/internals/protocol.md.
   */
  readonly discovery?: DiscoveryStart;
  readonly limits: Limits;
  /**
   * Name prefix that identifies `runOnce` results among the stored records. These results can use
   * at most half of `limits.recordsMax` and half of `limits.recordBytesMax` (see rule 14.9 in
   * docs/internals/protocol.md). Older traces do not include this option.
   */
  readonly resultPrefix?: string;
}

export interface FixedIdsOptions {
  /** The url of each of `voters`, or `''`. Other peers receive them. */
  readonly addresses: readonly string[];
  /** Whether the voters of an earlier mesh may dial this peer (rule 16.6). */
  readonly listens: boolean;
}

/** How a core enters the mesh of `kept`. */
export interface DiscoveryStart {
  /** The hybrid clock starts at least here (rule 13.7). */
  readonly clock: Stamp;
  /** Whether this core opens the mesh. It has forgotten no vote, so it needs no recovery. */
  readonly isFounder: boolean;
  /** For a founder: whether it gathers locks, and votes only after `open` (rule 13.17). */
  readonly gathers?: boolean;
  /** For a member: whether its founder gathers, and so takes claims early (rule 13.17). */
  readonly follows?: boolean;
  /** For a founder: the peers of earlier meshes, which may bring records (rule 14.7). */
  readonly survivors?: readonly PeerId[];
}

/** The options that the parts of a core may read. The others belong to `VoterSet`. */
export type CoreOptions = Omit<NodeOptions, 'voters' | 'quorum' | 'replicas' | 'kept'>;

/** A bound for everything that grows. */
export interface Limits {
  /** Claims of this peer that may be undecided or held at once. */
  readonly claimsMax: number;
  /** Entries a voter keeps in all. */
  readonly entriesMax: number;
  /** Entries a voter keeps for one resource. */
  readonly waitersMax: number;
  /** A voter votes for an entry with at most this many conflicting ones ahead (rule 4.2). */
  readonly lookAhead: number;
  /** Endings of other peers' rounds a coordinator remembers (rule 5.2). */
  readonly endingsMax: number;
  /** Buckets in which a voter keeps the ended-tokens of resources without entries (rule 4.8). */
  readonly idleResourcesMax: number;
  /** Elections of which a voter tells one peer (rule 8.7). */
  readonly electionsMax: number;
  /** Records that a peer keeps, and the size of their names and values (rule 14.9). */
  readonly recordsMax?: number;
  readonly recordBytesMax?: number;
}

export const defaultLimits: Required<Limits> = Object.freeze({
  claimsMax: 100_000,
  electionsMax: 10_000,
  endingsMax: 10_000,
  entriesMax: 1_000_000,
  idleResourcesMax: 10_000,
  lookAhead: 8,
  recordBytesMax: 64 * 1_024 * 1_024,
  recordsMax: 100_000,
  waitersMax: 10_000,
});
