/**
 * Finds a mesh for a peer, or founds one (protocol.md, section 13). Like `Node`, it takes an input
 * and returns what the peer must do. This file decides whom to ask, and when.
 *
 *     no quorum ──▶ asks discovery and the addresses ──a peer has a quorum──▶ joins
 *                      ├──an older peer leads──▶ asks only that peer
 *                      └──otherwise──▶ asks all, and founds (founding.ts)
 */

import { unreachable } from '../model/assert.ts';
import { noStamp } from '../model/clock.ts';
import { hashOfText } from '../model/hash.ts';
import type { PeerId } from '../model/ids.ts';
import { type Contact, Contacts, freshMs, isHeard, isListed, longAgo } from './contacts.ts';
import { byUrgency, dialMs, freeDials, needsDial } from './dials.ts';
import { Founding } from './founding.ts';
import { Membership } from './membership.ts';
import { byAge, type Report, type Result, votersIn, type Wait } from './report.ts';
import type { DiscoveryInput, DiscoveryOptions, DiscoveryOutput, Standing } from './standing.ts';

/** From one look-up or question to the next (rule 13.3). */
const pollMs = 1_000;

/** The same in a folder without a quorum, and for a peer that a founder waits for. */
const quickPollMs = 100;

/** The peers of a folder share their processors, so each of them slows the poll down. */
const pollMsPerPeer = 20;

/** For how long discovery may fail before the wait of rule 13.5 begins again: one slow look-up. */
const blindMs = 8_000;

export class Discovery {
  readonly contacts: Contacts = new Contacts();
  /** Why the peer has no quorum, or what is wrong with the list of a voter. */
  wait: Wait | null = { code: 'asking' };
  /** When the next step is due, by the monotonic clock. */
  wakeAt = 0;
  readonly #options: DiscoveryOptions;
  readonly #membership: Membership;
  readonly #founding: Founding;
  readonly #createdAt: number;
  /** The peer at the latest step, after that step's outputs. */
  #own: Standing;
  #outputs: DiscoveryOutput[] = [];
  #serial = 0;
  /** The latest look-up. */
  #lookUp = { askedAt: longAgo, serial: 0, isPending: false };
  /** The serial of the look-up that gave the list; 0 without a list. */
  #listSerial = 0;
  #listFault: Wait | null = null;
  /** Of the latest list. */
  #obstacle: Wait | null = null;
  /** When discovery last answered, with a list or without. */
  #answeredAt = longAgo;
  #leads = false;
  /** The longest lease of the last mesh; 0 until this peer may know a token. */
  #meshLeaseMs = 0;

