/** The `Listing` of a peer whose discovery source is DNS, a function or a directory. */

import type { Contacts } from './contacts.ts';
import {
  type AddressChoice,
  handoffMs,
  type Listing,
  type ListingView,
  mayHaveRival,
  needsListedVoter,
  type OwnList,
} from './listing.ts';
import type { DiscoveryOptions, OwnState } from './own-state.ts';

/** Time for a platform to publish an address and for the next lookup, on top of a DNS cache. */
const publishMs = 3_000;

/**
 * With DNS or a function, a result may be old or truncated, so a missing address proves nothing.
 * Only a peer that has never seen itself in a list counts as unlisted.
 */
export class NameListing implements Listing {
  unlistedAt: number;
  /** Whether a lookup result from after `#publishedAt` has omitted this peer. */
  isConfirmed = false;
  resignAt = Infinity;
  successorsLinkedBy = Infinity;
  seeksSince: number;
  readonly offersUnlistedAddress = true;
  readonly wasRemoved = false;
  readonly #delayMs: number;
  /** Time by which an ordinary instance has appeared in every DNS cache. */
  readonly #publishedAt: number;
  #safeAt: number;

  constructor({ delayMs, platform }: DiscoveryOptions, now: number) {
    this.#delayMs = delayMs;
    this.#publishedAt = now + delayMs + publishMs;
    this.#safeAt = now;
    this.seeksSince = now;
    // A peer that gets a vote as soon as it starts needs time to hand it off before its deadline.
    this.unlistedAt = now + delayMs - handoffMs;
    if (!platform.hasUnlistedPeers) this.#onListed();
  }

  lists(address: string, contacts: Contacts, now: number): boolean {
    return contacts.lists(address, now);
  }

  allowedAddresses({ kept, known }: AddressChoice, own: OwnState): AddressChoice {
    const { addresses, dialsFrom } = own;
    return { known: addresses.length === 1 ? addresses[0] : known, kept, guessed: dialsFrom };
  }

  mayBeSuccessor(): boolean {
    return true;
  }

  blocksReadiness(): boolean {
    return false;
  }

  onList({ extra }: OwnList, { addresses }: OwnState): void {
    // A rival queries the IPv6 records of a DNS name too (rule 13.3).
    if (addresses.some((address) => extra.includes(address))) this.#onListed();
  }

  review(view: ListingView): void {
    const { contacts, isListed, isVoter, leaseMs, lookUps, own } = view;
    if (isListed) this.#onListed();
    if (this.unlistedAt === Infinity) return;
    // Unlisted voters can gain a quorum only through a change that a listed voter accepts. That
    // voter has a quorum at the time, which restarts every rival's wait (rule 13.5).
    const isSafe = needsListedVoter(own, contacts.list);
    if (isSafe && own.hasQuorum) this.#safeAt = own.now;
    // If the list omits the voters, it may be outdated, so restart the backoff of the lookups.
    if (!isSafe) this.seeksSince = Math.max(this.seeksSince, this.#safeAt);
    const isExposed = isVoter && !isSafe;
    // The rival waits for the delay, and then for a lease in which the members' locks expire.
    // DNS caches often keep a result for exactly the default delay, so use part of that lease if
    // there are no members.
    const graceMs = own.linkedIds.size === 0 ? Math.min(publishMs, Math.floor(leaseMs / 2)) : 0;
    // A new instance cannot see its address appear while lookups fail. If it resigned, a DNS outage
    // during a deploy would stop the service, because no mesh can bootstrap without a list.
    this.isConfirmed ||= lookUps.answeredAt >= this.#publishedAt;
    const hasDeadline = isExposed && (this.isConfirmed || !lookUps.isSourceDown);
    this.resignAt = hasDeadline ? this.#safeAt + this.#delayMs + graceMs : Infinity;
    const restrictsHandoff = isExposed && own.now >= this.unlistedAt && mayHaveRival(view);
    this.successorsLinkedBy = restrictsHandoff ? this.#safeAt : Infinity;
  }

  #onListed(): void {
    this.unlistedAt = Infinity;
    this.resignAt = Infinity;
    this.successorsLinkedBy = Infinity;
    this.#safeAt = Infinity;
  }
}
