/**
 * Knows the linked peers by their notes. It proposes the voters that the core's policy chooses,
 * and holds a closing peer back until its vote has moved (rules 13.10, 13.12).
 */

import {
  type Choice,
  chooseTarget,
  dependsOnOneZone,
  type Electorate,
  type Voter,
} from '../../protocol/discovery/choice.ts';
import { leavesAt } from '../../protocol/discovery/hand-over.ts';
import type { Note } from '../../protocol/discovery/report.ts';
import type { PeerId } from '../../protocol/model/ids.ts';
import type { LinkStatus } from '../connections/remote.ts';
import type { Driver } from '../driver/driver.ts';
import type { PeerContext } from '../driver/peer-context.ts';
import { ChangeError, type Proposals } from '../driver/proposals.ts';
import { messageOf } from '../options/option-checks.ts';
import { encodeMessage, parseNote, type Sender } from './messages.ts';

export interface RosterHost {
  core(): { readonly driver: Pick<Driver, 'linkStatus' | 'parts'> };
  proposals(): Proposals;
  note(): Note & Sender;
  urlOf(address: string): string;
  /** A proposal has ended, so `review` has work. */
  onProposed(): void;
  onOneZone(): void;
}

interface Linked {
  readonly sinceMs: number;
  note: Note | null;
  /** The changing fields of the last note that was sent. */
  sent: string;
}

/** From a failed proposal to the next one. */
const retryMs = 100;

/** The address refuses, another process has it, the voter has resigned, or it is silent. */
const endings: readonly string[] = ['connection-refused', 'wrong-peer', 'mesh', 'timeout'];

export class Roster {
  /** The ids and the addresses of the linked peers. */
  ids: ReadonlySet<PeerId> = new Set();
  addresses: ReadonlySet<string> = new Set();
  /** When `review` is next due, by the monotonic clock. */
  wakeAt: number = Infinity;
  readonly #context: PeerContext;
  readonly #host: RosterHost;
  readonly #linked = new Map<PeerId, Linked>();
  /** The last notes of the voters, which outlast their links. */
  #voterNotes = new Map<PeerId, Note | null>();
  /** Until when a member gets no vote, because it does not answer at its address. */
  readonly #shunned = new Map<PeerId, number>();
  #proposal: Choice | null = null;
  #retryAt = 0;
  #epoch = { key: '', atMs: 0 };
  #isOneZone = false;
  /** Since when too few voters of the target have a link. */
  #blockedAtMs = Infinity;

