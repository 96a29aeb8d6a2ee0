/** What the steps of one core show: its claims, links, received votes and entries. */

import type { CoreStart, WatchedCore } from '../../peer/runtime/runtime.ts';
import {
  type ClaimId,
  type Incarnation,
  type PeerId,
  type RoundNumber,
  roundId,
  roundNumber,
  type SessionNumber,
  type Stamp,
} from '../../protocol/model/ids.ts';
import type { Acquire, Time } from '../../protocol/model/input.ts';
import type { Live, Message, State } from '../../protocol/model/message.ts';
import type { VoterState } from '../../protocol/model/output.ts';
import { conflicts } from '../../protocol/model/resources.ts';
import type { Host } from '../world/host.ts';
import { EntriesKept } from './entries-kept.ts';
import { HeldLooks } from './held-looks.ts';
import type { KeptSession } from './kept-entry.ts';
import { compareKnown, decidesOn, type MeshFacts } from './mesh-facts.ts';
import { ReceivedVotes, type Tenure } from './received-votes.ts';

/** A claim, from when it is asked for to its end. */
export interface Claim {
  readonly core: CoreView;
  /** For shared resources only, once it is downgraded (rule 8.9). */
  asked: Acquire;
  /** Of its round: the next of its core (see `RoundNumber`), or that which it is granted on. */
  number: RoundNumber;
  /** By the count of its core's steps. */
  readonly askedIn: number;
  state: 'waiting' | 'held';
  grant: Grant | null;
  /** How long it would still have been valid, when it was last looked at after a step. */
  validForMs: number;
  /** For how long it had been invalid when its core began the present step; negative: was not. */
  overdueMs: number;
  /** When a PREPARE of its own round was first said, by the count of steps; Infinity before. */
  toldIn: number;
  /** Whose round it was granted on, at no message; `null` for one with a round of its own. */
  before: Claim | null;
  /** The state in which its round was decided; until then, that in which it was asked for. */
  mesh: MeshFacts;
  /** Other voters whose votes were seen to decide it. */
  supporters: readonly PeerId[];
  /** What it has cost (messages.ts). */
  readonly account: Account;
}

/** The messages of a claim, and what they are weighed against. */
interface Account {
  messages: number;
  /** Looked at again when there are so many. */
  allowed: number;
  /** How many claims on its names had ended when it was asked for. */
  readonly endedBefore: number;
  /** How many links had come up by then. */
  readonly linkUpsBefore: number;
}

interface Grant {
  readonly token: Stamp;
  /** In true time. */
  readonly atUs: number;
  /** By the clocks of its machine. */
  readonly time: Time;
}

/** A link as one end sees it. */
export interface LinkView {
  readonly peer: PeerId;
  readonly incarnation: Incarnation;
  readonly version: number;
  /** The latest STATE of the other end. */
  report: State | null;
  /** Whether either end has changed its state or its session since the link came up. */
  hasChanged: boolean;
  /** What this end keeps for the other; `null` if this end is no voter. */
  session: KeptSession | null;
  /** The session that the other end keeps for this one; `null` unless it has named one. */
  tenure: Tenure | null;
  /** The number that it has named last; 0 at a member. A peer may not count it (rule 16.10). */
  named: SessionNumber;
  /** The newest own stamp that has come back. */
  echo: number;
  /** Whether the other end is a voter in recovery, as it has said. */
  recovers: boolean;
  /** When a frame was last sent, or the link was made. */
  sentAt: number;
  /** The stamp that was echoed in it, and the newest that was heard. */
  echoed: number;
  heard: number;
  /** Of the latest frame that was taken in; 0 before the first. */
  sequence: number;
  /** When the other's HELLO was heard, by the count of steps; Infinity before. */
  greetedIn: number;
  /** The rounds that were asked about on it, and those of them that are to be answered. */
  readonly asked: Set<RoundNumber>;
  /** With the step in which they were asked about. */
  readonly unanswered: Map<RoundNumber, number>;
}

interface CoreBeginning {
  readonly mesh: MeshFacts;
  readonly start: CoreStart;
  readonly time: Time;
  readonly isRestarted: boolean;
  readonly origin: number | null;
}

/** How far the wall clock may fall behind before it is noticed, in ms (lease-clock.ts). */
const unnoticedMs = 20;

