/** The configuration of a mesh, and the state of its change (section 12). */

import { hashOfText } from './hash.ts';
import type { PeerId } from './ids.ts';

/** The voters of a configuration and of its target, together. */
export const votersMax = 32;

/** The options that all peers of a mesh share. */
export interface MeshOptions {
  /** Whether stealing claims are allowed (rule 8.8). */
  readonly allowSteal: boolean;
  /** How long a silent peer keeps its votes and entries, in milliseconds (rule 6.1). */
  readonly leaseMs: number;
  /** The greatest relative difference between the rates of two monotonic clocks (0.01 = 1 %). */
  readonly maxClockDrift: number;
  /** Whether peers outside the voter set may claim (rule 7.3). */
  readonly members: boolean;
  /** How many votes decide: more than half of a resource's voters, at most all of them. */
  readonly quorum: number;
  /** The size of a resource's group: all voters, or an odd number (rule 10.1). */
  readonly replicas: number;
  /** The configured voters, sorted, without repeats. */
  readonly voters: readonly PeerId[];
}

export interface Configuration extends MeshOptions {
  /** The url of each voter, in the order of `voters`, or `''`. Empty if each peer has its own. */
  readonly addresses: readonly string[];
}

/** What all peers come to agree on (rules 12.1 to 12.3). */
export interface MeshState {
  /** Names the mesh: the hash of its first configuration, or with `discover` a random number. */
  readonly origin: number;
  /** Rises by one with each decided change. It begins at 0, or with `discover` at 1. */
  readonly epoch: number;
  /** The configuration in force. */
  readonly configuration: Configuration;
  /** The ballot of the newest proposal of this epoch; 0 if there is none. */
  readonly ballot: number;
  /** The proposed configuration. A peer with a target is in *joint*. */
  readonly target: Configuration | null;
  /** Only with fixed ids: the stamp of the founding; 0 for the wish of a starting peer (16.2). */
  readonly foundedAt?: number;
  /** Only with fixed ids: the ballot that decided the epoch; 0 at epoch 0. */
  readonly decidedAt?: number;
}

/** What an old voter must not forget during an epoch (rules 12.9, 12.11). */
export interface AgreementState {
  readonly state: MeshState;
  /** This voter accepts no smaller ballot. */
  readonly promised: number;
  /** Whether this voter has accepted the target, with any ballot. */
  readonly isBound: boolean;
}

/** @param addresses only for a peer with fixed ids, whose first state is its wish (rule 16.1) */
export function firstState(options: MeshOptions, addresses?: readonly string[]): MeshState {
  const { allowSteal, leaseMs, maxClockDrift, members, quorum, replicas, voters } = options;
  const mesh = { allowSteal, leaseMs, maxClockDrift, members, quorum, replicas, voters };
  const configuration = { ...mesh, addresses: addresses ?? [] };
  const state = { origin: hashOf(mesh), epoch: 0, configuration, ballot: 0, target: null };
  return addresses === undefined ? state : { ...state, foundedAt: 0, decidedAt: 0 };
}

/** Copies the state out of a message or an output. */
export function stateIn(holder: MeshState): MeshState {
  const { origin, epoch, configuration, ballot, target, foundedAt, decidedAt = 0 } = holder;
  const state = { origin, epoch, configuration, ballot, target };
  return foundedAt === undefined ? state : { ...state, foundedAt, decidedAt };
}

export function isFounded({ foundedAt }: MeshState): boolean {
  return foundedAt !== 0;
}

export function isSameFounding(one: MeshState, other: MeshState): boolean {
  if (one.foundedAt !== other.foundedAt) return false;
  return one.foundedAt === undefined || one.origin === other.origin;
}

/** Voters that found equal options together have different stamps (rule 16.2). */
export function isSameEpoch(one: MeshState, other: MeshState): boolean {
  if (one.epoch !== other.epoch) return false;
  return isSameFounding(one, other) || (one.epoch === 0 && one.origin === other.origin);
}

/** The stamp of the last founding, decision or proposal. */
export function lastChangeOf({ ballot, decidedAt = 0, foundedAt = 0 }: MeshState): number {
  return Math.max(ballot, decidedAt, foundedAt);
}

/** Whether no change has ever been proposed. */
export function isFirstState({ epoch, ballot }: MeshState): boolean {
  return epoch === 0 && ballot === 0;
}

/** Positive if `one` is newer, and 0 for the same state (rules 12.2, 16.2). */
export function compareStates(one: MeshState, other: MeshState): number {
  if (isSameFounding(one, other)) return one.epoch - other.epoch || one.ballot - other.ballot;
  const byFounding = (one.foundedAt ?? 0) - (other.foundedAt ?? 0) || one.origin - other.origin;
  return lastChangeOf(one) - lastChangeOf(other) || byFounding;
}

/** Leaves out the addresses, which may differ between peers (rule 12.2). */
export function hashOf(options: MeshOptions): number {
  return hashOfText(textOf(options)) >>> 0;
}

/** Whether all is equal, except for the addresses. */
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

/** Peers compare the hash of this text, so it must never change. */
function textOf(options: MeshOptions): string {
  const { allowSteal, leaseMs, maxClockDrift, members, quorum, replicas, voters } = options;
  return JSON.stringify([voters, quorum, replicas, leaseMs, maxClockDrift, members, allowSteal]);
}