  constructor(context: PeerContext, host: RosterHost) {
    this.#context = context;
    this.#host = host;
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

  onLinkUp(peer: PeerId): void {
    const sinceMs = this.#context.runtime.monotonic();
    this.#linked.set(peer, { sinceMs, note: null, sent: '' });
  }

  /** @returns whether the note is valid */
  onNote(peer: PeerId, bytes: Uint8Array, remote: string): boolean {
    const linked = this.#linked.get(peer);
    const note = parseNote(bytes, remote);
    if (linked === undefined || note?.id !== peer) return false;
    linked.note = note;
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
    for (const id of this.#linked.keys())
      if (links.get(id)?.state !== 'up') this.#linked.delete(id);
    for (const [id, until] of this.#shunned) if (until <= now) this.#shunned.delete(id);
    this.ids = new Set(this.#linked.keys());
    this.addresses = new Set([...this.#linked.values()].flatMap(({ note }) => note?.address ?? []));
    const key = `${mesh.state.origin} ${mesh.state.epoch}`;
    if (key !== this.#epoch.key) this.#epoch = { key, atMs: now };
    const { target } = mesh.state;
    const isThere = (id: PeerId): boolean => id === options.id || this.#linked.has(id);
    const isBlocked = target !== null && target.voters.filter(isThere).length < target.quorum;
    this.#blockedAtMs = isBlocked ? Math.min(this.#blockedAtMs, now) : Infinity;
    const own = this.#host.note();
    this.wakeAt = this.#retryAt > now ? this.#retryAt : Infinity;
    const isFree = this.#proposal === null && target === null && this.#retryAt <= now;
    if (hasQuorum && isFree && mesh.voters.includes(options.id)) {
      this.#choose(this.#electorate(own, links));
    }
    this.#sendNotes(own);
  }

  /** Call `review` first. */
  leavesAt(closedAt: number, hasQuorum: boolean): number {
    const { mesh, options } = this.#context;
    const linked = new Map([...this.#linked].map(([id, { note }]) => [id, note]));
    const times = { closedAt, epochAt: this.#epoch.atMs };
    return leavesAt({ ...times, self: options.id, state: mesh.state, hasQuorum, linked });
  }

  #sendNotes(own: Note & Sender): void {
    const { voters } = this.#context.mesh;
    const wish = Object.values(own.wish).join();
    for (const [peer, linked] of this.#linked) {
      const isClosing = linked.note !== null && linked.note.phase !== 'open';
      const dismisses =
        isClosing && !voters.includes(peer) && !this.#proposal?.voters.includes(peer);
      const fields = `${own.address} ${own.port} ${own.phase} ${wish} ${dismisses}`;
      if (fields === linked.sent) continue;
      linked.sent = fields;
      this.#host.core().driver.parts.links.send(peer, encodeMessage({ ...own, dismisses }));
    }
  }

  #electorate(own: Note, links: ReadonlyMap<PeerId, LinkStatus>): Electorate {
    const { mesh, runtime } = this.#context;
    const { configuration } = mesh.state;
    const now = runtime.monotonic();
    const voters = configuration.voters.map((id): Voter => {
      if (id === own.id) return { id, link: 'up', note: own };
      return { id, link: this.#linkOf(links.get(id), now), note: this.#voterNotes.get(id) ?? null };
    });
    // Two peers that cannot reach each other would otherwise get and lose their votes without end.
    const fromMs = voters.length === 1 ? this.#epoch.atMs : 0;
    const members = [...this.#linked].flatMap(([id, { note, sinceMs }]) => {
      if (note === null || configuration.voters.includes(id) || this.#shunned.has(id)) return [];
      return { id, note, linkedMs: now - Math.max(sinceMs, fromMs) };
    });
    return { self: own.id, configuration, voters, members };
  }

  /** Rule 13.10. What is known from before the epoch may be from a time when both were members. */
  #linkOf(link: LinkStatus | undefined, now: number): Voter['link'] {
    if (link?.state !== 'down') return link?.state ?? 'down';
    const { atMs } = this.#epoch;
    const isNews = link.attempts > 0 || link.sinceMs >= atMs;
    if (isNews && endings.includes(link.cause?.code ?? '')) return 'gone';
    const downMs = now - Math.max(link.sinceMs, atMs);
    return downMs >= this.#context.mesh.options.leaseMs ? 'gone' : 'down';
  }

  #choose(electorate: Electorate): void {
    const choice = chooseTarget(electorate);
    if (choice !== null) return void this.#propose(choice, electorate);
    const isOneZone = dependsOnOneZone(electorate);
    if (isOneZone && !this.#isOneZone) this.#host.onOneZone();
    this.#isOneZone = isOneZone;
  }

  async #propose(choice: Choice, { configuration, members }: Electorate): Promise<void> {
    const { log, runtime } = this.#context;
    const urlOf = (id: PeerId): string =>
      configuration.addresses[configuration.voters.indexOf(id)] ??
      this.#host.urlOf(members.find((member) => member.id === id)?.note.address ?? '');
    const { allowSteal, leaseMs: lease, maxClockDrift } = choice;
    const voters = Object.fromEntries(choice.voters.map((id) => [id, urlOf(id)]));
    this.#proposal = choice;
    try {
      await this.#host.proposals().propose({ allowSteal, lease, maxClockDrift, voters });
    } catch (error) {
      log.write('info', messageOf(error));
      this.#retryAt = runtime.monotonic() + retryMs;
      const absent =
        error instanceof ChangeError && error.reason === 'unreachable' ? error.peers : [];
      for (const { id } of members) {
        if (absent.includes(id)) this.#shunned.set(id, runtime.monotonic() + configuration.leaseMs);
      }
    }
    this.#proposal = null;
    this.#host.onProposed();
  }
}
