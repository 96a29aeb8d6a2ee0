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
import type { ListingNote } from './report.ts';
import { ServiceDelay } from './service-delay.ts';

/** Time for a platform to publish an address and for the next lookup, on top of a DNS cache. */
const publishMs = 3_000;

/**
 * With DNS or a function, a result may be old or truncated, so a missing address proves nothing.
 * Only a peer that no list has ever contained counts as unlisted.
 */
export class NameListing implements Listing {
  /** Whether a lookup result from after `#publishedAt` has omitted this peer. */
  isConfirmed = false;
  resignAt: number = Infinity;
  successorsLinkedBy: number = Infinity;
  seeksSince: number;
  readonly offersUnlistedAddress = true;
  readonly wasRemoved = false;
  readonly #options: DiscoveryOptions;
  readonly #createdAt: number;
  #isListed = false;
  readonly #serviceDelay: ServiceDelay;
  /** This peer's `discoveryDelay`, or the service's if a rival would wait for less. */
  #delayMs: number;
  #safeAt: number;

  constructor(options: DiscoveryOptions, now: number) {
    this.#options = options;
    this.#createdAt = now;
    this.#serviceDelay = new ServiceDelay(options.delayMs);
    this.#delayMs = options.delayMs;
    this.#safeAt = now;
    this.seeksSince = now;
    if (!options.platform.hasUnlistedPeers) this.#onListed();
  }

  /** A peer that gets a vote as soon as it starts needs time to hand it off before its deadline. */
  get unlistedAt(): number {
    return this.#isListed ? Infinity : this.#createdAt + this.#delayMs - handoffMs;
  }

  get note(): ListingNote | null {
    const { delayMs, platform } = this.#options;
    if (!platform.hasUnlistedPeers) return null;
    return { isListed: this.#isListed, delayMs, serviceDelayMs: this.#serviceDelay.reportedMs };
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
    if (this.#options.platform.hasUnlistedPeers) this.#serviceDelay.review(view);
    if (this.#isListed) return;
    if (isListed || isListedByVoter(own)) return this.#onListed();
    // Unlisted voters can gain a quorum only through a change that a listed voter accepts. That
    // voter has a quorum at the time, which restarts every rival's wait (rule 13.5).
    const isSafe = needsListedVoter(own, contacts.list);
    if (isSafe && own.hasQuorum) this.#safeAt = own.now;
    // If the list omits the voters, it may be outdated, so restart the backoff of the lookups.
    if (!isSafe) this.seeksSince = Math.max(this.seeksSince, this.#safeAt);
    const isExposed = isVoter && !isSafe;
    // A running deadline must not jump into the past, which would leave no time for a handoff.
    const serviceMs = isExposed ? null : this.#serviceDelay.heardMs(view);
    if (serviceMs !== null) this.#delayMs = Math.min(this.#options.delayMs, serviceMs);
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
    this.#isListed = true;
    this.resignAt = Infinity;
    this.successorsLinkedBy = Infinity;
    this.#safeAt = Infinity;
  }

  /** Time by which an ordinary instance has appeared in every DNS cache. */
  get #publishedAt(): number {
    return this.#createdAt + this.#delayMs + publishMs;
  }
}

/**
 * A function may return only the other instances, so a voter's list counts too. The address must be
 * this peer's own, because behind NAT, a voter may take it for a listed instance.
 */
function isListedByVoter({ addresses, linkedNotes }: OwnState): boolean {
  return linkedNotes.some(({ listedAddress = '' }) => addresses.includes(listedAddress));
}
