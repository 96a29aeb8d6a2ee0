/** What the steps of one core show: its claims, links, received votes and entries. */

import { ReceivedVotes, type Tenure } from '../../../test/campaign/checks/received-votes.ts';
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

/** A claim, from its request to its end. */
export interface Claim {
  readonly core: CoreView;
  /** The request. After a downgrade, all its resources are shared (rule 8.9). */
  asked: Acquire;
  /** The number of its round: a new number (see `RoundNumber`), or that of a reused round. */
  number: RoundNumber;
  /** The step of its core in which the claim was made. */
  readonly askedIn: number;
  state: 'waiting' | 'held';
  grant: Grant | null;
  /** The remaining validity of the claim at its last check after a step. */
  validForMs: number;
  /** How long the claim had been invalid when the present step began; negative if it was valid. */
  overdueMs: number;
  /** The step that sent the first PREPARE of its own round; Infinity until then. */
  preparedIn: number;
  /** The previous claim whose round this claim reused; `null` if it has its own round. */
  before: Claim | null;
  /** The state of the mesh when the round was decided; until then, when the claim was made. */
  mesh: MeshFacts;
  /** The other voters whose votes decided the claim. */
  supporters: readonly PeerId[];
  readonly account: Account;
}

/** The count of a claim's messages, and the inputs for its limit (checks/messages.ts). */
interface Account {
  messages: number;
  /** The limit is computed again when `messages` exceeds this count. */
  allowed: number;
  /** How many claims on its names had ended when the claim was made. */
  readonly endedBefore: number;
  /** How many links had come up when the claim was made. */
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
  /** What this end keeps for the other; `null` if this end is no voter. */
  session: KeptSession | null;
  /** The session that the other end keeps for this one; `null` unless it has named one. */
  tenure: Tenure | null;
  /** The last session number from the other end; 0 from a member. See also rule 16.10. */
  named: SessionNumber;
  /** The newest stamp of this end that the other end has echoed. */
  echo: number;
  /** Whether the other end has reported that it is a voter in recovery. */
  recovers: boolean;
  /** When a frame was last sent, or the link was made. */
  sentAt: number;
  /** The stamp that the last sent frame echoed, and the newest stamp received. */
  echoed: number;
  receivedStamp: number;
  /** The step that received the HELLO of the other end; Infinity until then. */
  greetedIn: number;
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
  /** The present state. With fixed ids, only STATE shows the stamp of the core's own founding. */
  mesh: MeshFacts;
  /** Its earlier states, each with the step and the time at which it ended. */
  readonly past: {
    readonly mesh: MeshFacts;
    readonly endedIn: number;
    readonly endedAt: number;
  }[] = [];
  isVoter: boolean;
  /** Whether a change added or removed this voter. A new id needs no recovery (rule 12.14). */
  hasChangedRole = false;
  /** The latest step after which no message waited in its outboxes. */
  sentAllIn = 0;
  /** Like `sentAllIn`, but the core also had a link. Its STATE has shown all earlier steps. */
  shownAllIn = 0;
  /** Whether there was another core on its host before. */
  readonly isRestarted: boolean;
  /** The id of the founding of its mesh; `null` with fixed voters, or without a mesh. */
  readonly origin: number | null;
  readonly links: Map<PeerId, LinkView> = new Map();
  readonly claims: Map<ClaimId, Claim> = new Map();
  readonly byNumber: Map<RoundNumber, Claim> = new Map();
  readonly held: Set<Claim> = new Set();
  /** Chooses the held claims that are checked after each step. */
  readonly looks: HeldLooks<Claim>;
  /** The last released claim of each round that may be cached, until RELEASE (rule 8.2). */
  readonly lingering: Map<RoundNumber, Claim> = new Map();
  readonly votes: ReceivedVotes;
  readonly entries: EntriesKept;
  /** The other voters that have sent SETTLED to this incarnation. */
  readonly settled: Set<PeerId> = new Set();
  /** Whether the core has reported that it votes. */
  isVoting = false;
  /** Whether the core votes, or reports in the present step that it votes. */
  mayVote = false;
  /** Whether `mayVote` has ever been true. */
  hasRecovered = false;
  /** In recovery: the least ballot or promise that each peer has reported, by peer and epoch. */
  readonly firstPromises: Map<string, number> = new Map();
  /** How many steps the core has begun. */
  steps = 0;
  /** The most claims and cached locks that it has had at once. */
  claimsMost = 0;
  /** The greatest hybrid clock stamp that the core has sent or received. */
  clock = 0;
  /** The value of `clock` before the step in which recovery ended. */
  clockOfRecovery = 0;
  /** The true time of the last step. */
  steppedUs = 0;
  /** The last time at which the core held a lock while its machine was not prompt. */
  hamperedUs: number = Number.NEGATIVE_INFINITY;
  /** A lower bound for the lease clock of the core (rule 6.7). */
  leaseMs: number;
  /** The clocks at the last step. */
  time: Time;
  #clockBefore = 0;
  #numbers = 0;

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

