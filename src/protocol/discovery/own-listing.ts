/** Acts on how discovery lists this peer, which decides whether it can vote (rules 13.2, 13.22). */

import type { DiscoveryState } from './discovery-state.ts';
import type { OwnState } from './own-state.ts';

/** Applies the decisions of listing.ts (rule 13.22). */
export function reviewListing(state: DiscoveryState): void {
  const { contacts, listing } = state;
  const isListed = state.listedAddress !== undefined;
  const view = { contacts, isListed, leaseMs: state.meshLeaseMs, lookUps: state.lookUps };
  listing.review({ ...view, own: state.own, isVoter: state.isVoter });
  // The latest list may be outdated, and a new one could still prevent the resignation.
  if (state.warning.review(state.isUnlisted, state.isVoter)) state.lookUpList();
  // The handoff begins while a DNS cache may still hide a healthy instance. To avoid a false
  // alarm, the warning waits until a lookup rules that out.
  if (listing.isConfirmed) state.outputs.push(...state.warning.take());
  resignIfOverdue(state);
  const offersAddress = listing.offersUnlistedAddress && state.own.addresses.length > 0;
  state.avoidsVote = state.isUnlisted && (state.isVoter || offersAddress);
  state.wakeBy(listing.unlistedAt);
  state.wakeBy(listing.resignAt);
}

export function resignIfOverdue(state: DiscoveryState): void {
  if (state.own.now < state.listing.resignAt) return;
  state.outputs.push(...state.warning.take());
  state.applyOutputs(state.membership.resign(state.own, 'unlisted'));
}

/**
 * Updates the address that this peer offers. A truncated list that omits the peer does not change
 * the address, because a voter's new address would cause a configuration change.
 */
export function findAddress(state: DiscoveryState, before: OwnState): void {
  const { addresses } = state.own;
  if (state.address === null) state.lackedAddressAt = state.own.now;
  // If the peer had only one address and gains more, choose again. That address may have been
  // loopback, while the network was disconnected (rule 13.2).
  const wasOnly = before.addresses.length === 1 && addresses.length > 1;
  const current = wasOnly ? undefined : addresses.find((address) => address === state.address);
  const choice = { known: state.listedAddress, kept: current };
  const { guessed, kept, known } = state.listing.allowedAddresses(choice, state.own);
  state.knowsAddress = known !== undefined || (state.knowsAddress && kept !== undefined);
  state.address = known ?? kept ?? guessed ?? null;
}
