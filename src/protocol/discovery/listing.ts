/**
 * Decides when an unlisted peer must give up its vote (rule 13.22).
 *
 * A bootstrapping peer, the *rival*, cannot find an unlisted voter. That voter therefore reports
 * itself as draining, so that any other candidate replaces it. If none does, it resigns before the
 * rival can open a mesh. The deadline counts from the last *safe moment*, before which no rival can
 * have begun its wait. It does not count from the moment at which the voter notices, because the
 * voter may be busy.
 *
 *     listed ──▶ unlisted: hands off its vote ──deadline──▶ resigns
 *        ▲──────────────────── listed again ──────────────────┘
 */

import type { Contact, Contacts } from './contacts.ts';
import type { LookUps } from './look-ups.ts';
import type { DiscoveryOptions, OwnState } from './own-state.ts';
import { pollMs } from './platform.ts';

/** Time for a handoff, which takes milliseconds on a healthy network. */
const handoffMs = 1_000;

/** Time for a platform to publish an address and for the next lookup, on top of a DNS cache. */
const publishMs = 3_000;

export interface ListingView {
  readonly own: OwnState;
  readonly contacts: Pick<Contacts, 'ensure' | 'list'>;
  readonly lookUps: Pick<LookUps, 'answeredAt' | 'isSourceDown'>;
  /** Whether this peer is a voter of the configuration in force or of its target. */
  readonly isVoter: boolean;
  /** Whether the address list contains this peer. Outside Kubernetes, it includes shared lists. */
  readonly isListed: boolean;
  readonly leaseMs: number;
}

export interface Listing {
  /** Time from which this peer counts as unlisted. It may be in the future, or `Infinity`. */
  readonly unlistedAt: number;
  /** While this peer is unlisted, whether a lookup has shown that a cache is not the cause. */
  readonly isConfirmed: boolean;
  /** Time at which this peer resigns, unless it is listed or loses its vote first. */
  readonly resignAt: number;
  /**
   * Only a peer that has been linked since this time may get the vote. While a rival may be
   * running, a later peer could be one that the rival has cleared or has not listed (rule 13.6).
   */
  readonly successorsLinkedBy: number;
  /** Time from which this peer's lookups as a member back off. */
  readonly seeksSince: number;
  /** Records the result of this peer's own lookup. */
  onList(list: OwnList, own: OwnState): void;
  review(view: ListingView): void;
}

interface OwnList {
  readonly askedAt: number;
  /** The addresses that count as listed. */
  readonly listed: readonly string[];
  readonly extra: readonly string[];
}

export function createListing({ delayMs, platform }: DiscoveryOptions, now: number): Listing {
  if (!platform.votesUnlisted) return new PodListing(now);
  return new NameListing(delayMs, now, !platform.hasUnlistedPeers);
}

/**
 * With DNS or a function, a result may be old or truncated, so a missing address proves nothing.
 * Only a peer that has never seen itself in a list counts as unlisted.
 */
class NameListing implements Listing {
  unlistedAt: number;
  /** Whether a lookup result from after `#publishedAt` has omitted this peer. */
  isConfirmed = false;
  resignAt = Infinity;
  successorsLinkedBy = Infinity;
  seeksSince: number;
  readonly #delayMs: number;
  /** Time by which an ordinary instance has appeared in every DNS cache. */
  readonly #publishedAt: number;
  #safeAt: number;

  /** @param isAlwaysListed true in single-host mode */
  constructor(delayMs: number, now: number, isAlwaysListed: boolean) {
    this.#delayMs = delayMs;
    this.#publishedAt = now + delayMs + publishMs;
    this.#safeAt = now;
    this.seeksSince = now;
    // A peer that gets a vote as soon as it starts needs time to hand it off before its deadline.
    this.unlistedAt = now + delayMs - handoffMs;
    if (isAlwaysListed) this.#onListed();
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

/** In Kubernetes, each list is current and complete, so a single list shows a removed label. */
class PodListing implements Listing {
  unlistedAt = Infinity;
  readonly isConfirmed = true;
  resignAt = Infinity;
  successorsLinkedBy = Infinity;
  readonly seeksSince: number;
  #wasListed = false;
  #safeAt = -Infinity;
  /** Time since which a listed address may have been hiding a rival. */
  #doubtsSince = Infinity;

  constructor(now: number) {
    this.seeksSince = now;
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

/** Returns whether every quorum contains a listed voter, which a rival must find. */
function needsListedVoter({ mesh }: OwnState, list: readonly string[]): boolean {
  if (mesh === null) return false;
  const { configuration, target } = mesh.state;
  return [configuration, target ?? configuration].every(({ addresses, quorum }) => {
    return addresses.filter((url) => !list.includes(url.replace(/^wss?:\/\//, ''))).length < quorum;
  });
}

function mayHaveRival({ contacts, own }: ListingView): boolean {
  return contacts.list.some((address) => mayHideRival(contacts.ensure(address), own));
}

/** Returns whether an unlinked address has neither responded nor refused promptly. */
function mayHideRival({ address, askedAt, question, result }: Contact, own: OwnState): boolean {
  if (own.linked.has(address)) return false;
  const isSlow = question !== null && own.now - askedAt >= pollMs;
  return result === null || result.kind === 'silent' || isSlow;
}