export class CoreView {
  readonly host: Host;
  readonly core: WatchedCore;
  readonly process: Host['process'];
  readonly start: CoreStart;
  /** Its present state. With fixed ids, the stamp of its own founding shows only in STATE. */
  mesh: MeshFacts;
  /** Its earlier states, each with the step and the time at which it ended. */
  readonly past: {
    readonly mesh: MeshFacts;
    readonly endedIn: number;
    readonly endedAt: number;
  }[] = [];
  isVoter: boolean;
  /** Whether a change has added or removed it as a voter. A new id needs no recovery (12.14). */
  hasChangedRole = false;
  /** The latest step after which no message waited in its outboxes. */
  sentAllIn = 0;
  /** The latest such step in which it had a link. Its STATE has shown all earlier steps. */
  shownAllIn = 0;
  /** Whether there was another core on its host before. */
  readonly isRestarted: boolean;
  /** Names its mesh among those that were founded; `null` with fixed voters, or without a mesh. */
  readonly origin: number | null;
  readonly links: Map<PeerId, LinkView> = new Map();
  readonly claims: Map<ClaimId, Claim> = new Map();
  readonly byNumber: Map<RoundNumber, Claim> = new Map();
  readonly held: Set<Claim> = new Set();
  /** Those of them that are looked at step by step. */
  readonly looks: HeldLooks<Claim>;
  /** The claims that were released last on rounds that may linger, until RELEASE (rule 8.2). */
  readonly lingering: Map<RoundNumber, Claim> = new Map();
  readonly votes: ReceivedVotes;
  readonly entries: EntriesKept;
  /** The other voters that have said SETTLED to this incarnation. */
  readonly settled: Set<PeerId> = new Set();
  /** Whether it is a voter that votes, as it has told. */
  isVoting = false;
  /** The same, or it tells so in the present step. */
  mayVote = false;
  /** Whether it has voted at any time, or tells so in the present step. */
  hasRecovered = false;
  /** In recovery: the least ballot or promise that each peer has reported, by peer and epoch. */
  readonly firstPromises: Map<string, number> = new Map();
  /** Whether its machine was ever so slow that its turns took time. */
  wasSlow = false;
  /** How many steps it has begun. */
  steps = 0;
  /** The most claims and cached locks that it has had at once. */
  claimsMost = 0;
  /** The first in which it told that a quorum votes; Infinity before (rule 5.1). */
  readyIn: number = Number.POSITIVE_INFINITY;
  /** The greatest stamp of hybrid clocks that it has seen, its own included. */
  clock = 0;
  /** The same before the step in which it left recovery. */
  clockOfRecovery = 0;
  /** When it last stepped, in true time. */
  steppedUs = 0;
  /** When its machine, while it held something, was last seen not to run as it should. */
  hamperedUs: number = Number.NEGATIVE_INFINITY;
  /** Its lease clock shows this, or more (rule 6.7). */
  leaseMs: number;
  /** Of its latest step. */
  time: Time;
  #clockBefore = 0;
  #numbers = 0;
  #firstAskedIn = Number.POSITIVE_INFINITY;

  constructor(host: Host, core: WatchedCore, at: CoreBeginning) {
    const { mesh, time, isRestarted } = at;
    this.host = host;
    this.core = core;
    this.process = host.process;
    this.start = at.start;
    this.mesh = mesh;
    this.isRestarted = isRestarted;
    this.origin = at.origin;
    this.isVoter = mesh.voters.includes(core.peer);
    this.votes = new ReceivedVotes(mesh);
    this.entries = new EntriesKept(mesh.ofVoter.leaseMs);
    this.time = time;
    this.leaseMs = time.now;
    this.looks = new HeldLooks<Claim>(this);
  }

  /** Moves its clocks on. @returns by how much its lease clock has moved, at least */
  pass(time: Time): number {
    const gainedMs = time.wall - this.time.wall - (time.now - this.time.now);
    const passedMs = time.now - this.time.now + Math.max(0, gainedMs - unnoticedMs);
    this.steps += 1;
    if (this.host.machine.turnCostUs > 0) this.wasSlow = true;
    this.#clockBefore = this.clock;
    this.time = time;
    this.leaseMs += passedMs;
    return passedMs;
  }

  /** The states that it has had since that step began. */
  meshesSince(step: number): readonly MeshFacts[] {
    const past = this.past.filter(({ endedIn }) => endedIn >= step);
    return [...past.map(({ mesh }) => mesh), this.mesh];
  }

  /** The states in which the messages that leave now may have been made. */
  get recentMeshes(): readonly MeshFacts[] {
    return this.meshesSince(this.sentAllIn + 1);
  }

