/** The `Listing` of a peer whose discovery source is the Kubernetes API. */

import type { Contact, Contacts } from './contacts.ts';
import {
  type AddressChoice,
  handoffMs,
  type Listing,
  type ListingView,
  mayHaveRival,
  needsListedVoter,
  type OwnList,
} from './listing.ts';
import type { LookUpResult, OwnState } from './own-state.ts';

/** In Kubernetes, each list is current and complete, so a single list shows a removed label. */
export class PodListing implements Listing {
  unlistedAt: number = Infinity;
  readonly isConfirmed = true;
  resignAt: number = Infinity;
  successorsLinkedBy: number = Infinity;
  readonly seeksSince: number;
  /** A pod may run long before it is listed. Without a vote, it cannot endanger a bootstrap. */
  readonly offersUnlistedAddress = false;
  readonly note = null;
  #wasListed = false;
  #safeAt = -Infinity;
  /** Time since which a listed address may have been hiding a rival. */
  #doubtsSince = Infinity;

  constructor(now: number) {
    this.seeksSince = now;
  }

  /** A pod must notice a restored label soon, because its ReplicaSet then deletes another pod. */
  get wasRemoved(): boolean {
    return this.unlistedAt !== Infinity;
  }

  /** Pods share no lists, so a shared list must come from a different source (rule 13.18). */
  lists(address: string, contacts: Contacts): boolean {
    return contacts.list.includes(address);
  }

  /** An unlisted pod offers no address, and so gets no vote (rule 13.18). */
  allowedAddresses({ kept, known }: AddressChoice): AddressChoice {
    return { known, kept: this.wasRemoved ? undefined : kept };
  }

  /**
   * Only the newest list counts. Unlisted pods cannot vote, and the Recreate strategy starts no pod
   * until this peer has exited.
   */
  mayBeSuccessor({ listedAt }: Contact): boolean {
    return listedAt === Infinity;
  }

  /** The API has listed no instance, or this rolling update will replace all pods that can vote. */
  blocksReadiness({ list, podFacts }: LookUpResult, address: string | null): boolean {
    return podFacts?.replacesAllVoters === true || (list.length === 0 && address === null);
  }

  onList({ askedAt, listed }: OwnList, own: OwnState): void {
    const isListed = own.addresses.some((address) => listed.includes(address));
    // An empty list shows neither a rival nor a successor, so it is no reason to move the vote.
    const isEmpty = listed.length === 0;
    const isSafe = isListed || isEmpty || needsListedVoter(own, listed);
    if (isSafe) this.#safeAt = Math.max(this.#safeAt, askedAt);
    this.#wasListed ||= isListed;
    if (isListed) this.unlistedAt = Infinity;
    else if (this.#wasListed && !isEmpty) this.unlistedAt = Math.min(this.unlistedAt, own.now);
  }

  review(view: ListingView): void {
    const { contacts, isVoter, leaseMs, own } = view;
    // A member reads no lists, so it can get a vote after it has lost its label. Until then, the
    // voters that give it a quorum obey this rule in its place.
    if (own.hasQuorum && !isVoter) this.#safeAt = own.now;
    const isUnlistedVoter = isVoter && this.unlistedAt !== Infinity;
    const isExposed = isUnlistedVoter && !needsListedVoter(own, contacts.list);
    const hasDoubt = isExposed && mayHaveRival(view);
    this.#doubtsSince = hasDoubt ? Math.min(this.#doubtsSince, own.now) : Infinity;
    this.successorsLinkedBy = hasDoubt ? this.#safeAt : Infinity;
    // A refusal usually means that a successor is booting. But a firewall may refuse on behalf of a
    // running rival, which can open its mesh one lease after it was listed (rule 13.7).
    const drift = own.mesh?.state.configuration.maxClockDrift ?? 0;
    const lastAt = this.#safeAt + Math.floor(leaseMs * (1 - drift));
    // Resign early beside an unresponsive address, so that the members' locks expire in time too.
    const earlyAt = this.#doubtsSince + handoffMs;
    this.resignAt = isExposed ? Math.min(earlyAt, lastAt) : Infinity;
  }
}
