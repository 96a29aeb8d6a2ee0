/**
 * Keeps this peer's claims on a hot lock together in the voters' queues (rule 5.9). Neighbours of
 * one peer hand the lock over without a message, and share their frames.
 */

import { later, type TimeMs } from '../model/ids.ts';
import { queueOf } from '../queue/queue.ts';
import { type Claim, roundOf } from './claim.ts';
import { hasOthersAhead, isAnswered } from './round.ts';

/** A claim may be held back until this long after this peer's last grant of the lock. */
const batchMs = 10;

/** A claim with a shorter timeout might fail before the voters have named the holder. */
const timeoutMsMin = 1_000;

/** After a grant, the next claim may be held back behind the last waiter. */
export function openBatch(granted: Claim, now: TimeMs): void {
  const last = granted.place && queueOf(granted.place).last?.item;
  if (last?.state === 'asking') last.batchUntil = later(now, batchMs);
}

/** Whether `claim` waits to begin. If `ahead` has only just begun, `claim` joins it at once. */
export function joinsNextBatch(claim: Claim, ahead: Claim, quorum: number): boolean {
  const { alternatives, patience, timeoutMs, value } = claim.request;
  if (patience !== 'wait' || value !== null || alternatives?.length) return false;
  if (claim.lingerMs > 0 || timeoutMs < timeoutMsMin) return false;
  if (ahead.state !== 'asking') return ahead.state === 'batched';
  return isAnswered(roundOf(ahead), quorum) && hasOthersAhead(roundOf(ahead));
}

/** The whole batch of a batched claim, in order. */
export function batchOf(claim: Claim): Claim[] {
  const batch: Claim[] = [];
  let place = claim.place;
  while (place?.previous?.item.state === 'batched') place = place.previous;
  for (; place?.item.state === 'batched'; place = place.next) batch.push(place.item);
  return batch;
}