  /** Whether the other end of a link is a voter, as far as both ends know. */
  countsOn({ peer, tenure, greetedIn }: LinkView): boolean {
    return this.mesh.voters.includes(peer) && (tenure !== null || greetedIn > this.steps);
  }

  /** Until when a held round may be valid, on the lease clock (rules 6.6, 10.2, 12.4, 12.5). */
  validUntil({ asked, number }: Claim): number {
    let untilMs = Number.POSITIVE_INFINITY;
    for (const { name } of asked.resources) {
      for (const { voters, quorum } of this.mesh.groupsOf(name)) {
        const needed = voters.length - quorum + 1 - (voters.includes(this.core.peer) ? 1 : 0);
        untilMs = Math.min(untilMs, this.votes.countingUntil(number, needed, voters));
      }
    }
    return Math.max(untilMs, this.votes.keptUntil(number));
  }

  unlink(peer: PeerId): void {
    if (this.links.delete(peer)) this.votes.unlink(peer);
  }

  /** A claim has a round: a new one, or that of the one before (rule 8.2). */
  open(claim: Claim): void {
    const { number, before } = claim;
    this.byNumber.set(number, claim);
    this.claimsMost = Math.max(this.claimsMost, this.claims.size + this.lingering.size);
    if (before === null) this.votes.open(number);
    else this.lingering.delete(number);
  }

  /** A claim is granted on a round: its own, or that which it has followed (rule 8.5). */
  giveRound(claim: Claim, round: RoundNumber): void {
    const before = round === claim.number ? undefined : this.lingering.get(round);
    if (before === undefined) return;
    this.byNumber.delete(claim.number);
    this.votes.close(claim.number);
    claim.number = before.number;
    claim.before = before;
    claim.supporters = before.supporters;
    claim.mesh = before.mesh;
    this.open(claim);
  }

  /** A claim is over. @param lingers whether its round may stay */
  close(claim: Claim, lingers: boolean): void {
    const { number } = claim;
    this.byNumber.delete(number);
    if (lingers) this.lingering.set(number, claim);
    else this.votes.close(number);
  }

  /** What it holds is shared from now on: its own claims need not wait to share it (rule 8.9). */
  share({ asked, grant, number }: Claim): void {
    const held = roundId(this.core.peer, this.core.incarnation, number);
    for (const other of this.claims.values()) {
      if (other.state === 'held' || conflicts(other.asked.resources, asked.resources)) continue;
      this.votes.pass(other.number, held, grant?.token ?? null);
    }
  }

  /** What a coordinator says of its rounds. */
  noteSent(to: PeerId, message: Message): void {
    if (message.type === 'release') this.#letGo(message.round);
    if (message.type === 'live') this.#tellLive(to, message);
    if (message.type === 'state' && message.hasAcknowledged) {
      if (compareKnown(message, this.mesh) === 0) this.votes.dropKept();
    }
    if (message.type !== 'prepare') return;
    const claim = this.byNumber.get(message.round);
    if (claim !== undefined) claim.toldIn = Math.min(claim.toldIn, this.steps);
  }

  #letGo(round: RoundNumber): void {
    if (this.lingering.delete(round)) this.votes.close(round);
  }

  /** LIVE is said to a voter: what it decides on and is not named has ended, heard or not. */
  #tellLive(voter: PeerId, { first, last, rounds }: Live): void {
    for (const [number, { asked }] of [...this.lingering]) {
      if (number < first || number > last || rounds.includes(number)) continue;
      const decides = this.recentMeshes.every((mesh) => decidesOn(mesh, asked.resources, voter));
      if (decides) this.#letGo(number);
    }
  }

  seeClock(clock: Stamp): void {
    if (clock > this.clock) this.clock = clock;
  }

  /** What it has told of its own voter. */
  toldOfItself(state: VoterState): void {
    this.isVoting = state === 'voting';
    if (!this.isVoting) return;
    this.clockOfRecovery = this.#clockBefore;
    this.entries.recovered(this.time.now);
  }

  /** Whether it had a round before it took its `step`-th step. */
  hasAskedBefore(step: number): boolean {
    return step > this.#firstAskedIn;
  }

  nextNumber(): RoundNumber {
    this.#firstAskedIn = Math.min(this.#firstAskedIn, this.steps);
    this.#numbers += 1;
    return roundNumber(this.#numbers);
  }

  /** An acquire that was refused at once has no round. */
  takeBackNumber(): void {
    this.#numbers -= 1;
    if (this.#numbers === 0) this.#firstAskedIn = Number.POSITIVE_INFINITY;
  }
}