  /** Advances the clocks. Returns a lower bound for the advance of the lease clock. */
  pass(time: Time): number {
    const gainedMs = time.wall - this.time.wall - (time.now - this.time.now);
    const passedMs = time.now - this.time.now + Math.max(0, gainedMs - unnoticedMs);
    this.steps += 1;
    this.#clockBefore = this.clock;
    this.time = time;
    this.leaseMs += passedMs;
    return passedMs;
  }

  /** The states that the core has had since `step` began. */
  meshesSince(step: number): readonly MeshFacts[] {
    const past = this.past.filter(({ endedIn }) => endedIn >= step);
    return [...past.map(({ mesh }) => mesh), this.mesh];
  }

  /** The states in which the core may have created the messages that it sends now. */
  get recentMeshes(): readonly MeshFacts[] {
    return this.meshesSince(this.sentAllIn + 1);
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

  /** Attaches a claim to its round: a new round, or a reused round (rule 8.2). */
  open(claim: Claim): void {
    const { number, before } = claim;
    this.byNumber.set(number, claim);
    this.claimsMost = Math.max(this.claimsMost, this.claims.size + this.lingering.size);
    if (before === null) this.votes.open(number);
    else this.lingering.delete(number);
  }

  /** Moves a granted follower to the round of the claim that it followed (rule 8.5). */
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

  /** Detaches an ended claim from its round. The round stays if `lingers` is true. */
  close(claim: Claim, lingers: boolean): void {
    const { number } = claim;
    this.byNumber.delete(number);
    if (lingers) this.lingering.set(number, claim);
    else this.votes.close(number);
  }

  /** After a downgrade, the core's own shared claims no longer wait for the holder (rule 8.9). */
  share({ asked, grant, number }: Claim): void {
    const held = roundId(this.core.peer, this.core.incarnation, number);
    for (const other of this.claims.values()) {
      if (other.state === 'held' || conflicts(other.asked.resources, asked.resources)) continue;
      this.votes.pass(other.number, held, grant?.token ?? null);
    }
  }

  /** Updates the rounds with a message that the core sends as their coordinator. */
  noteSent(to: PeerId, message: Message): void {
    if (message.type === 'release') this.#endCached(message.round);
    if (message.type === 'live') this.#onLiveSent(to, message);
    if (message.type === 'state' && message.hasAcknowledged) {
      if (compareKnown(message, this.mesh) === 0) this.votes.dropKept();
    }
    if (message.type !== 'prepare') return;
    const claim = this.byNumber.get(message.round);
    if (claim !== undefined) claim.preparedIn = Math.min(claim.preparedIn, this.steps);
  }

  #endCached(round: RoundNumber): void {
    if (this.lingering.delete(round)) this.votes.close(round);
  }

  /** A cached round ends if a LIVE to one of its voters omits it, even if the LIVE is lost. */
  #onLiveSent(voter: PeerId, { first, last, rounds }: Live): void {
    for (const [number, { asked }] of [...this.lingering]) {
      if (number < first || number > last || rounds.includes(number)) continue;
      const decides = this.recentMeshes.every((mesh) => decidesOn(mesh, asked.resources, voter));
      if (decides) this.#endCached(number);
    }
  }

  seeClock(clock: Stamp): void {
    if (clock > this.clock) this.clock = clock;
  }

  /** Records the state that the core has reported for its own voter. */
  noteOwnState(state: VoterState): void {
    this.isVoting = state === 'voting';
    if (!this.isVoting) return;
    this.clockOfRecovery = this.#clockBefore;
    this.entries.recovered(this.time.now);
  }

  nextNumber(): RoundNumber {
    this.#numbers += 1;
    return roundNumber(this.#numbers);
  }

  /** Returns the last round number, because a claim that is refused at once has no round. */
  takeBackNumber(): void {
    this.#numbers -= 1;
  }
}
