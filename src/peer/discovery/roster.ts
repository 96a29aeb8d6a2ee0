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
import { stepMsAfter } from '../../protocol/discovery/step-time.ts';
import type { MeshOptions } from '../../protocol/model/configuration.ts';
import type { PeerId } from '../../protocol/model/ids.ts';
import { messageOf } from '../api/words.ts';
import { type Dial, dialFrom } from '../connections/dial.ts';
import type { LinkStatus } from '../connections/remote.ts';
import type { PeerContext } from '../driver/peer-context.ts';
import { ChangeError, type Proposals } from '../driver/proposals.ts';
import type { ResolvedDiscovery } from '../options/resolve-discovery.ts';
import { encodeMessage, parseNote, type Sender } from './messages.ts';
import { urlAt } from './questions.ts';
import { Takeovers } from './takeovers.ts';

export type DiscoveryContext = PeerContext & { readonly settings: ResolvedDiscovery };

interface Linked {
  /** When the peer started at the latest, by the monotonic clock of this peer. */
  startedAtMs: number;
  note: Note | null;
  /** The changing fields of the last note that was sent. */
  sent: string;
}

/** A url that has failed its test. It gets no vote until it passes. */
interface Failure {
  readonly url: string;
  testedAt: number;
  test: Dial | null;
}

const retestMs = 1_000;

/** From a failed proposal to the next one. */
const retryMs = 100;

/** From the proof of an end until the voters have abandoned a target with that peer. */
const abandonMs = 100;

/** From the listing of a peer to its next look-up. */
const listingMs = 1_000;