  constructor(options: DiscoveryOptions, now: number) {
    this.#options = options;
    this.#membership = new Membership(options.id);
    this.#founding = new Founding(options, now);
    this.#createdAt = now;
    this.#own = {
      ...{ now, wall: options.startedAt, addresses: [], mesh: null, clock: noStamp },
      ...{ isHidden: false, hasQuorum: false, holdsLocks: false },
      ...{ linked: new Set(), linkedIds: new Set() },
    };
  }

  step(input: DiscoveryInput, own: Standing): readonly DiscoveryOutput[] {
    const before = this.#own;
    const hasSlept = this.hasSlept(own.now, own.wall);
    const wasPolling = this.#isPolling;
    this.#own = own;
    this.#outputs = [];
    this.#meshLeaseMs = this.#meshLeaseOf(own);
    if (hasSlept) this.#move(this.#membership.resign(own, 'pause'));
    // No founder can find a hidden peer, so none would wait for its locks (rule 13.13).
    if (own.isHidden) this.#move(this.#membership.resign(this.#own, 'hidden'));
    if (before.hasQuorum || own.hasQuorum || own.now - before.now > freshMs) this.#restartWait();
    if (this.#isPolling && !wasPolling) this.#forgetAll();
    // A peer without a list cannot see a silent address, so its wait begins with an answer.
    if (own.now - this.#answeredAt > blindMs) this.#restartWait();
    this.wakeAt = own.now + Math.min(pollMs, this.#pauseMsMax / 4);
    this.#take(input);
    this.#review();
    return this.#outputs;
  }

  /** Whether the platform may have replaced this peer since its last step (rule 13.9). */
  hasSlept(now: number, wall: number): boolean {
    const own = this.#own;
    // The state of a mesh that the last step has founded comes only with the next step.
    const hasMesh = own.mesh !== null || this.#outputs.some(({ type }) => type === 'found');
    return hasMesh && Math.max(now - own.now, wall - own.wall) > this.#pauseMsMax;
  }

  /** The own address that discovery lists, or the only own address. */
  get address(): string | null {
    const { addresses } = this.#own;
    return this.#listedAddress ?? (addresses.length === 1 ? addresses[0] : null) ?? null;
  }

  report(own: Standing): Report {
    const { id, leaseMs, startedAt } = this.#options;
    const { hasQuorum, mesh } = own;
    const meshLeaseMs = this.#meshLeaseOf(own);
    const hasList = !hasQuorum && this.#listFault === null && !this.#options.isExact;
    return {
      ...{ id, startedAt, address: this.address, mesh, hasQuorum },
      // A peer that never had a quorum or a vote knows no token.
      clock: meshLeaseMs > 0 ? own.clock : noStamp,
      leaseMs: Math.max(leaseMs, meshLeaseMs),
      leads: this.#leads,
      isFounding: this.#founding.isAnnounced,
      wait: this.wait,
      list: hasList ? this.contacts.list : [],
    };
  }

  #take(input: DiscoveryInput): void {
    switch (input.type) {
      case 'wake':
        return;
      case 'listed':
        this.#lookUp.isPending = false;
        this.#listSerial = this.#lookUp.serial;
        this.#listFault = null;
        this.#answeredAt = this.#own.now;
        this.#obstacle = input.obstacle ? { code: 'not-listed', obstacle: input.obstacle } : null;
        this.contacts.setList(input.list, hashOfText(this.#options.id) >>> 0, this.#own.now);
        return this.contacts.setExtra(input.extra ?? []);
      case 'list-failed':
        this.#lookUp.isPending = false;
        this.#listFault = { code: 'no-list', detail: input.detail };
        if (!input.isEmpty) return;
        this.#answeredAt = this.#own.now;
        this.#listSerial = 0;
        return;
      case 'result':
        return this.#onResult(this.contacts.get(input.address), input.result);
      case 'asked':
        return this.#hear(input.report, input.report.address);
      default:
        return unreachable(input);
    }
  }

  #onResult(contact: Contact, result: Result): void {
    const { question } = contact;
    if (question === null) return;
    const since = contact.result?.kind === result.kind ? contact.result.since : contact.askedAt;
    this.#founding.onResult(contact, this.#serial);
    contact.question = null;
    contact.report = null;
    contact.result = { ...result, serial: question.serial, since };
    if (result.kind === 'answers') this.#hear(result.report, contact.address);
    // The address may have left the list since. Its peer may have passed a vote on (rule 13.5).
    if (result.kind === 'silent' && question.wasListed) this.#restartWait();
  }

  #hear(report: Report, address: string | null): void {
    if (report.id === this.#options.id || this.#own.isHidden) return;
    const { hasQuorum, now } = this.#own;
    if (address !== null && this.#isPolling) {
      Object.assign(this.contacts.get(address), { report, heardAt: now });
    }
    if (!hasQuorum) this.contacts.addList(report.list, now);
    if (report.hasQuorum) this.#restartWait();
    this.#founding.hear(report);
    this.#move(this.#membership.hear(report, this.#own));
  }

  #review(): void {
    this.#leads = false;
    this.wait = null;
    if (!this.#isPolling) return;
    const { addresses, hasQuorum, now } = this.#own;
    if (this.contacts.forgetOld(now, addresses)) this.#restartWait();
    const others = this.contacts.all.filter(({ address }) => !addresses.includes(address));
    if (hasQuorum) this.wait = this.#listFault ?? this.#obstacle;
    // A voter asks each address outside its mesh (rule 13.3).
    const unlinked = (): Contact[] => others.filter((contact) => !this.#isLinked(contact));
    this.#ask(hasQuorum ? unlinked() : this.#seek(others));
    if (this.#isDue(this.#lookUp.askedAt + this.#lookUpMs)) this.#lookUpList();
  }

  /** An extra address is usually the second address of a peer, so only the id shows its link. */
  #isLinked(contact: Contact): boolean {
    const { linked, linkedIds, now } = this.#own;
    if (linked.has(contact.address)) return true;
    return this.contacts.isExtra(contact, now) && linkedIds.has(contact.report?.id ?? '');
  }

  /** Follows another peer, or tries to found (rule 13.4). @returns whom to ask */
  #seek(contacts: readonly Contact[]): readonly Contact[] {
    if (this.#own.isHidden) {
      this.wait = this.#listFault ?? { code: 'asking' };
      this.#restartWait();
      return [];
    }
    // A slow guide stays until its question ends. Otherwise, a busy machine would get more dials.
    const heard = contacts.filter((it) => isHeard(it, this.#own.now) || it.question !== null);
    const guide =
      heard.find(({ report }) => report?.hasQuorum) ??
      this.#firstInLine(heard.filter(({ report }) => report?.leads));
    if (guide?.report) {
      const { hasQuorum, id, wait } = guide.report;
      this.wait = hasQuorum ? { code: 'joining', detail: id } : wait;
      // Younger peers may follow this peer in turn.
      this.#leads = !hasQuorum;
    } else this.wait = this.#tryToFound(contacts.filter((it) => !this.#isVacant(it)));
    // If no peer can found, only the oldest asks all.
    const only = guide ?? (this.#leads ? undefined : this.#firstInLine(heard));
    if (only === undefined) return contacts;
    // This peer does not watch all addresses now, so its wait does not count.
    this.#restartWait();
    // The oldest peer asks this peer anyway, and its question tells as much as its answer.
    return this.#isDue(only.heardAt + 1.5 * this.#pollMs) ? [only] : [];
  }

  /** A firewall may drop all IPv6, so a founder awaits an extra address only once (rule 13.3). */
  #isVacant(contact: Contact): boolean {
    const hasNoPeer = contact.result !== null && contact.report === null;
    return hasNoPeer && this.contacts.isExtra(contact, this.#own.now);
  }

  /** A peer that has announced a founding comes first, then the oldest (rule 13.4). */
  #firstInLine(contacts: readonly Contact[]): Contact | undefined {
    let best: Pick<Report, 'id' | 'startedAt' | 'isFounding'> = {
      ...this.#options,
      isFounding: this.#founding.isAnnounced,
    };
    let first: Contact | undefined;
    for (const contact of contacts) {
      const { report } = contact;
      if (report === null) continue;
      const order = Number(best.isFounding) - Number(report.isFounding) || byAge(report, best);
      if (order < 0) [best, first] = [report, contact];
    }
    return first;
  }

  #tryToFound(contacts: readonly Contact[]): Wait | null {
    const { holdsLocks, now } = this.#own;
    const silence = silenceAmong(contacts, now);
    if (silence !== null) this.#restartWait();
    const address = this.#listedAddress;
    // One failed look-up must not end a founding, or a source that fails often would allow none.
    const isStale = this.#listFault !== null && now - this.#answeredAt > freshMs;
    // Other founders must be able to find this mesh (rule 13.4).
    if (address === undefined || this.#obstacle !== null || this.#listSerial === 0 || isStale) {
      this.#founding.withdraw();
      return this.#whyUnlisted();
    }
    this.#leads = true;
    if (silence !== null) return silence;
    const leaseMs = Math.max(this.#options.leaseMs, this.#meshLeaseMs);
    const serials = { serial: this.#serial, listSerial: this.#listSerial };
    const progress = this.#founding.review({ ...serials, contacts, holdsLocks, leaseMs, now });
    switch (progress.step) {
      case 'wait':
        this.wakeAt = Math.min(this.wakeAt, progress.until);
        return progress.wait;
      case 'announce':
        this.#move(this.#membership.resign(this.#own, 'founding'));
        return this.#tryToFound(contacts);
      case 'list':
        // After a failure, the next look-up comes at its usual time.
        if (this.#listFault === null) this.#lookUpList();
        return this.#listFault ?? { code: 'asking' };
      case 'open':
        this.#move([
          {
            type: 'found',
            address,
            clock: progress.clock,
            survivors: survivorsAmong(contacts, now),
          },
        ]);
        // All peers hear of the new mesh at once.
        for (const contact of contacts) contact.askedAt = now - pollMs;
        return null;
      default:
        return unreachable(progress);
    }
  }

  #whyUnlisted(): Wait {
    const { addresses, now } = this.#own;
    if (this.#listFault !== null) return this.#listFault;
    if (this.#obstacle !== null) return this.#obstacle;
    if (addresses.length === 0) return { code: 'port-in-use' };
    if (this.#listSerial === 0) return { code: 'asking' };
    const leftMs = Math.ceil(this.#createdAt + this.#options.delayMs - now);
    return leftMs > 0 ? { code: 'discovery-delay', leftMs } : { code: 'not-listed' };
  }

  #ask(contacts: readonly Contact[]): void {
    const { now } = this.#own;
    const due = contacts.filter((it) => !it.question && this.#isDue(this.#nextQuestionAt(it)));
    let dials = freeDials(contacts, now, this.#options.isExact);
    for (const contact of due.sort(byUrgency)) {
      if (needsDial(contact) && dials-- <= 0) continue;
      contact.askedAt = now;
      contact.question = { serial: ++this.#serial, wasListed: isListed(contact, now) };
      this.#outputs.push({ type: 'ask', address: contact.address });
    }
    // A dial that becomes slow may let a waiting one begin.
    if (dials < 0) for (const it of contacts) if (it.question) this.#isDue(it.askedAt + dialMs);
  }

  #nextQuestionAt(contact: Contact): number {
    const founding = this.#founding;
    if (!founding.isAnnounced || founding.hasResigned(contact))
      return contact.askedAt + this.#pollMs;
    return contact.askedAt + (founding.isCurrent(contact) ? quickPollMs : 0);
  }

  #lookUpList(): void {
    if (this.#lookUp.isPending) return;
    this.#lookUp = { askedAt: this.#own.now, serial: ++this.#serial, isPending: true };
    this.#outputs.push({ type: 'list' });
  }

  /** The rest of this step must see the peer as it is after these outputs. */
  #move(outputs: readonly DiscoveryOutput[]): void {
    for (const output of outputs) {
      this.#outputs.push(output);
      if (output.type === 'two-meshes') continue;
      const mesh = output.type === 'join' ? output.mesh : null;
      this.#own = { ...this.#own, mesh, hasQuorum: false, holdsLocks: false };
    }
  }

  /** A member has not looked for a long time, so its addresses may belong to others now. */
  #forgetAll(): void {
    this.contacts.clear();
    this.#lookUp.askedAt = longAgo;
    this.#listSerial = 0;
    this.#listFault = null;
    this.#obstacle = null;
    this.#answeredAt = longAgo;
  }

  #restartWait(): void {
    this.#founding.restart(this.#own.now, this.#serial);
  }

  /** Asks for a step at that time, unless it has come. */
  #isDue(at: number): boolean {
    if (at > this.#own.now) this.wakeAt = Math.min(this.wakeAt, at);
    return at <= this.#own.now;
  }

  #meshLeaseOf({ hasQuorum, mesh }: Standing): number {
    if (mesh === null) return this.#meshLeaseMs;
    if (!hasQuorum && !votersIn(mesh.state).includes(this.#options.id)) return this.#meshLeaseMs;
    return Math.max(mesh.state.configuration.leaseMs, mesh.state.target?.leaseMs ?? 0);
  }

  get #listedAddress(): string | undefined {
    const { addresses, now } = this.#own;
    return addresses.find((address) => this.contacts.lists(address, now));
  }

  /** A member with a quorum asks nothing, so that it costs the others nothing. */
  get #isPolling(): boolean {
    const { hasQuorum, mesh } = this.#own;
    return !hasQuorum || (mesh !== null && votersIn(mesh.state).includes(this.#options.id));
  }

  get #pollMs(): number {
    return Math.min(pollMs, this.#lookUpMs);
  }

  get #lookUpMs(): number {
    if (!this.#options.isExact) return pollMs;
    const crowdMs = pollMsPerPeer * this.contacts.list.length;
    return Math.min(blindMs / 2, Math.max(this.#own.hasQuorum ? pollMs : quickPollMs, crowdMs));
  }

  get #pauseMsMax(): number {
    const { delayMs, isExact, leaseMs } = this.#options;
    const inForceMs = this.#own.mesh?.state.configuration.leaseMs ?? leaseMs;
    return isExact ? Infinity : Math.max(delayMs, inForceMs);
  }
}

/** Only a peer that has had a quorum or a vote reports its clock. */
function survivorsAmong(contacts: readonly Contact[], now: number): PeerId[] {
  const reports = contacts.flatMap((it) => (isHeard(it, now) && it.report) || []);
  return [...new Set(reports.filter(({ clock }) => clock !== noStamp).map(({ id }) => id))];
}

/** A silent peer may still grant locks (rule 13.5). */
function silenceAmong(contacts: readonly Contact[], now: number): Wait | null {
  for (const contact of contacts) {
    const { address, result } = contact;
    if (result?.kind !== 'silent' || !isListed(contact, now)) continue;
    const forMs = Math.round(now - result.since);
    return { code: 'silent-address', address, forMs, detail: result.detail, cause: result.cause };
  }
  return null;
}
