/**
 * One end of the link to a peer, as the core sees it: what waits to be sent, what has been heard,
 * and whether it still carries both ways (rules 3.1 to 3.4, 6.2). The connection below is the
 * driver's.
 *
 *     link-up: HELLO waits ──▶ greeting ──▶ greeted: their HELLO came first
 *                                 └────────────┴──▶ gone: link-down, or of no use
 */

import { Table } from '../collections/table.ts';
import {
  type Incarnation,
  type LeaseTimeMs,
  later,
  leaseTimeMs,
  type PeerId,
  type RoundNumber,
  type TimeMs,
} from '../model/ids.ts';
import type { Frame, Hop, Message, Vote } from '../model/message.ts';
import { bytesOfSight } from '../voter/views.ts';

/** Rule 6.2: proxies and firewalls cut connections that are idle for long, whatever the lease. */
const idleMsMax = 3_000;

/** Plain data: moments are relative to the time of the snapshot. */
export interface LinkSnapshot {
  readonly peer: PeerId;
  readonly incarnation: Incarnation;
  readonly greeted: boolean;
  readonly saidRecovering: boolean;
  readonly recovering: boolean;
  readonly heard: LeaseTimeMs;
  readonly echoed: LeaseTimeMs;
  readonly sequenceSent: number;
  readonly sequenceHeard: number;
  readonly outbox: readonly Message[];
  readonly isFull: boolean;
  readonly sentInMs: number;
  readonly lastEcho: LeaseTimeMs;
  readonly freshInMs: number;
}

/** A moment on the clocks that a link goes by: see rule 5.7. */
export interface LinkTime {
  readonly now: TimeMs;
  readonly listened: TimeMs;
}

/** How far back a VOTE is looked for that a newer one takes the place of. */
const recentMax = 4;

/**
 * The estimated size of a frame, and so of a WebSocket message. What exceeds it waits in order for
 * a later frame.
 */
const frameBytesMax = 256 * 1_024;

export class Link {
  readonly peer: PeerId;
  readonly incarnation: Incarnation;
  /** Whether the peer's HELLO has been heard: until then nothing but ours is sent (rule 3.1). */
  greeted = false;
  /** Whether our HELLO said that we are in recovery. */
  saidRecovering = false;
  /** Whether the peer is a voter in recovery. */
  recovering = false;
  /** The newest stamp heard: what we echo. */
  heard: LeaseTimeMs = leaseTimeMs(0);
  /** The newest of our stamps that was echoed, on this link. */
  #echoed: LeaseTimeMs = leaseTimeMs(0);
  /** Whether the peer is asked for what it keeps: others wait for its answer (rules 8.3, 8.8). */
  isUrgent = false;
  /** Whether the connection takes no more messages at present (rule 3.6). */
  isFull = false;
  #sequenceSent = 0;
  #sequenceHeard = 0;
  #outbox: Message[] = [];
  /** How many messages have left since the outbox was last empty. */
  #left = 0;
  /** Where the COMMIT of each round stands, counted from when the outbox was last empty. */
  readonly #commits = new Table<RoundNumber, number>();
  /** When a frame was last sent. */
  #sentAt: TimeMs;
  /** The stamp that was echoed in it. */
  #lastEcho: LeaseTimeMs = leaseTimeMs(0);
  /** When a newer echo last came, by the time listened: proof that both ways carry. */
  #freshAt: TimeMs;

  constructor(peer: PeerId, of: Incarnation, { now, listened }: LinkTime) {
    this.peer = peer;
    this.incarnation = of;
    this.#sentAt = now;
    this.#freshAt = listened;
  }

  get hasUnsent(): boolean {
    return this.#outbox.length > 0;
  }

  /** How many messages wait. */
  get unsentCount(): number {
    return this.#outbox.length;
  }

  /** When a frame must be sent, if only to renew the leases (rule 6.2). */
  keepAliveAt(leaseMs: number): TimeMs {
    return later(this.#sentAt, Math.min(Math.floor(leaseMs / 6), idleMsMax));
  }

  /** Whether the peer counts its leases by an echo that is much older than need be (rule 6.2). */
  owesEcho(leaseMs: number): boolean {
    return this.greeted && this.heard - this.#lastEcho >= leaseMs / 12;
  }

  /** When the link is given up, unless a fresh echo comes before (rule 6.2). */
  silentAt(leaseMs: number): TimeMs {
    return later(this.#freshAt, leaseMs);
  }

  /**
   * A RELEASE takes the place of the COMMIT before it that has not left yet (rule 5.5); and a VOTE
   * that of an older one just before it, of the same generation (rule 4.2).
   */
  queue(message: Message): void {
    let at: number | undefined;
    if (message.type === 'commit') {
      this.#commits.set(message.round, this.#left + this.#outbox.length);
    }
    // What is prepared after its COMMIT, for it is to be told of (rule 8.6), must not end before.
    if (message.type === 'prepare') this.#commits.delete(message.round);
    if (message.type === 'contended' || message.type === 'revoke') this.isUrgent = true;
    if (message.type === 'release') at = this.#commitAt(message.round);
    if (message.type === 'vote') at = this.#olderVoteAt(message);
    if (at === undefined) this.#outbox.push(message);
    else this.#outbox[at] = message;
  }

  /** Where in the outbox the COMMIT of a round stands; `undefined` if it has left. */
  #commitAt(round: RoundNumber): number | undefined {
    const at = this.#commits.get(round);
    return at === undefined || at < this.#left ? undefined : at - this.#left;
  }

  #olderVoteAt({ round, generation }: Vote): number | undefined {
    const last = this.#outbox.length - 1;
    for (let at = last; at >= 0 && at > last - recentMax; at--) {
      const other = this.#outbox[at];
      if (other?.type !== 'vote' || other.round !== round) continue;
      return other.generation === generation ? at : undefined;
    }
    return undefined;
  }

