/**
 * Decides when a peer may open a new mesh (rules 13.5, 13.7).
 *
 *     waits for discoveryDelay ─▶ announces ─▶ all have resigned ─▶ waits for a lease ─▶ opens
 *        ▲──────── a silent address, a quorum, a pause, or an older founder ────────┘
 *
 * Questions and look-ups have serial numbers. They show which answers were asked for after a step.
 */

import { greater, noStamp } from '../model/clock.ts';
import type { Stamp } from '../model/ids.ts';
import { type Contact, isListed } from './contacts.ts';
import type { Report, Wait } from './report.ts';
import type { DiscoveryOptions } from './standing.ts';

interface Attempt {
  /** Since when no peer has reported a mesh; `null` while one does. */
  resignedAt: number | null;
  /** The serial at which the latest peer was first seen without a mesh, or was seen to be gone. */
  newsSerial: number;
  clock: Stamp;
  leaseMs: number;
}

/** What one review knows. */
export interface Survey {
  readonly now: number;
  /** The latest serial that was used. */
  readonly serial: number;
  /** The serial of the look-up that gave the list. */
  readonly listSerial: number;
  /** All contacts, except this peer. */
  readonly contacts: readonly Contact[];
  readonly holdsLocks: boolean;
  readonly leaseMs: number;
}

export type Progress =
  | { readonly step: 'wait'; readonly wait: Wait; readonly until: number }
  | { readonly step: 'announce' | 'list' }
  | { readonly step: 'open'; readonly clock: Stamp };

const asking: Progress = { step: 'wait', wait: { code: 'asking' }, until: Infinity };

export class Founding {
  readonly #options: DiscoveryOptions;
  #calmAt: number;
  /** Only the results of later questions count. */
  #sinceSerial = 0;
  #attempt: Attempt | null = null;

  constructor(options: DiscoveryOptions, now: number) {
    this.#options = options;
    this.#calmAt = now;
  }

  get isAnnounced(): boolean {
    return this.#attempt !== null;
  }

  /** Begins the wait for `discoveryDelay` again (rule 13.5). */
  restart(now: number, serial: number): void {
    this.#calmAt = now;
    this.#sinceSerial = serial;
    this.#attempt = null;
  }

  /** Takes back the announcement. The time that has been waited still counts. */
  withdraw(): void {
    this.#attempt = null;
  }

  isCurrent({ result }: Contact): boolean {
    return result !== null && result.serial > this.#sinceSerial;
  }

  /** Whether the contact was asked in this attempt, and reports no mesh or gives no answer. */
  hasResigned(contact: Contact): boolean {
    const { result } = contact;
    return this.isCurrent(contact) && (result?.kind !== 'answers' || result.report.mesh === null);
  }

  /** Call this before the contact gets its new result. */
  onResult(contact: Contact, serial: number): void {
    if (this.#attempt !== null && !this.hasResigned(contact)) this.#attempt.newsSerial = serial;
  }

  hear({ clock, leaseMs, mesh }: Report): void {
    const attempt = this.#attempt;
    if (attempt === null) return;
    attempt.clock = greater(attempt.clock, clock);
    attempt.leaseMs = Math.max(attempt.leaseMs, leaseMs);
    if (mesh !== null) attempt.resignedAt = null;
  }

  /** The caller has checked that this peer is listed, and that no listed address is silent. */
  review(survey: Survey): Progress {
    const { contacts, holdsLocks, leaseMs, now, serial } = survey;
    const calmUntil = this.#calmAt + this.#options.delayMs;
    if (now < calmUntil) return waitUntil('discovery-delay', calmUntil, now);
    const refusal = this.#refusalIn(survey);
    if (refusal !== null) return { step: 'wait', wait: refusal, until: Infinity };
    if (this.#attempt !== null) return this.#continue(this.#attempt, survey);
    if (!contacts.every((it) => this.isCurrent(it)) || contacts.some(this.#isRival)) return asking;
    if (holdsLocks) return waitUntil('old-locks', now + leaseMs, now);
    this.#sinceSerial = serial;
    this.#attempt = { resignedAt: null, newsSerial: serial, clock: noStamp, leaseMs };
    return { step: 'announce' };
  }

  #continue(attempt: Attempt, { contacts, listSerial, now }: Survey): Progress {
    const haveResigned = contacts.every((it) => this.hasResigned(it));
    if (haveResigned) attempt.resignedAt ??= now;
    if (attempt.resignedAt === null) return waitUntil('old-locks', now + attempt.leaseMs, now);
    // A peer that is not listed may hold locks until its lease ends (rule 13.7).
    const opensAt = attempt.resignedAt + (this.#options.isExact ? 0 : attempt.leaseMs);
    if (now < opensAt) return waitUntil('old-locks', opensAt, now);
    if (!haveResigned || contacts.some(this.#isRival)) return asking;
    // A peer that has ended may have given its vote to a peer that the last list lacks.
    if (listSerial <= attempt.newsSerial) return { step: 'list' };
    this.#attempt = null;
    return { step: 'open', clock: attempt.clock };
  }

  /** A firewall may refuse connections to running peers. A socket file cannot (rule 13.8). */
  #refusalIn({ contacts, now }: Survey): Wait | null {
    if (this.#options.isExact) return null;
    const others = contacts.filter((it) => isListed(it, now));
    const refusing = others.filter(({ result }) => result?.kind === 'refuses').length;
    const listed = others.length + 1;
    const addresses = others
      .flatMap((it) => (it.result?.kind === 'refuses' ? it.address : []))
      .slice(0, 3);
    return 2 * refusing < listed
      ? null
      : { code: 'refusing-addresses', refusing, listed, addresses };
  }

  /** Each founder announces before it asks, so one of two founders sees the other (rule 13.4). */
  readonly #isRival = ({ result }: Contact): boolean =>
    result?.kind === 'answers' && result.report.isFounding && result.report.id !== this.#options.id;
}

function waitUntil(code: 'discovery-delay' | 'old-locks', until: number, now: number): Progress {
  return { step: 'wait', wait: { code, leftMs: Math.ceil(until - now) }, until };
}
