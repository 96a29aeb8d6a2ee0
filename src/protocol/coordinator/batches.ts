/**
 * Decides which claims share a round on a hot lock (rule 5.9). They hand the lock over without a
 * message, and the voters handle one entry for all of them.
 */

import { Table } from '../collections/table.ts';
import { later, type TimeMs } from '../model/ids.ts';
import { isExclusive } from '../model/resources.ts';
import { type Claim, followerOf, isWaiting } from './claim.ts';
import type { NodeContext } from './node-context.ts';
import type { VoterStates } from './voter-states.ts';

/** How long a lock stays hot. */
const hotMs = 10;

/** How long a batch lasts. The order across peers can be off by twice this time. */
const batchMs = 5;

/** A claim with a shorter timeout might fail before the voters have named the holder. */
const timeoutMsMin = 1_000;

/** How many hot locks a peer remembers. On other locks, it opens no batch. */
const hotMax = 256;

export type BatchesSnapshot = readonly (readonly [name: string, hotForMs: number])[];

export class Batches {
  readonly #context: NodeContext;
  readonly #voterStates: VoterStates;
  /** By the name of each claim's `place`, the latest last. */
  readonly #hotUntil = new Table<string, TimeMs>();

  constructor(context: NodeContext, voterStates: VoterStates) {
    this.#context = context;
    this.#voterStates = voterStates;
  }

  /** A lock is hot if it is granted while another claim of this peer waits for it. */
  onGranted({ place }: Claim): void {
    if (!place?.isExclusive || place.next === null) return;
    this.#hotUntil.delete(place.name);
    this.#hotUntil.set(place.name, later(this.#context.at.now, hotMs));
    this.#hotUntil.keepNewest(hotMax);
  }

  /** Opens a batch for a claim that is about to begin, if its lock is hot. */
  open(claim: Claim): void {
    const { now } = this.#context.at;
    const isHot = (this.#hotUntil.get(claim.place?.name ?? '') ?? now) > now;
    if (isHot && this.#allows(claim)) claim.batchUntil = later(now, batchMs);
  }

  /** @returns whether the claim has joined a batch in which the claim ahead waits */
  join(claim: Claim, ahead: Claim): boolean {
    const isOpen = isWaiting(ahead) && ahead.batchUntil > this.#context.at.now;
    if (!isOpen || !this.#allows(claim)) return false;
    claim.batchUntil = ahead.batchUntil;
    return true;
  }

  #allows(claim: Claim): boolean {
    // If one vote decides, spare tokens would move the clock ahead of the wall clock.
    return !this.#context.voters.decidesAlone && this.#voterStates.isComplete && isPlain(claim);
  }

  snapshot(now: TimeMs): BatchesSnapshot {
    return [...this.#hotUntil].flatMap(([name, at]) => (at > now ? [[name, at - now]] : []));
  }

  restore(snapshot: BatchesSnapshot): void {
    for (const [name, ms] of snapshot) this.#hotUntil.set(name, later(this.#context.at.now, ms));
  }
}

/** Whether voters need to know nothing about the claim except its names. */
function isPlain({ holding, lingerMs, request, resources }: Claim): boolean {
  const { alternatives, maxHoldMs, patience, timeoutMs, value } = request;
  if (patience !== 'wait' || value !== null || maxHoldMs !== Infinity) return false;
  if (lingerMs > 0 || holding.length > 0 || alternatives?.length) return false;
  return timeoutMs >= timeoutMsMin && resources.every(isExclusive);
}

/** Whether a claim follows in a batch. All other followers may be cached (rule 8.5). */
export function isBatched({ lingerMs, state }: Claim): boolean {
  return state === 'following' && lingerMs === 0;
}

/** How many claims share the round of `head`: itself and its followers, but at most `max`. */
export function batchSize(head: Claim, max: number): number {
  let size = 1;
  for (let next = followerOf(head); next && size < max; next = followerOf(next)) size += 1;
  return size;
}