/** A new mesh waits for scripts to exit for this many steps, and for at most a lease (13.17). */
const scriptStepsMax = 12;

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
  /** Whether one zone had a quorum of the voters, when this peer last had nothing to propose. */
  isOneZone = false;
  readonly #context: DiscoveryContext;
  readonly #proposals: Proposals;
  readonly #onNews: () => void;
  readonly #linked = new Map<PeerId, Linked>();
  /** The last notes of the voters, which outlast their links. */
  #voterNotes = new Map<PeerId, Note | null>();
  readonly #failures = new Map<PeerId, Failure>();
  readonly #takeovers: Takeovers;
  /** Where this peer offers to vote. */
  #address: string | null = null;
  #terminating: ReadonlySet<string | null> = new Set();
  /** The epoch that this voter finds settled; else 0. */
  #settledEpoch = 0;
  #proposal: MeshOptions | null = null;
  #retryAt = 0;
  #epoch = { key: '', atMs: 0 };
  /** Since when this peer is a voter in force, without a break. */
  #votesSinceMs = Infinity;
  /** Since when too few voters of the target have a link. */
  #blockedAtMs = Infinity;
  /** When that block ends the quorum of this peer. */
  #stuckAtMs = Infinity;
  /** Since when this peer votes with a quorum, and when a link has last ended. */
  #openedAtMs = Infinity;
  #unlinkedAtMs = -Infinity;

  /** @param onNews a proposal or a test has ended, so `review` has work */
  constructor(context: DiscoveryContext, proposals: Proposals, onNews: () => void) {
    this.#context = context;
    this.#proposals = proposals;
    this.#onNews = onNews;
    this.#takeovers = new Takeovers(context, onNews);
  }

  /** The ids of the linked peers, by address. */
  get peers(): ReadonlyMap<string | null | undefined, PeerId> {
    return new Map([...this.#linked].map(([id, { note }]) => [note?.address, id]));
  }

  get exitedVoters(): readonly PeerId[] {
    return this.#takeovers.exitedVoters;
  }

  /** A target that may be decided cannot be abandoned (rule 12.12). Only a founding ends that. */
  get isStuck(): boolean {
    const { mesh, runtime } = this.#context;
    return mesh.state.target !== null && runtime.monotonic() >= this.#stuckAtMs;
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
    this.#takeovers.onLinkUp(peer);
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

  /**
   * Call this after each change, and about once a second.
   *
   * @param own the note of this peer
   * @param terminating the addresses whose processes the platform will end soon
   */
  review(own: Note & Sender, hasQuorum: boolean, terminating: readonly string[]): void {
    const { core, mesh, runtime } = this.#context;
    const { epoch, target } = mesh.state;
    const now = runtime.monotonic();
    const links = new Map(core.driver.linkStatus().map((link) => [link.peer, link]));
    this.#address = own.address;
    this.#terminating = new Set(terminating);
    this.#updatePeers(links);
    this.#updateVotes(links, now);
    this.wakeAt = Math.min(...[this.#retryAt, this.#stuckAtMs].filter((at) => at > now));
    const isVoter = hasQuorum && mesh.voters.includes(own.id);
    this.#reviewFailures(isVoter, now);
    this.#openedAtMs = isVoter ? Math.min(this.#openedAtMs, now) : Infinity;
    if (this.#growsAtMs > now) this.wakeAt = Math.min(this.wakeAt, this.#growsAtMs);
    const electorate = isVoter && target === null ? this.#electorate(own, links) : null;
    this.#settledEpoch = electorate && isSettled(electorate) ? epoch : 0;
    if (electorate && this.#proposal === null && this.#retryAt <= now) this.#choose(electorate);
    // A voter counts a peer from its first note, so this also delays `ready()` (rule 13.18).
    if (!this.#awaitsListing(own)) this.#sendNotes(this.#withDeletion(own));
  }

  /** Call `review` first. */
  leavesAt(own: Pick<Departure, 'endedAt' | 'hasQuorum' | 'successor'>): number {
    const { mesh, options } = this.#context;
    const linked = new Map([...this.#linked].map(([id, { note }]) => [id, note]));
    const times = { epochAt: this.#epoch.atMs, voteAt: this.#votesSinceMs };
    return leavesAt({ ...own, ...times, self: options.id, state: mesh.state, linked });
  }

  close(): void {
    for (const { test } of this.#failures.values()) test?.cancel();
    this.#takeovers.close();
  }

  #updatePeers(links: ReadonlyMap<PeerId, LinkStatus>): void {
    const noteOf = (id: PeerId) => this.#linked.get(id)?.note ?? this.#voterNotes.get(id) ?? null;
    this.#voterNotes = new Map(this.#context.mesh.voters.map((id) => [id, noteOf(id)]));
    for (const [id, { note }] of this.#linked) {
      if (links.get(id)?.state === 'up') continue;
      this.#linked.delete(id);
      this.#unlinkedAtMs = this.#context.runtime.monotonic();
      if (note !== null) this.#takeovers.onLinkDown(note);
    }
    this.ids = new Set(this.#linked.keys());
    this.addresses = new Set([...this.#linked.values()].flatMap(({ note }) => note?.address ?? []));
  }

  #updateVotes(links: ReadonlyMap<PeerId, LinkStatus>, now: number): void {
    const { mesh, options } = this.#context;
    const key = `${mesh.state.origin} ${mesh.state.epoch}`;
    if (key !== this.#epoch.key) this.#epoch = { key, atMs: now };
    const { configuration, epoch, target } = mesh.state;
    // A founder knows all members, and a folder lists them all.
    const knowsAll = epoch === 1 || !this.#context.settings.platform.hasUnlistedPeers;
    const sinceMs = knowsAll ? -Infinity : Math.min(this.#votesSinceMs, now);
    this.#votesSinceMs = configuration.voters.includes(options.id) ? sinceMs : Infinity;
    const isThere = (id: PeerId): boolean => id === options.id || this.#linked.has(id);
    const isBlocked = target !== null && target.voters.filter(isThere).length < target.quorum;
    this.#blockedAtMs = isBlocked ? Math.min(this.#blockedAtMs, now) : Infinity;
    const isLost = ({ quorum, voters }: MeshOptions): boolean =>
      voters.filter((id) => !isRefusing(links.get(id))).length < quorum;
    this.hasLostVoters = isLost(configuration);
    // A founding costs no lock there. But the voters first get their time to abandon the target
    // (rule 13.16), because a quorum that returns in a founding ends the carried locks (13.3).
    const { delayMs, platform } = this.#context.settings;
    const isFutile = platform.carriesLocks && target !== null && isLost(target);
    const waitMs = Math.min(mesh.options.leaseMs, isFutile ? delayMs + abandonMs : Infinity);
    this.#stuckAtMs = this.#blockedAtMs + waitMs;
  }

  /** A peer that has failed the test of its url may only be busy, so it is tested again (13.10). */
  #reviewFailures(isVoter: boolean, now: number): void {
    for (const [id, failure] of this.#failures) {
      if (!isVoter || this.#offeredUrl(id) !== failure.url) {
        failure.test?.cancel();
        this.#failures.delete(id);
      } else if (failure.test === null && now >= failure.testedAt + retestMs) {
        failure.testedAt = now;
        void this.#retest(id, failure);
      }
    }
  }

  async #retest(id: PeerId, failure: Failure): Promise<void> {
    failure.test = dialFrom(this.#context, failure.url);
    const fault = await failure.test.probe(id);
    failure.test = null;
    if (fault !== null) return;
    this.#failures.delete(id);
    this.#onNews();
  }

  #awaitsListing({ address, ageMs = 0, phase }: Note): boolean {
    const { delayMs, platform } = this.#context.settings;
    if (platform.votesUnlisted || address !== null) return false;
    return phase === 'open' && ageMs < delayMs + listingMs;
  }

  #sendNotes(own: Note & Sender): void {
    const { voters } = this.#context.mesh;
    const { address, phase, port, takeoverMs, wish, zone } = own;
    const common = [address, port, phase, takeoverMs, zone, ...Object.values(wish)].join();
    for (const [peer, linked] of this.#linked) {
      // A leaving member waits for this, because a target with an ended peer blocks grants (13.12).
      const mayVote = voters.includes(peer) || this.#proposal?.voters.includes(peer);
      const dismisses = linked.note?.phase === 'leaving' && !mayVote;
      // Only after its first note has this voter counted that peer (rule 13.11).
      const settledEpoch = linked.note === null ? 0 : this.#settledEpoch;
      const fields = `${common} ${dismisses} ${settledEpoch}`;
      if (fields === linked.sent) continue;
      linked.sent = fields;
      const note = encodeMessage({ ...own, dismisses, settledEpoch });
      this.#context.core.driver.links.send(peer, note);
    }
  }

  /** Scripts that wait for their turns would get votes, and end the mesh as they exit (13.17). */
  get #growsAtMs(): number {
    const { core, mesh, settings } = this.#context;
    if (!settings.platform.carriesLocks || mesh.state.epoch !== 1) return -Infinity;
    if (![...this.ids].some((id) => core.driver.node.hasEntriesOf(id))) return -Infinity;
    const scriptMs = stepMsAfter(this.#openedAtMs - this.#epoch.atMs);
    const scriptsMsMax = Math.min(scriptStepsMax * scriptMs, mesh.options.leaseMs);
    const calmAtMs = Math.max(this.#openedAtMs, this.#unlinkedAtMs) + scriptMs;
    return Math.min(calmAtMs, this.#openedAtMs + scriptsMsMax);
  }

  /** The application of a Terminating pod may never call `close()` (rule 13.20). */
  #withDeletion<Sent extends Note>(note: Sent): Sent {
    const isDeleted = note.phase === 'open' && this.#terminating.has(note.address);
    return isDeleted ? { ...note, phase: 'draining' } : note;
  }

  #electorate(own: Note, links: ReadonlyMap<PeerId, LinkStatus>): Electorate {
    const { mesh, runtime } = this.#context;
    const { configuration } = mesh.state;
    const now = runtime.monotonic();
    const voters = configuration.voters.map((id, at): Voter => {
      const hasMoved = this.#urlOf(id) !== configuration.addresses[at];
      const voter = { id, hasMoved, isUnreachable: this.#failures.has(id) };
      if (id === own.id) return { ...voter, link: 'up', note: this.#withDeletion(own) };
      // A voter reports its own deletion. Else a voter with an older list would take it back.
      const note = this.#voterNotes.get(id) ?? null;
      return { ...voter, link: this.#linkOf(links.get(id), note !== null, now), note };
    });
    const mayGrow = now >= this.#growsAtMs;
    const members = [...this.#linked].flatMap(([id, { note, startedAtMs }]) => {
      if (note === null || configuration.voters.includes(id)) return [];
      // Two killed commands must not end the mesh of a service, on any platform (rule 13.10).
      const leases = note.isCommand ? 1 : this.#context.settings.platform.probationLeases;
      const isProven = mayGrow && now - startedAtMs >= leases * configuration.leaseMs;
      return {
        id,
        note: this.#withDeletion(note),
        isProven,
        isUnreachable: this.#failures.has(id),
      };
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
    const isOwn = id === this.#context.options.id;
    const address = isOwn ? this.#address : this.#linked.get(id)?.note?.address;
    return address ? urlAt(address, this.#context) : null;
  }

  /** A voter keeps its url while a new one fails the test. */
  #urlOf(id: PeerId): string {
    const { addresses, voters } = this.#context.mesh.state.configuration;
    const offered = this.#failures.has(id) ? null : this.#offeredUrl(id);
    return offered ?? addresses[voters.indexOf(id)] ?? '';
  }

  #choose(electorate: Electorate): void {
    const choice = chooseTarget(electorate);
    if (choice !== null) void this.#propose(choice);
    else this.isOneZone = dependsOnOneZone(electorate);
  }

  async #propose(choice: MeshOptions): Promise<void> {
    const { log, runtime } = this.#context;
    const beganAt = runtime.monotonic();
    const addresses = choice.voters.map((id) => this.#urlOf(id));
    this.#proposal = choice;
    let absent: readonly string[] = [];
    try {
      const { voters } = (await this.#proposals.propose({ ...choice, addresses })).configuration;
      // The mesh has abandoned a change to one voter, so that voter may be silent (rule 13.10).
      if (choice.voters.length === 1 && voters.length > 1) absent = choice.voters;
    } catch (error) {
      log.write('info', messageOf(error));
      this.#retryAt = runtime.monotonic() + retryMs;
      if (error instanceof ChangeError && error.reason === 'unreachable') absent = error.peers;
    }
    for (const [at, id] of choice.voters.entries()) {
      if (!absent.includes(id) || this.#failures.has(id)) continue;
      this.#failures.set(id, { url: addresses[at] ?? '', testedAt: beganAt, test: null });
    }
    this.#proposal = null;
    this.#onNews();
  }
}

function isRefusing(link: LinkStatus | undefined): boolean {
  return link?.state === 'down' && link.cause?.code === 'connection-refused';
}
