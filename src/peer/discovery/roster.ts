/**
 * Knows the linked peers by their notes. It proposes the voters that the core's policy chooses,
 * and holds a closing peer back until its vote has moved (rules 13.10 to 13.12).
 */

import {
  chooseTarget,
  dependsOnOneZone,
  type Electorate,
  isSettled,
  type Voter,
} from '../../protocol/discovery/choice.ts';
import { type Departure, leavesAt } from '../../protocol/discovery/hand-over.ts';
import type { Note } from '../../protocol/discovery/report.ts';
import type { MeshOptions } from '../../protocol/model/configuration.ts';
import type { PeerId } from '../../protocol/model/ids.ts';
import type { LinkStatus } from '../connections/remote.ts';
import type { SharedContext } from '../driver/core-context.ts';
import type { Driver } from '../driver/driver.ts';
import { ChangeError, type Proposals } from '../driver/proposals.ts';
import { messageOf } from '../options/option-checks.ts';
import type { ResolvedDiscovery } from '../options/resolve-discovery.ts';
import { AddressTests } from './address-tests.ts';
import { encodeMessage, parseNote, type Sender } from './messages.ts';
import { Takeovers } from './takeovers.ts';

export interface RosterHost {
  core(): { readonly driver: Pick<Driver, 'linkStatus' | 'parts' | 'tell'> };
  proposals(): Proposals;
  note(): Note & Sender;
  urlOf(address: string): string;
  /** A proposal or a test has ended, so `review` has work. */
  onNews(): void;
  onOneZone(): void;
}

interface Linked {
  /** When the peer started at the latest, by the monotonic clock of this peer. */
  startedAtMs: number;
  note: Note | null;
  /** The changing fields of the last note that was sent. */
  sent: string;
}

/** From a failed proposal to the next one. */
const retryMs = 100;

/** From the listing of a peer to its next look-up. */
const listingMs = 1_000;

/** The address refuses, another process has it, or the voter has resigned. */
const endings: readonly string[] = ['connection-refused', 'wrong-peer', 'mesh'];

export class Roster {
  /** The ids and the addresses of the linked peers. */
  ids: ReadonlySet<PeerId> = new Set();
  addresses: ReadonlySet<string> = new Set();
  /** When `review` is next due, by the monotonic clock. */
  wakeAt: number = Infinity;
  /** Whether so many voters refuse that no dial can bring a quorum. */
  hasLostVoters = false;
  readonly #context: SharedContext;
  readonly #settings: ResolvedDiscovery;
  readonly #host: RosterHost;
  readonly #linked = new Map<PeerId, Linked>();
  /** The last notes of the voters, which outlast their links. */
  #voterNotes = new Map<PeerId, Note | null>();
  readonly #tests: AddressTests;
  readonly #takeovers: Takeovers;
  /** The epoch that this voter finds settled; else 0. */
  #settledEpoch = 0;
  #proposal: MeshOptions | null = null;
  #retryAt = 0;
  #epoch = { key: '', atMs: 0 };
  /** Since when this peer is a voter in force, without a break. */
  #votesSinceMs = Infinity;
  #isOneZone = false;
  /** Since when too few voters of the target have a link. */
  #blockedAtMs = Infinity;

  constructor(context: SharedContext, settings: ResolvedDiscovery, host: RosterHost) {
    this.#context = context;
    this.#settings = settings;
    this.#host = host;
    this.#tests = new AddressTests(context, () => host.onNews());
    this.#takeovers = new Takeovers(context, () => host.core().driver);
  }

