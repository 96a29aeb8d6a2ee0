/**
 * A claim: what one call has asked for. Voters know only its round.
 *
 *     parked ─▶ following, deferred ─▶ asking ─▶ held ─▶ cached ─▶ ended
 *
 * A claim may skip states, and never returns to an earlier one.
 */

import { assert } from '../model/assert.ts';
import type { ClaimId, RoundNumber, TimeMs } from '../model/ids.ts';
import type { Acquire } from '../model/input.ts';
import type { Resource } from '../model/message.ts';
import type { Place } from '../queue/queue.ts';
import type { Round } from './round.ts';

export type ClaimState =
  /** The claim waits for a quorum of voters, and is in no queue (rules 5.1, 13.15). */
  | 'parked'
  /** The claim waits to take over the round of the claim ahead (rules 5.9, 8.5). */
  | 'following'
  /** The claim steals, and lets an older claim of this peer be granted first (rule 8.8). */
  | 'deferred'
  /** The claim's round collects votes. */
  | 'asking'
  | 'held'
  /** The claim is released, and keeps its round for the next claim (rule 8.2). */
  | 'cached'
  | 'ended';

/** The plain data of a claim. */
export interface ClaimData {
  readonly request: Acquire;
  /** The requested resources, or their shared form after a downgrade (rule 8.9). */
  resources: readonly Resource[];
  /** The number of the claim's round. It is reserved before the round begins. */
  number: RoundNumber;
  state: ClaimState;
  /** Sorts the claims within one part of a queue. */
  order: number;
  /** The end of the wait, or of the time in the cache. */
  deadline: TimeMs;
  /** The end of the claim's batch. Without a batch, this time has passed (rule 5.9). */
  batchUntil: TimeMs;
  /** 0 if the lock must not be cached. */
  lingerMs: number;
  /** Whether the holder reads the signal `contended`, and whether it has fired (rule 8.6). */
  contended: 'unwatched' | 'watched' | 'reported';
  /** The locks that the caller holds while this claim waits (rule 9.1). */
  readonly holding: readonly ClaimId[];
  /** The attempt of the next deadlock probe, and its time. */
  nextAttempt: number;
  probeAt: TimeMs;
}

export interface Claim extends ClaimData {
  /** `null` until the claim asks or is held. */
  round: Round | null;
  /** The claim's place on one of its names. The other places are its siblings. */
  place: Place<Claim> | null;
  /** `null` unless the claim follows. */
  follows: Line | null;
}

/** What the followers of one round share. They are at the end of their queues, behind `head`. */
export interface Line {
  /** The claim that has the round. */
  head: Claim;
  /** The non-blocking followers. */
  readonly tries: Set<Claim>;
}

export function isWaiting({ state }: ClaimData): boolean {
  return state !== 'held' && state !== 'cached' && state !== 'ended';
}

export function roundOf({ round }: Claim): Round {
  assert(round !== null, 'an asking, held or cached claim has a round');
  return round;
}

/** The follower that is directly behind a claim. */
export function followerOf({ place }: Claim): Claim | undefined {
  const next = place?.next?.item;
  return next?.state === 'following' ? next : undefined;
}

/** The followers behind a claim, in order. */
export function followersOf(claim: Claim): Claim[] {
  const followers: Claim[] = [];
  for (let next = followerOf(claim); next; next = followerOf(next)) followers.push(next);
  return followers;
}
