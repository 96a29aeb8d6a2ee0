/**
 * Decides when discovery sends its questions and lookups. Nothing here affects exclusion: the
 * conditions in founding.ts require answers, and a late answer only delays or restarts a bootstrap.
 */

import type { Contact, Contacts } from './contacts.ts';
import { byUrgency, dialMs, freeDials, needsDial } from './dials.ts';
import type { Founding } from './founding.ts';
import type { OwnState } from './own-state.ts';
import { type Platform, pollMs, quickPollMs } from './platform.ts';
import type { Role } from './role.ts';
import type { Survivors } from './survivors.ts';

/** What pacing may read of `Discovery`. */
export interface PacingView {
  readonly platform: Platform;
  readonly own: OwnState;
  readonly role: Role;
  readonly contacts: Pick<Contacts, 'isExtra' | 'list'>;
  readonly founding: Pick<Founding, 'hasResigned' | 'isAnnounced' | 'needsAnswerOf'>;
  readonly survivors: Pick<Survivors, 'isAt'>;
  /** The time since this peer was created. */
  readonly ageMs: number;
  /** The serial at which the work of a closing peer had finished. */
  readonly leavingSerial: number;
  readonly hasHadQuorum: boolean;
  readonly isPolling: boolean;
  readonly knowsAddress: boolean;
  /** Whether only an operator can get this peer listed. */
  readonly isUnlistable: boolean;
}

export interface DueQuestions {
  readonly due: readonly Contact[];
  /** The times at which more questions may become due. */
  readonly wakeTimes: readonly number[];
}

/** A firewall may drop the dials to many extra addresses. They must delay nothing (rule 13.4). */
export function questionsDue(view: PacingView, contacts: readonly Contact[]): DueQuestions[] {
  const { now } = view.own;
  const listed = contacts.filter((it) => !view.contacts.isExtra(it, now));
  const extra = contacts.filter((it) => view.contacts.isExtra(it, now));
  // Each peer leads until it has met an older one, and hundreds must not dial all at once.
  const isFounder = view.role === 'founding' && listed.every((it) => it.result !== null);
  // Only one peer of a host gathers, and each round of dials costs it several turns.
  const isGathering = view.founding.isAnnounced && view.platform.carriesLocks;
  return [dueAmong(view, listed, isGathering), dueAmong(view, extra, isFounder)];
}

/** @param isUrgent whether the first dial to each address begins at once */
function dueAmong(view: PacingView, contacts: readonly Contact[], isUrgent: boolean): DueQuestions {
  const { now } = view.own;
  const idle = contacts.filter(({ question }) => question === null);
  const wakeTimes = idle.map((contact) => nextQuestionAt(view, contact));
  const ready = idle.filter((contact) => nextQuestionAt(view, contact) <= now).sort(byUrgency);
  let dials = freeDials(contacts, now, view.platform.slowDialsMax);
  const due = ready.filter((contact) => {
    return (isUrgent && contact.result === null) || !needsDial(contact) || dials-- > 0;
  });
  // A dial that becomes slow may let a waiting one begin.
  if (dials < 0) {
    for (const { askedAt, question } of contacts) if (question) wakeTimes.push(askedAt + dialMs);
    if (due.length > 0) wakeTimes.push(now + dialMs);
  }
  return { due, wakeTimes };
}

/** A closing voter and an announced bootstrap need new answers, so they ask at once, and often. */
function nextQuestionAt(view: PacingView, contact: Contact): number {
  const { founding, leavingSerial, own, survivors } = view;
  const { askedAt, result } = contact;
  if (own.phase === 'leaving') {
    if ((result?.serial ?? 0) <= leavingSerial) return askedAt;
    if (contact.report !== null) return askedAt + quickPollMs;
  }
  // Jobs wait for the records of an unlinked survivor, until its address refuses (rule 14.7).
  if (own.hasQuorum && survivors.isAt(contact.address)) return askedAt + quickPollMs;
  if (!founding.isAnnounced) return askedAt + questionMs(view);
  if (founding.needsAnswerOf(contact)) return askedAt;
  return askedAt + (founding.hasResigned(contact, own.gathered) ? questionMs(view) : quickPollMs);
}

/** The guide asks this peer anyway, and its question tells as much as its answer. */
export function askGuideAt(view: PacingView, guide: Contact): number {
  return guide.heardAt + 1.5 * questionMs(view) + backoffMs(view);
}

function questionMs(view: PacingView): number {
  return Math.min(pollMs, lookUpMs(view));
}

/** The interval between two lookups. */
export function lookUpMs(view: PacingView): number {
  const { ageMs, contacts, own, platform, role } = view;
  if (!view.isPolling) {
    // A member only waits to be listed, which becomes less likely with its age (rule 13.2).
    const msMax = view.isUnlistable ? platform.obstacleLookUpMsMax : platform.memberLookUpMsMax;
    return Math.min(msMax, pollMs + Math.floor(ageMs / 8));
  }
  const asksAll = role === 'founding' || role === 'searching';
  const awaitsList = asksAll || !view.knowsAddress || own.phase !== 'open';
  const peer = { hasQuorum: own.hasQuorum, awaitsList, listed: contacts.list.length };
  return Math.max(platform.lookUpMs(peer), backoffMs(view));
}

/** A new peer that waits long is on a busy host, and its polls make that worse (rule 13.17). */
function backoffMs({ ageMs, hasHadQuorum, platform }: PacingView): number {
  return platform.carriesLocks && !hasHadQuorum ? Math.min(pollMs, Math.floor(ageMs / 3)) : 0;
}
