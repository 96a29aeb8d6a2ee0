/**
 * Handles partial network faults with one principle: a peer that cannot reach another defers to one
 * that can (rule 13.23). It applies to removing a voter, to who keeps the only vote, and to who
 * bootstraps. It relaxes no safety condition.
 */

import type { MeshState } from '../model/configuration.ts';
import type { PeerId } from '../model/ids.ts';
import { type Contacts, freshMs, freshReports } from './contacts.ts';
import { Lockouts } from './lockouts.ts';
import type { DiscoveryOptions } from './own-state.ts';
import {
  byPlaceInLine,
  type Note,
  type ReachabilityNote,
  type Report,
  type Wait,
} from './report.ts';
import type { Role } from './role.ts';
import type { Voter } from './voter-selection.ts';

/** What a peer knows about its mesh and its links. */
export interface LinkView {
  readonly self: PeerId;
  readonly now: number;
  readonly state: MeshState;
  /** When this peer entered the current epoch. */
  readonly epochAt: number;
  readonly linked: ReadonlyMap<PeerId, { readonly linkedAtMs: number; readonly note: Note | null }>;
  /** The linked peers that failed their address test. */
  readonly failed: { has(id: PeerId): boolean };
}

/** What a peer knows while it looks for a mesh. */
interface LineView {
  readonly contacts: Contacts;
  readonly role: Role;
  readonly wait: Wait | null;
}

/** A link that is down. */
export interface MissingLink {
  readonly peer: PeerId;
  readonly heardAtMs: number;
  readonly cause: { readonly code: string } | null;
}

/** Fault codes that show that a different process has the address, or that the voter resigned. */
const goneCodes: readonly string[] = ['wrong-peer', 'mesh'];

/** With more addresses, it would cost too much if every blocked peer queried them all. */
const yieldingListMax = 9;

/** How long to remember a lockout. It must exceed the lease that a new voter needs to see it. */
const lockoutMemoryLeases = 6;

/**
 * Classifies a voter to which this voter has no link. A voter that was never linked counts as gone
 * only after a full lease. Otherwise, two peers that cannot reach each other would constantly gain
 * and lose their votes (rule 13.10).
 */
export function classifyVoter(
  link: MissingLink,
  wasLinked: boolean,
  view: LinkView,
): Voter['link'] {
  const { configuration, epoch } = view.state;
  const { leaseMs, voters } = configuration;
  const code = wasLinked ? (link.cause?.code ?? '') : '';
  if (goneCodes.includes(code)) return 'gone';
  const refuses = code === 'connection-refused';
  const quietMs = view.now - (wasLinked ? link.heardAtMs : view.epochAt);
  if (!refuses && quietMs < leaseMs) return 'down';

  const [third] = voters.flatMap((id) => view.linked.get(id) ?? []);
  if (third === undefined) return 'gone';
  // A voter reports the epoch as settled only while it is linked to all voters.
  const isReached = third.note?.settledEpoch === epoch;
  // A new voter needs time to report that. A refusal usually means an exit, so it does not wait.
  const mayBeReached = !refuses && view.now - third.linkedAtMs < leaseMs;
  if (!isReached && !mayBeReached) return 'gone';
  // The second lease lets the members' links time out too.
  return quietMs >= 2 * leaseMs && isReplaceable(link.peer, view) ? 'gone' : 'down';
}

/** Returns whether the voter has a possible successor, and would get locks with any of them. */
function isReplaceable(voter: PeerId, { failed, linked, state }: LinkView): boolean {
  const candidates = notesOf(linked).filter(({ address, id, isCommand, phase }) => {
    const isSpare = !state.configuration.voters.includes(id) && !failed.has(id);
    return isSpare && address !== null && phase === 'open' && !isCommand;
  });
  return candidates.length > 0 && !candidates.some((it) => it.missedVoters?.includes(voter));
}

/** Reports the links that are missing, and looks for a single voter that all peers reach. */
export class Reachability {
  readonly lockouts: Lockouts = new Lockouts();
  /** For each locked-out peer, the peers that have had the only vote during its lockout. */
  readonly #tried = new Map<PeerId, { readonly voters: Set<PeerId>; readonly seenAt: number }>();
  /** The peers that are locked out according to this peer or a linked one. */
  #lockedOut: readonly PeerId[] = [];

