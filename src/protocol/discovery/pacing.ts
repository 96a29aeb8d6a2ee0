/**
 * Decides when discovery sends its queries and lookups. The conditions in bootstrap.ts require
 * responses, so a late response only delays or restarts a bootstrap. Only the lookups of a voter
 * affect mutual exclusion, because it must notice in time that it is unlisted (rule 13.22).
 */

import type { Bootstrap } from './bootstrap.ts';
import type { Contact, Contacts } from './contacts.ts';
import { byUrgency, dialMs, freeDials, needsDial } from './dials.ts';
import type { OwnState } from './own-state.ts';
import { type Platform, pollMs, quickPollMs } from './platform.ts';
import type { Role } from './role.ts';
import type { Survivors } from './survivors.ts';

/** The part of the `Discovery` state that pacing may read. */
export interface PacingView {
  readonly platform: Platform;
  readonly own: OwnState;
  readonly role: Role;
  readonly contacts: Pick<Contacts, 'isExtra' | 'list'>;
  readonly bootstrap: Pick<Bootstrap, 'hasResigned' | 'isAnnounced' | 'needsAnswerOf'>;
  readonly survivors: Pick<Survivors, 'isAt'>;
  /** The time since this peer was created, or since it last restarted its backoff (rule 13.22). */
  readonly ageMs: number;
  /**
   * The serial number of the last query or lookup sent before this closing peer finished its work.
   */
  readonly leavingSerial: number;
  readonly hasHadQuorum: boolean;
  readonly isPolling: boolean;
  readonly knowsAddress: boolean;
  /** Whether only an operator can get this peer listed. */
  readonly isUnlistable: boolean;
  readonly isUnlistedVoter: boolean;
}

export interface DueQueries {
  readonly due: readonly Contact[];
  /** The times at which more queries may become due. */
  readonly wakeTimes: readonly number[];
}

/**
 * Returns the queries that are due. Extra addresses have a separate dial limit, because a firewall
 * may drop all dials to them, and that must not delay the listed addresses (rule 13.4).
 */
export function queriesDue(view: PacingView, contacts: readonly Contact[]): DueQueries[] {
  const { now } = view.own;
  const listed = contacts.filter((it) => !view.contacts.isExtra(it, now));
  const extra = contacts.filter((it) => view.contacts.isExtra(it, now));
  // Lift the dial limit for extra addresses only once every listed address has a result. Each peer
  // tries to bootstrap until it finds an older peer, and hundreds of peers must not all dial
  // concurrently.
  const isBootstrapper = view.role === 'bootstrapping' && listed.every((it) => it.result !== null);
  // Lift the dial limit for listed addresses while gathering locks. Only one peer per host gathers
  // locks, and each batch of dials takes several event loop turns.
  const isGathering = view.bootstrap.isAnnounced && view.platform.carriesLocks;
  return [dueAmong(view, listed, isGathering), dueAmong(view, extra, isBootstrapper)];
}

/** @param isUrgent whether the first dial to each address starts regardless of the dial limit */
function dueAmong(view: PacingView, contacts: readonly Contact[], isUrgent: boolean): DueQueries {
  const { now } = view.own;
  const idle = contacts.filter(({ question }) => question === null);
  const wakeTimes = idle.map((contact) => nextQueryAt(view, contact));
  const ready = idle.filter((contact) => nextQueryAt(view, contact) <= now).sort(byUrgency);
  // An unlisted voter resigns unless it reaches its successor in time, so it must not wait for
  // dials to dead addresses. A mesh has too few voters to overload a machine (rule 13.22).
  const seeksSuccessor = view.isUnlistedVoter && view.own.hasQuorum;
  let dials = seeksSuccessor ? Infinity : freeDials(contacts, now, view.platform.slowDialsMax);
  const due = ready.filter((contact) => {
    return (isUrgent && contact.result === null) || !needsDial(contact) || dials-- > 0;
  });
  // Wake when a dial becomes slow, because a waiting dial may then start.
  if (dials < 0) {
    for (const { askedAt, question } of contacts) if (question) wakeTimes.push(askedAt + dialMs);
    if (due.length > 0) wakeTimes.push(now + dialMs);
  }
  return { due, wakeTimes };
}

/**
 * Returns when to query a contact next. A closing voter and an announced bootstrap need new
 * responses, so they query immediately and often.
 */
function nextQueryAt(view: PacingView, contact: Contact): number {
  const { bootstrap, leavingSerial, own, survivors } = view;
  const { askedAt, result } = contact;
  if (own.phase === 'leaving') {
    if ((result?.serial ?? 0) <= leavingSerial) return askedAt;
    if (contact.report !== null) return askedAt + quickPollMs;
  }
  // Query an unlinked survivor often, because jobs wait for its records until its address refuses
  // (rule 14.7).
  if (own.hasQuorum && survivors.isAt(contact.address)) return askedAt + quickPollMs;
  if (!bootstrap.isAnnounced) return askedAt + queryIntervalMs(view);
  if (bootstrap.needsAnswerOf(contact)) return askedAt;
  return (
    askedAt + (bootstrap.hasResigned(contact, own.gathered) ? queryIntervalMs(view) : quickPollMs)
  );
}

/**
 * Returns when to query the guide, the peer to which this peer leaves the search for a mesh. The
 * interval is longer than for other queries, because the guide queries this peer anyway, and a
 * query carries the same report as a response.
 */
export function queryGuideAt(view: PacingView, guide: Contact): number {
  return guide.heardAt + 1.5 * queryIntervalMs(view) + backoffMs(view);
}

function queryIntervalMs(view: PacingView): number {
  return Math.min(pollMs, lookUpMs(view));
}

/** Returns the interval between two lookups. */
export function lookUpMs(view: PacingView): number {
  const { ageMs, contacts, own, platform, role } = view;
  if (!view.isPolling) {
    // A member repeats its lookups only to find itself in the list. It backs off, because being
    // listed becomes less likely over time (rule 13.2).
    const msMax = view.isUnlistable ? platform.blockerLookUpMsMax : platform.memberLookUpMsMax;
    return Math.min(msMax, pollMs + Math.floor(ageMs / 8));
  }
  const queriesAll = role === 'bootstrapping' || role === 'searching';
  const awaitsList = queriesAll || !view.knowsAddress || own.phase !== 'open';
  const leaseMs = own.mesh?.state.configuration.leaseMs ?? Infinity;
  const peer = { hasQuorum: own.hasQuorum, awaitsList, listed: contacts.list.length, leaseMs };
  return Math.max(platform.lookUpMs(peer), backoffMs(view));
}

/**
 * Returns the minimum poll interval of a new peer in single-host mode. A long wait indicates a busy
 * host, and polling would add to the load (rule 13.17).
 */
function backoffMs({ ageMs, hasHadQuorum, platform }: PacingView): number {
  return platform.carriesLocks && !hasHadQuorum ? Math.min(pollMs, Math.floor(ageMs / 3)) : 0;
}
