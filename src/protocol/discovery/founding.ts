/**
 * Decides when a peer may open a new mesh (rules 13.5 to 13.8).
 *
 *     asks all ─▶ waits for discoveryDelay ─▶ announces ─▶ all resign ─▶ waits a lease ─▶ opens
 *        ▲─────────── a sign that a vote may have moved, or another founder ───────────┘
 *
 * A new mesh is safe if no old mesh can grant again, and no old lock is valid. The founder assumes
 * that each instance is listed from `discoveryDelay` after its start until its end, and that a
 * running peer does not refuse. The danger is thus a voter that is too young to be listed.
 *
 * 1. `tryToBegin` finds a moment at which no listed peer has a quorum.
 * 2. `advance` waits for `discoveryDelay`, until all instances of that moment are listed. A younger
 *    instance can get a vote only from one of them. `Discovery` asks them all the time, and starts
 *    again at each sign that one may have had a quorum. So the founder knows all old voters.
 * 3. `#tryToAnnounce` makes each question say that this peer founds. Each asked peer *resigns* once
 *    its locks have ended: it leaves its mesh, and forgets its votes. So no old quorum can return.
 * 4. `#tryToOpen` waits until all have resigned, and then for the lease of any unlisted holder.
 *    The new mesh starts above the clocks of all these peers, so tokens go on rising.
 *
 * In a folder, all holders are listed. So the announcement names the new mesh, and each peer joins
 * it with its locks instead of resigning. The founder opens once it has them all (rule 13.17).
 *
 * Questions and look-ups have serial numbers. They show which answers were asked for after a step.
 */

import { greater, noStamp } from '../model/clock.ts';
import type { PeerId, Stamp } from '../model/ids.ts';
import { type Contact, isListed, type Question } from './contacts.ts';
import type { DiscoveryOptions } from './own-state.ts';
import { byPlaceInLine, type Report, type Result, showsEnd, type Wait } from './report.ts';
import { delayOpeningUntil } from './step-time.ts';
import { Survivors } from './survivors.ts';

interface Announcement {
  readonly at: number;
  /** Since when no peer has reported a mesh; `null` while one does. */
  resignedAt: number | null;
  /** When it first lacked only the claims of some peers. */
  readyAt: number | null;
  /** The last list must be later than `serial`; `null` until all else is done. */
  done: {
    readonly serial: number;
    /** Of the arrival of that list. A folder's last answers must be later. */
    listedSerial: number | null;
    /** The addresses that were not awaited before that list. */
    added: ReadonlySet<string>;
  } | null;
}

/** What one review knows. */
export interface Survey {
  readonly now: number;
  /** The latest serial that was used. */
  readonly serial: number;
  /** The serial of the look-up that gave the list. */
  readonly listSerial: number;
  /** The result of `selectAwaited`, for all contacts except this peer. */
  readonly contacts: readonly Contact[];
  readonly stopped: readonly string[];
  /** The addresses whose refusal a restart may explain. */
  readonly booting: readonly string[];
  readonly holdsLocks: boolean;
  readonly gathered: readonly PeerId[];
  readonly leaseMs: number;
}

export type Progress =
  | { readonly step: 'wait'; readonly wait: Wait; readonly until: number }
  | { readonly step: 'announce'; readonly clock: Stamp; readonly leaseMs: number }
  | { readonly step: 'list' }
  /** With what the new mesh takes over from the earlier ones. */
  | { readonly step: 'open'; readonly clock: Stamp; readonly survivors: Survivors };

const asking: Progress = { step: 'wait', wait: { code: 'asking' }, until: Infinity };

/** How many of the refusing addresses a message names. */
const namedMax = 3;

/** One wait. A restart replaces the whole object, and so forgets all that it has learned. */
export class Founding {
  readonly #options: DiscoveryOptions;
  /** Of the restart, and later of the announcement. Only the results of later questions count. */
  #sinceSerial: number;
  /** The moment at which no listed peer had a quorum. */
  #begun: { readonly at: number; readonly serial: number } | null = null;
  #announcement: Announcement | null = null;
  /**
   * No process at these addresses has an old vote, or can found without this peer. So their silence
   * restarts nothing, and a mesh can form beside new instances that crash or pause (rule 13.6).
   */
  readonly #clear = new Map<string, 'refused' | 'followed'>();
  readonly #survivors = new Survivors();
  /** In single-host mode: the addresses known at the start of this wait, or at its last list. */
  #awaited: ReadonlySet<string> | null = null;
  #clock: Stamp = noStamp;
  #leaseMs = 0;

