/** Types and comparisons for a mesh's configuration and changes to it (protocol section 12). */

import { hashOfText } from './hash.ts';
import type { PeerId } from './ids.ts';

/** Maximum number of voters in a configuration and its target combined. */
export const votersMax = 32;

/** The options that all peers of a mesh share. */
export interface MeshOptions {
  /** Whether stealing claims are allowed (rule 8.8). */
  readonly allowSteal: boolean;
  /** How long an unresponsive peer keeps its votes and entries, in milliseconds (rule 6.1). */
  readonly leaseMs: number;
  /** The greatest relative difference between the rates of two monotonic clocks (0.01 = 1 %). */
  readonly maxClockDrift: number;
  /** Whether peers that are not voters may acquire locks (rule 7.3). */
  readonly members: boolean;
  /** Number of votes needed for a grant: more than half of a resource's voters, at most all. */
  readonly quorum: number;
  /** Number of voters in each resource's group: all voters, or an odd number (rule 10.1). */
  readonly replicas: number;
  /** The configured voters, sorted and without duplicates. */
  readonly voters: readonly PeerId[];
}

export interface Configuration extends MeshOptions {
  /** Each voter's URL or `''`, in the order of `voters`. Empty if each peer uses its own list. */
  readonly addresses: readonly string[];
}

/** The configuration state that all peers eventually agree on (rules 12.1 to 12.3). */
export interface MeshState {
  /** The mesh's identifier: its first configuration's hash, or with `discover` a random number. */
  readonly origin: number;
  /** Counter that increases with each decided change. It starts at 0, or at 1 with `discover`. */
  readonly epoch: number;
  /** The configuration in force. */
  readonly configuration: Configuration;
  /** The ballot of the newest proposal of this epoch; 0 if there is none. */
  readonly ballot: number;
  /** The proposed configuration. A peer that has a target is in joint consensus. */
  readonly target: Configuration | null;
  /**
   * With fixed IDs only: the clock stamp of the bootstrap, or 0 if this state is just a starting
   * peer's desired configuration (rule 16.2).
   */
  readonly foundedAt?: number;
  /** With fixed IDs only: the ballot that decided this epoch, or 0 at epoch 0. */
  readonly decidedAt?: number;
}

/** The Paxos state that each voter in force must remember during an epoch (rules 12.9, 12.11). */
export interface AgreementState {
  readonly state: MeshState;
  /** The greatest ballot that this voter has promised. It accepts no smaller ballot. */
  readonly promised: number;
  /** Whether this voter has accepted the target, with any ballot. */
  readonly isBound: boolean;
}

/**
 * Returns a peer's initial state.
 * @param addresses given only for a peer with fixed IDs, whose initial state is its desired
 * configuration (rule 16.1)
 */
export function firstState(options: MeshOptions, addresses?: readonly string[]): MeshState {
  const { allowSteal, leaseMs, maxClockDrift, members, quorum, replicas, voters } = options;
  const mesh = { allowSteal, leaseMs, maxClockDrift, members, quorum, replicas, voters };
  const configuration = { ...mesh, addresses: addresses ?? [] };
  const state = { origin: hashOf(mesh), epoch: 0, configuration, ballot: 0, target: null };
  return addresses === undefined ? state : { ...state, foundedAt: 0, decidedAt: 0 };
}

/** Copies only the `MeshState` fields from a message or an output. */
export function copyMeshState(source: MeshState): MeshState {
  const { origin, epoch, configuration, ballot, target, foundedAt, decidedAt = 0 } = source;
  const state = { origin, epoch, configuration, ballot, target };
  return foundedAt === undefined ? state : { ...state, foundedAt, decidedAt };
}

export function isBootstrapped({ foundedAt }: MeshState): boolean {
  return foundedAt !== 0;
}

export function isSameBootstrap(one: MeshState, other: MeshState): boolean {
  if (one.foundedAt !== other.foundedAt) return false;
  return one.foundedAt === undefined || one.origin === other.origin;
}

/**
 * Returns whether two states are in the same epoch. At epoch 0, the bootstrap stamps may differ,
 * because voters can bootstrap equal options concurrently (rule 16.2).
 */
export function isSameEpoch(one: MeshState, other: MeshState): boolean {
  if (one.epoch !== other.epoch) return false;
  return isSameBootstrap(one, other) || (one.epoch === 0 && one.origin === other.origin);
}

/** Returns the stamp of the latest bootstrap, decision or proposal. */
export function lastChangeOf({ ballot, decidedAt = 0, foundedAt = 0 }: MeshState): number {
  return Math.max(ballot, decidedAt, foundedAt);
}

/** Returns whether no configuration change has ever been proposed. */
export function isFirstState({ epoch, ballot }: MeshState): boolean {
  return epoch === 0 && ballot === 0;
}

/** Returns a positive number if `one` is newer, and 0 for equal states (rules 12.2, 16.2). */
export function compareStates(one: MeshState, other: MeshState): number {
  if (isSameBootstrap(one, other)) return one.epoch - other.epoch || one.ballot - other.ballot;
  const byBootstrap = (one.foundedAt ?? 0) - (other.foundedAt ?? 0) || one.origin - other.origin;
  return lastChangeOf(one) - lastChangeOf(other) || byBootstrap;
}

/** Hashes the mesh options. Addresses are excluded because they may differ by peer (rule 12.2). */
export function hashOf(options: MeshOptions): number {
  return hashOfText(textOf(options)) >>> 0;
}

/** Returns whether two sets of mesh options are equal, ignoring addresses. */
export function isSameOptions(one: MeshOptions, other: MeshOptions): boolean {
  return textOf(one) === textOf(other);
}

export function isSameConfiguration(
  one: Configuration | null,
  other: Configuration | null,
): boolean {
  if (one === null || other === null) return one === other;
  return isSameOptions(one, other) && one.addresses.join(' ') === other.addresses.join(' ');
}

/** Serializes the options for hashing. Peers compare the hash, so this format must never change. */
function textOf(options: MeshOptions): string {
  const { allowSteal, leaseMs, maxClockDrift, members, quorum, replicas, voters } = options;
  return JSON.stringify([voters, quorum, replicas, leaseMs, maxClockDrift, members, allowSteal]);
}
