/**
 * The state that the parts of `Discovery` share, with the basic actions that each of them takes.
 * Nothing outside this directory uses it.
 */

import { noStamp } from '../model/clock.ts';
import type { PeerId } from '../model/ids.ts';
import { Bootstrap } from './bootstrap.ts';
import { type Contact, Contacts, isListed, isListedSinceQuery } from './contacts.ts';
import type { Listing } from './listing.ts';
import { LookUps } from './look-ups.ts';
import { Membership } from './membership.ts';
import { NameListing } from './name-listing.ts';
import type { DiscoveryOptions, DiscoveryOutput, LookUpResult, OwnState } from './own-state.ts';
import { type PacingView, queriesDue } from './pacing.ts';
import { type BootingContainer, bootingSince, noPods, type PodFacts } from './pod-facts.ts';
import { PodListing } from './pod-listing.ts';
import { votersIn, type Wait } from './report.ts';
import type { Role } from './role.ts';
import { Survivors } from './survivors.ts';
import { TimedOutVoters } from './timed-out-voters.ts';
import { UnlistedWarning } from './unlisted-warning.ts';

export class DiscoveryState {
  readonly contacts: Contacts = new Contacts();
  wait: Wait | null = { code: 'asking' };
  wakeAt = 0;
  address: string | null = null;
  lookUpResult: LookUpResult = { list: [] };
  avoidsVote = false;
  readonly options: DiscoveryOptions;
  readonly membership: Membership;
  readonly lookUps: LookUps = new LookUps();
  readonly listing: Listing;
  readonly timedOut: TimedOutVoters = new TimedOutVoters();
  bootstrap: Bootstrap;
  /** In single-host mode, the survivors of earlier meshes, once this peer has opened a new one. */
  survivors: Survivors = new Survivors();
  /** The origins of the meshes that this peer announced but never opened. */
  readonly unopened: Set<number> = new Set();
  readonly createdAt: number;
  /** This peer's state as of the latest step, with that step's outputs applied. */
  own: OwnState;
  outputs: DiscoveryOutput[] = [];
  /** The latest serial number of a query or lookup. Serials show which requests were sent later. */
  serial = 0;
  /** The value of `serial` when this peer, while closing, finished its work. */
  leavingSerial: number = Infinity;
  /** Whether `address` has been listed, or is this peer's only address. */
  knowsAddress = false;
  /** A different peer that uses this peer's `advertise` address. */
  twin: { readonly wait: Wait; readonly heardAt: number } | null = null;
  quorumAt: number | null = null;
  /** Whether a different peer has responded to a query since this peer's last quorum. */
  canDial = false;
  /** When this peer was last queried, or had a quorum. */
  reachedAt: number = -Infinity;
  readonly warning: UnlistedWarning = new UnlistedWarning();
  /** Time of the last step that began while `address` was `null`. */
  lackedAddressAt: number = -Infinity;
  /** Time of the last sign that a firewall hides a running pod (rule 13.19). */
  firewallAt: number = -Infinity;
  /** For each other peer, the `at` value of its last quorum that was already checked. */
  readonly checkedQuorums: Map<PeerId, number> = new Map();
  role: Role = 'none';
  /** The longest lease of the last mesh, or 0 until this peer has had a quorum or a vote. */
  meshLeaseMs = 0;

  constructor(options: DiscoveryOptions, now: number) {
    this.options = options;
    this.membership = new Membership(options.id);
    this.bootstrap = new Bootstrap(options, 0);
    this.listing = options.platform.listsPods ? new PodListing(now) : new NameListing(options, now);
    this.createdAt = now;
    this.own = {
      now,
      wall: options.startedAt,
      addresses: [],
      mesh: null,
      clock: noStamp,
      isHidden: false,
      hasQuorum: false,
      holdsLocks: false,
      phase: 'open',
      linked: new Set(),
      linkedIds: new Set(),
      linkedNotes: [],
      gathered: [],
    };
  }

  ask(contacts: readonly Contact[]): void {
    const { now } = this.own;
    for (const { due, wakeTimes } of queriesDue(this.pacingView, contacts)) {
      for (const at of wakeTimes) this.wakeBy(at);
      for (const contact of due) {
        const isOwn = this.own.addresses.includes(contact.address);
        const wasListed = !isOwn && (isListed(contact, now) || isListedSinceQuery(contact));
        contact.askedAt = now;
        contact.question = { serial: ++this.serial, wasListed };
        this.outputs.push({ type: 'ask', address: contact.address });
      }
    }
  }