  constructor(options: DiscoveryOptions, serial: number) {
    this.#options = options;
    this.#sinceSerial = serial;
  }

  get isAnnounced(): boolean {
    return this.#announcement !== null;
  }

  get begunAt(): number {
    return this.#begun?.at ?? Infinity;
  }

  /**
   * Notes the arrival of the last list, and chooses the contacts of a survey.
   *
   * In single-host mode, a process that starts during the wait counts only from the last list on,
   * which shows all that run. A stream of scripts would otherwise outrun a busy peer (rule 13.17).
   */
  selectAwaited(
    contacts: readonly Contact[],
    listSerial: number,
    serial: number,
  ): readonly Contact[] {
    if (!this.#options.platform.carriesLocks || listSerial === 0) return contacts;
    const addresses = contacts.map(({ address }) => address);
    const done = this.#announcement?.done;
    if (done?.listedSerial === null && listSerial > done.serial) {
      // During a slow lookup, an unlisted voter may pass its vote to a peer that has answered.
      done.listedSerial = serial;
      done.added = new Set(addresses.filter((address) => !this.#awaited?.has(address)));
      this.#awaited = new Set(addresses);
      // Such a peer may have passed a vote on, and exited, after the list was read.
      const hasExited = contacts.some((it) => this.#isAdded(it) && it.result?.kind === 'refuses');
      if (hasExited) this.#repeatLastList();
    }
    this.#awaited ??= new Set(addresses);
    // A known holder always counts, because the new mesh needs its lease.
    return contacts.filter(({ address, report }) => {
      return this.#awaited?.has(address) || report?.isFounding || report?.holdsLocks;
    });
  }

  /** Takes back the announcement. The time that has been waited still counts. */
  withdraw(): void {
    this.#announcement = null;
  }

  isClear({ address }: Contact): boolean {
    return this.#clear.has(address);
  }

  /** Whether its result is for a question since the restart, or since the announcement. */
  isCurrent({ result }: Contact): boolean {
    return result !== null && result.serial > this.#sinceSerial;
  }

  /** Whether the contact is clear, or showed no old mesh at a question after the announcement. */
  hasResigned(contact: Contact, gathered: readonly PeerId[]): boolean {
    const { result } = contact;
    if (this.isClear(contact)) return true;
    if (!this.isCurrent(contact)) return false;
    if (result?.kind !== 'answers' || result.report.mesh === null) return true;
    const { holdsLocks, id } = result.report;
    // A vote must not come before the committed rounds of a holder (rule 13.17).
    return hasJoined(result) && (!holdsLocks || gathered.includes(id));
  }

  /** Whether a question to the contact can take an announced founding further at once. */
  needsAnswerOf(contact: Contact): boolean {
    if (!this.isCurrent(contact)) return !this.isClear(contact);
    return mustJoin(contact.result) || (this.#hasLastList && this.#lacksLastAnswer(contact));
  }

  /** A peer that has read the announcement, and is in another mesh, needs a new one (13.17). */
  isDesertedBy(contact: Contact, next: Result): boolean {
    return this.isAnnounced && this.isCurrent(contact) && mustJoin(next);
  }

  /** Whether the peer there may have passed a vote to an unlisted instance (rule 13.5). */
  isDisturbedBy(contact: Contact, next: Result, unopened: ReadonlySet<number>): boolean {
    if (this.isClear(contact)) return false;
    if (next.kind === 'silent') return true;
    const { report, result } = contact;
    const latest = [report, result?.kind === 'answers' ? result.report : null];
    // A peer that has ended cannot say whether it had a quorum in its last second.
    const isLost = latest.some((it) => it && mayHaveVote(it, unopened) && showsEnd(next, it.id));
    return this.#begun !== null && isLost;
  }

  /** `hear` must follow for an answer. */
  onResult(contact: Contact, { serial, wasListed }: Question, result: Result): void {
    const { address } = contact;
    if (wasListed) this.#survivors.takeEnded(address, result);
    const hasEnded = result.kind === 'refuses' && this.#lacksLastAnswer(contact);
    // It gives no last answer, and a list from before its end may lack its successor (rule 13.17).
    if (hasEnded) this.#repeatLastList();
    // A peer that is new in the last list may have voted after that list, unless it has no clock.
    const mayHaveVoted =
      result.kind === 'answers' ? result.report.clock !== noStamp : contact.result === null;
    if (mayHaveVoted && this.#isAdded(contact)) this.#repeatLastList();
    if (!this.#options.platform.clearsAddresses) return;
    // After an earlier question, a process there may have got a vote before the wait began.
    if (this.#begun === null || serial <= this.#begun.serial || result.kind === 'silent') return;
    if (result.kind === 'refuses') {
      this.#clear.set(address, this.#clear.get(address) ?? 'refused');
      return;
    }
    const { question, report: answer } = result;
    // That peer has heard of a founder ahead of it, and so has restarted its own wait.
    const follows = question.leads && !answer.isFounding && byPlaceInLine(question, answer) < 0;
    if (follows) this.#clear.set(address, 'followed');
    else this.#clear.delete(address);
  }

  /** Takes the report of a peer without a quorum. */
  hear({ clock, id, leaseMs, mesh }: Report, address: string | null): void {
    this.#clock = greater(this.#clock, clock);
    this.#leaseMs = Math.max(this.#leaseMs, leaseMs);
    // Only a peer that has had a quorum or a vote reports its clock.
    if (clock !== noStamp) this.#survivors.add(id, address);
    // A peer with a mesh may have a vote, or get one (rule 13.6).
    if (mesh !== null && address !== null) this.#clear.delete(address);
    // It may also have renewed the lock of an unlisted holder, so the lease begins again.
    if (mesh !== null && this.#announcement !== null) this.#announcement.resignedAt = null;
  }

  /** A silent peer may be paused or cut off, and may still grant locks (rule 13.5). */
  silenceIn({ contacts, now }: Survey): Wait | null {
    for (const { address, result } of this.#watched(contacts, now)) {
      if (result?.kind !== 'silent') continue;
      const { cause, detail, since } = result;
      return { code: 'silent-address', address, forMs: Math.round(now - since), detail, cause };
    }
    return null;
  }

  /**
   * Begins the wait once each address has refused or answered. None has a quorum, because that
   * would have replaced this object. This peer need not be listed yet.
   */
  tryToBegin({ contacts, now, serial }: Survey): void {
    const hasAskedAll = this.#watched(contacts, now).every((it) => this.isCurrent(it));
    if (hasAskedAll) this.#begun ??= { at: now, serial };
  }

  /** The caller has checked that this peer is listed, and that no address is silent. */
  advance(survey: Survey): Progress {
    if (this.#begun === null) return asking;
    const calmUntil = this.#begun.at + this.#options.delayMs;
    if (survey.now < calmUntil) return waitUntil('discovery-delay', calmUntil, survey.now);
    if (this.#announcement === null) return this.#tryToAnnounce(survey);
    return this.#tryToOpen(this.#announcement, survey);
  }

  #tryToAnnounce(survey: Survey): Progress {
    const { contacts, holdsLocks, leaseMs, now, serial } = survey;
    // An address that has entered the list during the wait may be the young voter.
    if (!contacts.every((it) => this.isClear(it) || this.isCurrent(it))) return asking;
    const objection = this.#objectionIn(survey);
    if (objection !== null) return objection;
    // The founder resigns as it announces, which must not end a lock before its deadline (13.7).
    const mustWait = holdsLocks && !this.#options.platform.carriesLocks;
    if (mustWait) return waitUntil('old-locks', now + leaseMs, now);
    this.#sinceSerial = serial;
    this.#announcement = { at: now, resignedAt: null, readyAt: null, done: null };
    // A shorter lease would end a carried lock before the deadline that its holder has read.
    const leases = contacts.map(({ report }) => (report?.holdsLocks ? report.leaseMs : 0));
    const neededMs = Math.max(holdsLocks ? leaseMs : 0, ...leases);
    return { step: 'announce', clock: this.#clock, leaseMs: neededMs };
  }

  #tryToOpen(announcement: Announcement, survey: Survey): Progress {
    const { contacts, gathered, now } = survey;
    const haveResigned = contacts.every((it) => this.hasResigned(it, gathered));
    if (haveResigned) announcement.resignedAt ??= now;
    // An address may enter the list during the lease. It must answer too.
    const objection =
      this.#oldLocksIn(announcement, survey) ?? (haveResigned ? this.#objectionIn(survey) : asking);
    if (objection !== null) {
      // If each new peer repeated the last list, a stream of scripts would outrun it (rule 13.17).
      const awaited = contacts.filter((it) => !this.hasResigned(it, gathered));
      if (haveResigned || !awaited.every((it) => this.#isAdded(it))) announcement.done = null;
      return objection;
    }
    // A peer that has ended may have given its vote to a peer that the last list lacks.
    announcement.done ??= { serial: survey.serial, listedSerial: null, added: new Set() };
    if (survey.listSerial <= announcement.done.serial) return { step: 'list' };
    if (contacts.some((it) => this.#lacksLastAnswer(it))) return asking;
    // From here on, it is safe to open.
    announcement.readyAt ??= now;
    const times = { announcedAt: announcement.at, readyAt: announcement.readyAt };
    const until = this.#options.platform.carriesLocks ? delayOpeningUntil(survey, times) : null;
    if (until !== null) return { step: 'wait', wait: { code: 'asking' }, until };
    this.#announcement = null;
    return { step: 'open', clock: this.#clock, survivors: this.#survivors };
  }

  #repeatLastList(): void {
    if (this.#announcement !== null) this.#announcement.done = null;
  }

  #isAdded({ address }: Contact): boolean {
    return this.#announcement?.done?.added.has(address) === true;
  }

  /**
   * A late report may have led a peer back to voters that had not left yet. Without the wait of a
   * lease, only an answer from after the last voter has left shows that it got no lock (13.17).
   */
  #lacksLastAnswer({ result }: Contact): boolean {
    if (!this.#options.platform.carriesLocks || result?.kind !== 'answers') return false;
    return result.serial <= (this.#announcement?.done?.listedSerial ?? Infinity);
  }

  get #hasLastList(): boolean {
    return (this.#announcement?.done?.listedSerial ?? null) !== null;
  }

  #watched(contacts: readonly Contact[], now: number): readonly Contact[] {
    return contacts.filter((it) => isListed(it, now) && !this.isClear(it));
  }

  #oldLocksIn({ resignedAt }: Announcement, { leaseMs: ownMs, now }: Survey): Progress | null {
    const leaseMs = Math.max(this.#leaseMs, ownMs);
    if (resignedAt === null) return waitUntil('old-locks', now + leaseMs, now);
    // A peer that is not listed may hold locks until its lease ends (rule 13.7).
    const opensAt = resignedAt + (this.#options.platform.hasUnlistedPeers ? leaseMs : 0);
    return now < opensAt ? waitUntil('old-locks', opensAt, now) : null;
  }

  #objectionIn({ booting, contacts, now, stopped }: Survey): Progress | null {
    // Each founder announces before it asks, so one of two founders sees the other (rule 13.4).
    if (contacts.some(({ report }) => report?.isFounding)) return asking;
    // A firewall that refuses would give each instance its own mesh. So the founder and the
    // answering addresses must outnumber the refusing addresses (rule 13.8).
    if (!this.#options.platform.hasFirewalls) return null;
    const listed = contacts.filter((it) => isListed(it, now));
    const answering = listed.filter(({ report, result }) => report && result?.kind === 'answers');
    const refusing = listed.filter(({ address, result }) => {
      // The platform explains this refusal, so it is no sign of a firewall (rule 13.19).
      if (stopped.includes(address)) return false;
      // A peer that has followed was reachable, so its refusal shows only its end.
      const mark = this.#clear.get(address);
      return mark === undefined ? result?.kind === 'refuses' : mark === 'refused';
    });
    if (refusing.length <= answering.length) return null;
    // Behind a firewall, a majority would found too. So restarts only break a tie (rule 13.19).
    const isTie = refusing.length === answering.length + 1;
    if (isTie && refusing.every(({ address }) => booting.includes(address))) return null;
    const addresses = refusing.slice(0, namedMax).map(({ address }) => address);
    const counts = { refusing: refusing.length, listed: listed.length + 1, addresses };
    return { step: 'wait', wait: { code: 'refusing-addresses', ...counts }, until: Infinity };
  }
}

/** A newcomer in a mesh that has never opened equals a peer without a mesh (rule 13.17). */
function mayHaveVote({ lastQuorum, mesh }: Report, unopened: ReadonlySet<number>): boolean {
  return mesh !== null && (lastQuorum !== null || !unopened.has(mesh.state.origin));
}

/** Whether the peer is in the mesh that the question has announced. */
function hasJoined({ question, report }: Extract<Result, { kind: 'answers' }>): boolean {
  return report.mesh?.state.origin === question.mesh?.state.origin;
}

/** A peer answers before it reads the question. So its first answer has its old mesh. */
function mustJoin(result: Result | null): boolean {
  if (result?.kind !== 'answers' || result.report.holdsLocks === undefined) return false;
  return result.report.mesh !== null && !hasJoined(result);
}

function waitUntil(code: 'discovery-delay' | 'old-locks', until: number, now: number): Progress {
  return { step: 'wait', wait: { code, leftMs: Math.ceil(until - now) }, until };
}
