/**
 * Decides when an unlisted peer must give up its vote (rule 13.22).
 *
 * A bootstrapping peer, the *rival*, cannot find an unlisted voter. That voter therefore reports
 * itself as draining, so that any other candidate replaces it. If none does, it resigns before the
 * rival can open a mesh. The deadline counts from the last moment at which no rival can have begun
 * its wait, and not from the moment at which the voter notices, because the voter may be paused.
 *
 *     listed ──▶ unlisted: hands off its vote ──deadline──▶ resigns
 *        ▲──────────────────── listed again ──────────────────┘
 */

import type { Contact, Contacts } from './contacts.ts';
import type { DiscoveryOptions, OwnState } from './own-state.ts';
import { pollMs, voterLookUpMs } from './platform.ts';

/** Time for a handoff, which takes milliseconds on a healthy network. */
const handoffMs = 1_000;

export interface ListingView {
  readonly own: OwnState;
  readonly contacts: Pick<Contacts, 'ensure' | 'list'>;
  /** Whether this peer is a voter of the configuration in force or of its target. */
  readonly isVoter: boolean;
  /** Whether the address list contains this peer. Outside Kubernetes, it includes shared lists. */
  readonly isListed: boolean;
  readonly leaseMs: number;
}

export interface Listing {
  /** Time from which this peer counts as unlisted. It may be in the future, or `Infinity`. */
  readonly unlistedAt: number;
  /** Time at which this peer resigns, unless it is listed or loses its vote first. */
  readonly resignAt: number;
  /** Records the result of this peer's own lookup, which it sent at `askedAt`. */
  onList(list: OwnList, own: OwnState): void;
  review(view: ListingView): void;
}

interface OwnList {
  readonly askedAt: number;
  /** The listed addresses, without those of stopped containers. */
  readonly running: readonly string[];
  readonly extra: readonly string[];
}

export function createListing({ delayMs, platform }: DiscoveryOptions, now: number): Listing {
  if (!platform.votesUnlisted) return new PodListing();
  return new NameListing(delayMs, platform.hasUnlistedPeers ? now : Infinity);
}

/**
 * With DNS or a function, a result may be old or truncated, so a missing address proves nothing.
 * Only a peer that has never been listed counts as unlisted.
 */
class NameListing implements Listing {
  unlistedAt: number;
  resignAt = Infinity;
  readonly #delayMs: number;
  /** The last time at which a rival had to start its wait of `discoveryDelay` afresh. */
  #safeAt: number;

  /** @param startedAt `Infinity` in single-host mode, where every peer is listed */
  constructor(delayMs: number, startedAt: number) {
    this.#delayMs = delayMs;
    this.#safeAt = startedAt;
    // A peer that gets a vote as soon as it starts needs time to hand it off before its deadline.
    this.unlistedAt = startedAt + delayMs - handoffMs;
  }

  onList({ extra }: OwnList, { addresses }: OwnState): void {
    // A rival queries the IPv6 records of a DNS name too (rule 13.3).
    if (addresses.some((address) => extra.includes(address))) this.#onListed();
  }

  review({ contacts, isListed, isVoter, own }: ListingView): void {
    if (isListed) this.#onListed();
    if (this.unlistedAt === Infinity) return;
    // A listed peer that gives this member a vote has a quorum, which restarts every rival's wait
    // (rule 13.5). The further wait of one lease covers the locks that this peer renews as a voter.
    const hasListedLink = contacts.list.some((address) => own.linked.has(address));
    if (hasListedLink && !isVoter) this.#safeAt = own.now;
    this.resignAt = isVoter ? this.#safeAt + this.#delayMs : Infinity;
  }

  #onListed(): void {
    this.unlistedAt = Infinity;
    this.resignAt = Infinity;
    this.#safeAt = Infinity;
  }
}

/** In Kubernetes, each list is current and complete, so a single list shows a removed label. */
class PodListing implements Listing {
  unlistedAt = Infinity;
  resignAt = Infinity;
  #wasListed = false;
  /** The last time at which no rival can have been listed without finding this mesh. */
  #safeAt = -Infinity;
  /** Time since which a listed address may have been hiding a rival. */
  #doubtsSince = Infinity;

  onList({ askedAt, running }: OwnList, { addresses, now }: OwnState): void {
    const isListed = addresses.some((address) => running.includes(address));
    // An empty list shows neither a rival nor a successor, so it is no reason to move the vote.
    if (isListed || running.length === 0) this.#safeAt = Math.max(this.#safeAt, askedAt);
    else if (this.#wasListed) this.unlistedAt = Math.min(this.unlistedAt, now);
    if (!isListed) return;
    this.#wasListed = true;
    this.unlistedAt = Infinity;
  }

  review({ contacts, isVoter, leaseMs, own }: ListingView): void {
    // A member reads no lists, so it can get a vote after it has lost its label. Until then, the
    // voters that give it a quorum obey this rule in its place.
    if (own.hasQuorum && !isVoter) this.#safeAt = own.now;
    if (!isVoter || this.unlistedAt === Infinity) {
      this.#doubtsSince = Infinity;
      this.resignAt = Infinity;
      return;
    }
    const hasDoubt = contacts.list.some((address) => mayHideRival(contacts.ensure(address), own));
    this.#doubtsSince = hasDoubt ? Math.min(this.#doubtsSince, own.now) : Infinity;
    // A refusal usually means that a successor is booting. But a firewall may refuse on behalf of a
    // running rival, which can open its mesh one lease after it was listed (rule 13.7).
    const lastAt = this.#safeAt + Math.max(leaseMs, voterLookUpMs + handoffMs);
    // Resign earlier beside an unresponsive address, so that the members' locks expire in time too.
    this.resignAt = Math.min(lastAt, this.#doubtsSince + handoffMs);
  }
}

/** Returns whether an unlinked address has neither responded nor refused promptly. */
function mayHideRival({ address, askedAt, question, result }: Contact, own: OwnState): boolean {
  if (own.linked.has(address)) return false;
  const isSlow = question !== null && own.now - askedAt >= pollMs;
  return result === null || result.kind === 'silent' || isSlow;
}