  lookUpList(): void {
    if (this.lookUps.isPending) return;
    this.lookUps.begin(this.own.now, ++this.serial);
    this.outputs.push({ type: 'list' });
  }

  /** Emits membership outputs, and applies them to `own` for the rest of this step. */
  applyOutputs(outputs: readonly DiscoveryOutput[]): void {
    for (const output of outputs) {
      this.outputs.push(output);
      if (output.type === 'two-meshes') continue;
      const mesh = 'mesh' in output ? output.mesh : null;
      const carries = output.type === 'gather' || output.type === 'follow';
      const holdsLocks = carries && this.own.holdsLocks;
      this.own = { ...this.own, mesh, hasQuorum: false, holdsLocks, gathered: [] };
      this.survivors = new Survivors();
    }
  }

  /** Discards all bootstrap progress, because a vote may have moved unnoticed (rule 13.5). */
  restartWait(): void {
    this.bootstrap = new Bootstrap(this.options, this.serial);
  }

  /** Schedules a step no later than `at`, unless that time has passed. */
  wakeBy(at: number): void {
    if (at > this.own.now) this.wakeAt = Math.min(this.wakeAt, at);
  }

  isExtra(contact: Contact): boolean {
    return this.contacts.isExtra(contact, this.own.now);
  }

  /**
   * Returns whether the address is extra and no peer responded there. A bootstrap awaits such an
   * address only once, because a firewall may drop all IPv6 traffic (rule 13.3).
   */
  isVacant(contact: Contact): boolean {
    const hasNoPeer = contact.result !== null && contact.report === null;
    return hasNoPeer && this.isExtra(contact);
  }

  /**
   * Returns whether the contact's peer is linked. An extra address is usually a peer's second
   * address, so it is matched by peer ID.
   */
  isLinked(contact: Contact): boolean {
    const { linked, linkedIds } = this.own;
    if (linked.has(contact.address)) return true;
    return this.isExtra(contact) && linkedIds.has(contact.report?.id ?? '');
  }

  get podFacts(): PodFacts {
    return this.lookUpResult.podFacts ?? noPods;
  }

  get lacksPods(): boolean {
    return this.listing.blocksReadiness(this.lookUpResult, this.address);
  }

  get listedAddress(): string | undefined {
    const { addresses, now } = this.own;
    const listed = addresses.filter((address) => this.listing.lists(address, this.contacts, now));
    return listed.find((address) => address === this.address) ?? listed[0];
  }

  /** The containers whose recent start explains their refusals (rule 13.19). */
  get booting(): readonly BootingContainer[] {
    const { now, wall } = this.own;
    const watchedAt = Math.max(this.quorumAt ?? -Infinity, this.lackedAddressAt);
    return bootingSince(this.podFacts, wall - (now - Math.max(watchedAt, this.firewallAt)));
  }

  get others(): readonly Contact[] {
    return this.contacts.all.filter(({ address }) => !this.own.addresses.includes(address));
  }

  /** Whether this peer polls. A member with a quorum does not, so it adds no load to the others. */
  get isPolling(): boolean {
    return !this.own.hasQuorum || this.isVoter;
  }

  get isVoter(): boolean {
    const { mesh } = this.own;
    return mesh !== null && votersIn(mesh.state).includes(this.options.id);
  }

  get isUnlisted(): boolean {
    return this.own.now >= this.listing.unlistedAt;
  }

  get pacingView(): PacingView {
    return {
      platform: this.options.platform,
      own: this.own,
      role: this.role,
      contacts: this.contacts,
      bootstrap: this.bootstrap,
      survivors: this.survivors,
      ageMs: this.own.now - this.listing.seeksSince,
      leavingSerial: this.leavingSerial,
      hasHadQuorum: this.quorumAt !== null,
      isPolling: this.isPolling,
      knowsAddress: this.knowsAddress,
      isUnlistable: this.lookUps.blocker !== null && !this.lacksPods && !this.listing.wasRemoved,
      isUnlistedVoter: this.isUnlisted && this.isVoter,
    };
  }
}