  /** The ids of the linked peers, by address. */
  get peers(): ReadonlyMap<string | null | undefined, PeerId> {
    return new Map([...this.#linked].map(([id, { note }]) => [note?.address, id]));
  }

  /** A target that may be decided cannot be abandoned (rule 12.12). Only a founding ends that. */
  get isStuck(): boolean {
    const { mesh, runtime } = this.#context;
    const blockedMs = runtime.monotonic() - this.#blockedAtMs;
    return mesh.state.target !== null && blockedMs >= mesh.options.leaseMs;
  }

  /** Each voter must say so, because it knows only its own links (rule 13.11). */
  get isSettled(): boolean {
    const { mesh, options } = this.#context;
    const { epoch } = mesh.state;
    return mesh.voters.every((id) => {
      if (id === options.id) return this.#settledEpoch === epoch;
      const note = this.#linked.get(id)?.note;
      // An older voter does not say it.
      return note && (note.settledEpoch ?? epoch) === epoch;
    });
  }

  onLinkUp(peer: PeerId): void {
    const startedAtMs = this.#context.runtime.monotonic();
    this.#linked.set(peer, { startedAtMs, note: null, sent: '' });
    this.#takeovers.forget(peer);
  }

  /** @returns whether the note is valid */
  onNote(peer: PeerId, bytes: Uint8Array, remote: string): boolean {
    const linked = this.#linked.get(peer);
    const note = parseNote(bytes, remote);
    if (linked === undefined || note?.id !== peer) return false;
    linked.note = note;
    const startedAtMs = this.#context.runtime.monotonic() - (note.ageMs ?? 0);
    linked.startedAtMs = Math.min(linked.startedAtMs, startedAtMs);
    return true;
  }

  review(hasQuorum: boolean): void {
    const { mesh, options, runtime } = this.#context;
    const now = runtime.monotonic();
    const links = new Map(
      this.#host
        .core()
        .driver.linkStatus()
        .map((link) => [link.peer, link]),
    );
    const noteOf = (id: PeerId) => this.#linked.get(id)?.note ?? this.#voterNotes.get(id) ?? null;
    this.#voterNotes = new Map(mesh.voters.map((id) => [id, noteOf(id)]));
    for (const [id, { note }] of this.#linked) {
      if (links.get(id)?.state === 'up') continue;
      this.#linked.delete(id);
      if (note !== null) this.#takeovers.onLinkDown(note);
    }
    this.ids = new Set(this.#linked.keys());
    this.addresses = new Set([...this.#linked.values()].flatMap(({ note }) => note?.address ?? []));
    const key = `${mesh.state.origin} ${mesh.state.epoch}`;
    if (key !== this.#epoch.key) this.#epoch = { key, atMs: now };
    const { configuration, epoch, target } = mesh.state;
    // A founder knows all members, and a folder lists them all.
    const knowsAll = epoch === 1 || !this.#settings.platform.hasUnlistedPeers;
    const sinceMs = knowsAll ? -Infinity : Math.min(this.#votesSinceMs, now);
    this.#votesSinceMs = configuration.voters.includes(options.id) ? sinceMs : Infinity;
    const isThere = (id: PeerId): boolean => id === options.id || this.#linked.has(id);
    const isBlocked = target !== null && target.voters.filter(isThere).length < target.quorum;
    this.#blockedAtMs = isBlocked ? Math.min(this.#blockedAtMs, now) : Infinity;
    const left = configuration.voters.filter((id) => !isRefusing(links.get(id)));
    this.hasLostVoters = left.length < configuration.quorum;
    const own = this.#host.note();
    this.wakeAt = this.#retryAt > now ? this.#retryAt : Infinity;
    const isVoter = hasQuorum && mesh.voters.includes(options.id);
    this.#tests.review((id) => (isVoter ? this.#offeredUrl(id) : null));
    const electorate = isVoter && target === null ? this.#electorate(own, links) : null;
    this.#settledEpoch = electorate && isSettled(electorate) ? epoch : 0;
    if (electorate && this.#proposal === null && this.#retryAt <= now) this.#choose(electorate);
    // A voter counts a peer from its first note, so this also delays `ready()` (rule 13.18).
    if (!this.#awaitsListing(own)) this.#sendNotes(own);
  }

  /** Call `review` first. */
  leavesAt(own: Pick<Departure, 'endedAt' | 'hasQuorum' | 'successor'>): number {
    const { mesh, options } = this.#context;
    const linked = new Map([...this.#linked].map(([id, { note }]) => [id, note]));
    const times = { epochAt: this.#epoch.atMs, voteAt: this.#votesSinceMs };
    return leavesAt({ ...own, ...times, self: options.id, state: mesh.state, linked });
  }

  close(): void {
    this.#tests.close();
    this.#takeovers.close();
  }

  #awaitsListing({ address, ageMs = 0, phase }: Note): boolean {
    const { delayMs, platform } = this.#settings;
    if (platform.votesUnlisted || address !== null) return false;
    return phase === 'open' && ageMs < delayMs + listingMs;
  }

  #sendNotes(own: Note & Sender): void {
    const { voters } = this.#context.mesh;
    const { address, phase, port, takeoverMs, wish } = own;
    const common = [address, port, phase, takeoverMs, ...Object.values(wish)].join();
    for (const [peer, linked] of this.#linked) {
      const mayVote = voters.includes(peer) || this.#proposal?.voters.includes(peer);
      const dismisses = linked.note?.phase === 'leaving' && !mayVote;
      const settledEpoch = linked.note === null ? 0 : this.#settledEpoch;
      const fields = `${common} ${dismisses} ${settledEpoch}`;
      if (fields === linked.sent) continue;
      linked.sent = fields;
      const note = encodeMessage({ ...own, dismisses, settledEpoch });
      this.#host.core().driver.parts.links.send(peer, note);
    }
  }

  #electorate(own: Note, links: ReadonlyMap<PeerId, LinkStatus>): Electorate {
    const { mesh, runtime } = this.#context;
    const { configuration } = mesh.state;
    const now = runtime.monotonic();
    const voters = configuration.voters.map((id, at): Voter => {
      const hasMoved = this.#urlOf(id) !== configuration.addresses[at];
      if (id === own.id) return { id, link: 'up', note: own, hasMoved };
      const note = this.#voterNotes.get(id) ?? null;
      return { id, link: this.#linkOf(links.get(id), note !== null, now), note, hasMoved };
    });
    const members = [...this.#linked].flatMap(([id, { note, startedAtMs }]) => {
      if (note === null || configuration.voters.includes(id)) return [];
      // Two killed commands must not end the mesh of a service, on any platform (rule 13.10).
      const leases = note.isCommand ? 1 : this.#settings.platform.probationLeases;
      const isProven = now - startedAtMs >= leases * configuration.leaseMs;
      return { id, note, isProven, isUnreachable: this.#tests.hasFailed(id) };
    });
    return { self: own.id, configuration, voters, members };
  }

  /**
   * A voter that this peer has never linked gets a whole lease. Two peers that cannot reach each
   * other would otherwise get and lose their votes without a pause (rule 13.10).
   */
  #linkOf(link: LinkStatus | undefined, wasLinked: boolean, now: number): Voter['link'] {
    if (link?.state !== 'down') return link?.state ?? 'down';
    if (wasLinked && endings.includes(link.cause?.code ?? '')) return 'gone';
    const quietMs = now - (wasLinked ? link.heardAtMs : this.#epoch.atMs);
    return quietMs >= this.#context.mesh.options.leaseMs ? 'gone' : 'down';
  }

  #offeredUrl(id: PeerId): string | null {
    const note = id === this.#context.options.id ? this.#host.note() : this.#linked.get(id)?.note;
    return note?.address ? this.#host.urlOf(note.address) : null;
  }

  /** A voter keeps its url while a new one fails the test. */
  #urlOf(id: PeerId): string {
    const { addresses, voters } = this.#context.mesh.state.configuration;
    const offered = this.#tests.hasFailed(id) ? null : this.#offeredUrl(id);
    return offered ?? addresses[voters.indexOf(id)] ?? '';
  }

  #choose(electorate: Electorate): void {
    const choice = chooseTarget(electorate);
    if (choice !== null) return void this.#propose(choice);
    const isOneZone = dependsOnOneZone(electorate);
    if (isOneZone && !this.#isOneZone) this.#host.onOneZone();
    this.#isOneZone = isOneZone;
  }

  async #propose(choice: MeshOptions): Promise<void> {
    const { log, runtime } = this.#context;
    const beganAt = runtime.monotonic();
    const addresses = choice.voters.map((id) => this.#urlOf(id));
    this.#proposal = choice;
    try {
      await this.#host.proposals().propose({ ...choice, addresses });
    } catch (error) {
      log.write('info', messageOf(error));
      this.#retryAt = runtime.monotonic() + retryMs;
      const absent =
        error instanceof ChangeError && error.reason === 'unreachable' ? error.peers : [];
      for (const [at, id] of choice.voters.entries()) {
        if (absent.includes(id)) this.#tests.onFailed(id, addresses[at] ?? '', beganAt);
      }
    }
    this.#proposal = null;
    this.#host.onNews();
  }
}

function isRefusing(link: LinkStatus | undefined): boolean {
  return link?.state === 'down' && link.cause?.code === 'connection-refused';
}
