/**
 * Decides which claims share a round on a hot lock (rule 5.9). They hand the lock over without a
 * message, and the voters handle one entry for all of them.
 */

import { Table } from '../collections/table.ts';
import { later, type TimeMs } from '../model/ids.ts';
import { isExclusive } from '../model/resources.ts';
import { type Claim, followerOf, isWaiting } from './claim.ts';
import type { Host } from './host.ts';
import type { Quorum } from './quorum.ts';

/** How long a lock stays hot, and how long a batch lasts. */
const batchMs = 10;

/** A claim with a shorter timeout might fail before the voters have named the holder. */
const timeoutMsMin = 1_000;

const hotMax = 256;

export type BatchesSnapshot = readonly (readonly [name: string, hotForMs: number])[];

export class Batches {
  readonly #host: Host;
  readonly #quorum: Quorum;
  /** By the name of each claim's `place`, the latest last. */
  readonly #hotUntil = new Table<string, TimeMs>();

  constructor(host: Host, quorum: Quorum) {
    this.#host = host;
    this.#quorum = quorum;
  }

  /** A lock is hot if it is granted while another claim of this peer waits for it. */
  onGranted({ place }: Claim): void {
    if (!place?.isExclusive || place.next === null) return;
    this.#hotUntil.delete(place.name);
    this.#hotUntil.set(place.name, later(this.#host.at.now, batchMs));
    this.#hotUntil.keepNewest(hotMax);
  }

  /**
   * Lets a new claim join the batch of the claim ahead, or open a batch.
   *
   * @returns whether the claim has joined
   */
  join(claim: Claim, ahead: Claim | undefined): boolean {
    const { now } = this.#host.at;
    const isOpen = ahead !== undefined && isWaiting(ahead) && ahead.batchUntil > now;
    const isHot = isOpen || (this.#hotUntil.get(claim.place?.name ?? '') ?? now) > now;
    if (!isHot || !isPlain(claim) || !this.#quorum.isComplete) return false;
    // If one vote decides, spare tokens would move the clock ahead of the wall clock (rule 5.1).
    if (this.#host.options.replicas === 1) return false;
    claim.batchUntil = isOpen ? ahead.batchUntil : later(now, batchMs);
    return isOpen;
  }

  snapshot(now: TimeMs): BatchesSnapshot {
    return [...this.#hotUntil].flatMap(([name, at]) => (at > now ? [[name, at - now]] : []));
  }

  restore(snapshot: BatchesSnapshot): void {
    for (const [name, ms] of snapshot) this.#hotUntil.set(name, later(this.#host.at.now, ms));
  }
}

/** Whether voters need to know nothing about the claim except its names. */
function isPlain({ holding, lingerMs, request, resources }: Claim): boolean {
  const { alternatives, maxHoldMs, patience, timeoutMs, value } = request;
  if (patience !== 'wait' || value !== null || maxHoldMs !== Infinity) return false;
  if (lingerMs > 0 || holding.length > 0 || alternatives?.length) return false;
  return timeoutMs >= timeoutMsMin && resources.every(isExclusive);
}

/** How many claims share the round of `head`: itself and its followers, but at most `max`. */
export function batchSize(head: Claim, max: number): number {
  let size = 1;
  for (let next = followerOf(head); next && size < max; next = followerOf(next)) size += 1;
  return size;
}