  /** Updates the lockouts, and returns the fields to add to this peer's notes. */
  review(view: LinkView): ReachabilityNote {
    const { linked, now, self } = view;
    const { leaseMs, voters } = view.state.configuration;
    const lockouts = voters.length === 1 ? this.lockouts.list(now) : [];
    const lockedOut = lockouts.find(({ ms }) => ms >= leaseMs)?.peer;
    this.#lockedOut = [{ lockedOut }, ...notesOf(linked)].flatMap((it) => it.lockedOut ?? []);
    this.#rememberVoter(view);
    const isMember = isEpochOld(view) && !voters.includes(self);
    const missedVoters = isMember ? voters.filter((id) => !linked.has(id)) : [];
    return { ...(lockedOut && { lockedOut }), ...(missedVoters.length > 0 && { missedVoters }) };
  }

  /**
   * Returns whether a locked-out peer might get locks if this member had the only vote. Each member
   * gets one try, because that peer may be unable to reach any of them.
   */
  mayEndLockout(member: Note, view: LinkView): boolean {
    if (view.state.configuration.voters.length > 1 || member.isCommand) return false;
    const unlinked = this.#lockedOut.filter((id) => !view.linked.has(id));
    const isUntried = (id: PeerId): boolean => !this.#tried.get(id)?.voters.has(member.id);
    return isEpochOld(view) && unlinked.some(isUntried);
  }

  #rememberVoter({ now, state }: LinkView): void {
    const { leaseMs, voters } = state.configuration;
    for (const [id, { seenAt }] of this.#tried) {
      if (now - seenAt > lockoutMemoryLeases * leaseMs) this.#tried.delete(id);
    }
    if (voters.length > 1) return;
    for (const id of this.#lockedOut) {
      const before = this.#tried.get(id)?.voters ?? [];
      this.#tried.set(id, { voters: new Set([...before, ...voters]), seenAt: now });
    }
  }
}

/** Returns the fields of this peer's discovery report that decide who bootstraps (rule 13.4). */
export function reportLine(
  { contacts, role, wait }: LineView,
  options: DiscoveryOptions,
  now: number,
): Pick<Report, 'firstInLine' | 'leads'> {
  const isInLine = role === 'bootstrapping' || role === 'following';
  // On a single host, all peers reach the same addresses.
  if (!options.platform.hasFirewalls || role === 'none') return { leads: isInLine };
  const yields = role === 'bootstrapping' && shouldYield({ contacts, wait }, options, now);
  const heard = freshReports(contacts.all, now);
  // A peer that too many addresses refuse opens no mesh, so no other may wait for it (rule 13.8).
  const line = heard.filter((report) => report.leads && report.wait?.code !== 'refusing-addresses');
  const firstInLine = line.length > 1 && line.sort(byPlaceInLine)[0]?.address;
  return { leads: isInLine && !yields, ...(firstInLine && { firstInLine }) };
}

/**
 * Returns whether an address has blocked a bootstrapping peer for a lease. That peer then lets
 * younger peers try, because they may reach the address.
 */
export function shouldYield(
  { contacts, wait }: Omit<LineView, 'role'>,
  options: DiscoveryOptions,
  now: number,
): boolean {
  const { leaseMs, platform } = options;
  const isListLong = contacts.list.length > yieldingListMax;
  if (wait?.code === 'silent-address') return !isListLong && wait.forMs >= leaseMs;
  if (wait?.code !== 'refusing-addresses' || !platform.listsPods) return false;
  // In a long list, only the oldest peers yield. That is enough to get past one rejected link.
  const yielding = freshReports(contacts.all, now).filter(yieldsToRefusal);
  const place = { ...options, isFounding: false };
  if (isListLong && yielding.some((it) => byPlaceInLine(it, place) < 0)) return false;
  // In a tie, a younger peer must not try, because it may excuse a restart from before this peer's
  // last quorum (rule 13.19).
  if (2 * wait.refusing >= wait.listed) return false;
  const blocking = contacts.all.filter(({ address }) => wait.addresses?.includes(address));
  return blocking.some(({ result }) => result !== null && now - result.since >= leaseMs);
}

export function yieldsToRefusal({ leads, wait }: Report): boolean {
  return !leads && wait?.code === 'refusing-addresses';
}

/**
 * Returns whether all other addresses refuse a guide, although its follower has been running for
 * `ageMs`. That guide may be unable to open connections, so it would never find a running mesh.
 */
export function isCutOff({ wait }: Report, ageMs: number): boolean {
  if (wait?.code !== 'refusing-addresses' || wait.listed > yieldingListMax) return false;
  return wait.refusing === wait.listed - 1 && ageMs > freshMs;
}

/** Returns whether every peer has had a lease to link to the voters. */
function isEpochOld({ epochAt, now, state }: LinkView): boolean {
  return now - epochAt >= state.configuration.leaseMs;
}

function notesOf(linked: LinkView['linked']): readonly Note[] {
  return [...linked.values()].flatMap(({ note }) => note ?? []);
}
