/**
 * Decides which clock stamps a peer uses as tickets, and how many tokens a round reserves
 * (rules 5.1 and 8.1).
 */

import { stampAt, type TicketOptions, ticketLeadMsMax, ticketSlots } from '../model/clock.ts';
import { hashOfText } from '../model/hash.ts';
import type { VoterSet } from '../model/voter-set.ts';
import type { Claim } from './claim.ts';
import type { NodeContext } from './node-context.ts';

/**
 * Factor by which a span grows after all its tokens were used. `spanMax` caps the span at one
 * millisecond of stamps.
 */
const spanGrowth = 16;
const spanMax = 4_096;

/**
 * Returns the number of tokens to reserve for a batch or a cacheable lock. `usedSpan` is the span
 * that the lock's previous round used up, or 0.
 */
export function spanAfter(usedSpan: number, { voters }: NodeContext): number {
  return Math.max(2, slotsPerVoter(voters), Math.min(usedSpan * spanGrowth, spanMax));
}

/**
 * Returns this peer's position in each block of stamps, which keeps its tickets distinct from those
 * of all voters and most members (rule 5.1).
 */
export function ticketOptionsOf({ options, voters }: NodeContext): TicketOptions {
  const { id, maxClockAheadMs } = options;
  const index = voters.all.indexOf(id);
  const slot = index < 0 ? (hashOfText(id) >>> 0) % ticketSlots : index * slotsPerVoter(voters);
  // If one vote decides, no other voter knows the token, so it must stay near the wall clock.
  if (voters.decidesAlone) return { slot, leadMsMax: 0 };
  return { slot, leadMsMax: Math.min(ticketLeadMsMax, Math.floor(maxClockAheadMs / 2)) };
}

/**
 * Returns whether the claim may take the next stamp of this peer's share, because it starts right
 * after the previous local claim on the same name. No other voter's ticket can then fall between
 * the two claims' tickets (rule 5.1).
 */
export function mayTakeNextStamp(
  { place }: Claim,
  own: TicketOptions,
  { at, clock, voters }: NodeContext,
): boolean {
  const ahead = place?.previous?.item.round;
  const used = (clock.last % ticketSlots) - own.slot + 1;
  const isNext = ahead?.ticket === clock.last && clock.last >= stampAt(at.wall);
  return isNext && used > 0 && used < slotsPerVoter(voters);
}

function slotsPerVoter({ all }: VoterSet): number {
  return Math.floor(ticketSlots / all.length);
}
