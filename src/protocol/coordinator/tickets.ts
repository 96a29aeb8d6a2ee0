/** Where a peer takes its tickets, and how many tokens a round gets (rules 5.1, 8.1). */

import { stampAt, type TicketPlace, ticketLeadMsMax, ticketSlots } from '../model/clock.ts';
import { hashOfText } from '../model/hash.ts';
import type { VoterSet } from '../model/voter-set.ts';
import type { Claim } from './claim.ts';
import type { NodeContext } from './node-context.ts';

/** A used-up span grows by this factor, up to one millisecond of stamps. */
const spanGrowth = 16;
const spanMax = 4_096;

/** How many tokens a batch or a cacheable lock gets, if its last round has used up `usedSpan`. */
export function spanAfter(usedSpan: number, { voters }: NodeContext): number {
  return Math.max(2, slotsPerVoter(voters), Math.min(usedSpan * spanGrowth, spanMax));
}

/** Keeps this peer's tickets apart from those of all voters, and of most members (rule 5.1). */
export function ticketPlaceOf({ options, voters }: NodeContext): TicketPlace {
  const { id, maxClockAheadMs } = options;
  const index = voters.all.indexOf(id);
  const slot = index < 0 ? (hashOfText(id) >>> 0) % ticketSlots : index * slotsPerVoter(voters);
  // If one vote decides, no other voter knows the token. So it must stay near the wall clock.
  if (voters.decidesAlone) return { slot, leadMsMax: 0 };
  return { slot, leadMsMax: Math.min(ticketLeadMsMax, Math.floor(maxClockAheadMs / 2)) };
}

/**
 * A claim that begins right after its neighbour on a name takes the next stamp of this peer's
 * share. Then no ticket of another voter comes between the two (rule 5.1).
 */
export function mayTakeNextStamp(
  { place }: Claim,
  own: TicketPlace,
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