  /** Notes a frame's number. @returns whether it is the one due (rule 3.2) */
  takeSequence(frame: Frame): boolean {
    if (frame.sequence !== this.#sequenceHeard + 1) return false;
    this.#sequenceHeard = frame.sequence;
    return true;
  }

  /** Notes what a frame echoes. */
  takeEcho(echo: LeaseTimeMs, listened: TimeMs): void {
    if (echo <= this.#echoed) return;
    this.#echoed = echo;
    this.#freshAt = listened;
  }

  /**
   * The next frame: as much of the outbox as fits, in order. Nothing of it if the connection is
   * full or the outbox is empty: the frame renews the leases.
   */
  takeFrame({ stamp, echo, clock }: Omit<Frame, 'sequence' | 'messages'>, now: TimeMs): Frame {
    this.#sequenceSent += 1;
    this.#sentAt = now;
    this.#lastEcho = echo;
    const messages = this.isFull ? [] : this.#takeMessages();
    return { sequence: this.#sequenceSent, stamp, echo, clock, messages };
  }

  #takeMessages(): readonly Message[] {
    const messages = this.#outbox;
    const count = countInFrame(messages);
    if (count < messages.length) {
      this.#left += count;
      return messages.splice(0, count);
    }
    this.#outbox = [];
    this.#left = 0;
    this.isUrgent = false;
    this.#commits.clear();
    return messages;
  }

  snapshot({ now, listened }: LinkTime): LinkSnapshot {
    const { peer, incarnation, greeted, saidRecovering, recovering, heard } = this;
    return {
      peer,
      incarnation,
      greeted,
      saidRecovering,
      recovering,
      heard,
      echoed: this.#echoed,
      sequenceSent: this.#sequenceSent,
      sequenceHeard: this.#sequenceHeard,
      outbox: [...this.#outbox],
      isFull: this.isFull,
      sentInMs: this.#sentAt - now,
      lastEcho: this.#lastEcho,
      freshInMs: this.#freshAt - listened,
    };
  }

  static restore(snapshot: LinkSnapshot, at: LinkTime): Link {
    const link = new Link(snapshot.peer, snapshot.incarnation, at);
    link.greeted = snapshot.greeted;
    link.saidRecovering = snapshot.saidRecovering;
    link.recovering = snapshot.recovering;
    link.heard = snapshot.heard;
    link.#echoed = snapshot.echoed;
    link.#sequenceSent = snapshot.sequenceSent;
    link.#sequenceHeard = snapshot.sequenceHeard;
    for (const message of snapshot.outbox) link.queue(message);
    link.isFull = snapshot.isFull;
    link.#sentAt = later(at.now, snapshot.sentInMs);
    link.#lastEcho = snapshot.lastEcho;
    link.#freshAt = later(at.listened, snapshot.freshInMs);
    return link;
  }
}

/** How many of the first messages share a frame: at least one, if there are any. */
function countInFrame(messages: readonly Message[]): number {
  let bytes = 0;
  let count = 0;
  for (const message of messages) {
    bytes += bytesOf(message);
    if (bytes > frameBytesMax && count > 0) return count;
    count += 1;
  }
  return count;
}

function bytesOfHop({ holds, wants }: Hop): number {
  return [...holds, ...wants].reduce((sum, name) => sum + 3 * name.length + 6, 192);
}

/** About how many bytes a message takes; rather too many. */
function bytesOf(message: Message): number {
  switch (message.type) {
    case 'prepare': {
      const names = message.resources.reduce((sum, { name }) => sum + 3 * name.length + 6, 0);
      return names + 3 * (message.value?.length ?? 0) + 64;
    }
    case 'observe':
      return 3 * message.name.length + 32;
    case 'leader':
      return 3 * (message.name.length + (message.leader?.value.length ?? 0)) + 96;
    case 'live':
      return 9 * message.rounds.length + 32;
    case 'vote':
      return 92 * message.after.length + 64;
    case 'queued':
    case 'refuse':
      return 80 * message.holders.length + 32;
    case 'look':
      return 3 * (message.name?.length ?? 0) + 32;
    case 'view':
      return message.sights.reduce((sum, sight) => sum + bytesOfSight(sight), 32);
    case 'probe':
    case 'chase':
      return message.path.reduce((sum, hop) => sum + bytesOfHop(hop), 128);
    default:
      return 32;
  }
}
