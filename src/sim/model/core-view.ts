/** What the steps of one core show: its claims, links and entries. */

import type { CoreStart, WatchedCore } from '../../peer/runtime/runtime.ts';
import {
  type ClaimId,
  type Incarnation,
  type PeerId,
  type RoundNumber,
  roundNumber,
  type SessionNumber,
  type Stamp,
} from '../../protocol/model/ids.ts';
import type { Acquire, Time } from '../../protocol/model/input.ts';
import type { Live, Message, State } from '../../protocol/model/message.ts';
import type { Output, VoterState } from '../../protocol/model/output.ts';
import type { Host } from '../world/host.ts';
import { EntriesKept } from './entries-kept.ts';
import { HeldLooks } from './held-looks.ts';
import type { KeptSession } from './kept-entry.ts';
import { decidesOn, factsOf, type KnownState, type MeshFacts } from './mesh-facts.ts';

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
  readonly entries: EntriesKept;
  /** The other voters that have sent SETTLED to this incarnation. */
  readonly settled: Set<PeerId> = new Set();
  /** Whether the core has reported that it votes. */
  isVoting = false;
  /** Whether the core votes, or reports in the present step that it votes. */
  mayVote = false;
  /** Whether `mayVote` has ever been true. */
  hasRecovered = false;
  /** How many steps the core has begun. */
  steps = 0;
  /** The most claims and cached locks that it has had at once. */
  claimsMost = 0;
  /** The greatest hybrid clock stamp that the core has sent or received. */
  clock = 0;
  /** The true time of the last step. */
  steppedUs = 0;
  /** The last time at which the core held a lock while its machine was not prompt. */
  hamperedUs: number = Number.NEGATIVE_INFINITY;
  /** A lower bound for the lease clock of the core (rule 6.7). */
  leaseMs: number;
  /** The clocks at the last step. */
  time: Time;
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

  /** Notes what the outputs of a step imply, before the model applies its input. */
  foresee(outputs: readonly Output[]): void {
    this.mayVote = this.isVoting;
    let { mesh } = this;
    for (const output of outputs) {
      if (output.type === 'configuration') mesh = factsOf(mesh, output);
      if (output.type === 'voter' && output.voter === this.core.peer) {
        this.mayVote ||= output.state === 'voting';
      }
      const claim = output.type === 'granted' ? this.claims.get(output.claim) : undefined;
      if (claim !== undefined) claim.mesh = mesh;
    }
    this.hasRecovered ||= this.mayVote;
  }

  /** Moves to a newer state of the mesh (rules 12.8, 12.14, 16.2). */
  adopt(state: KnownState): void {
    const { entries, time } = this;
    this.past.push({ mesh: this.mesh, endedIn: this.steps, endedAt: time.now });
    this.mesh = factsOf(this.mesh, state);
    entries.setLease(this.mesh.ofVoter.leaseMs);
    if (this.mesh.voters.includes(this.core.peer) === this.isVoter) return;
    this.isVoter = !this.isVoter;
    this.hasChangedRole = true;
    if (!this.isVoter) {
      this.isVoting = false;
      entries.retire();
    }
    for (const link of this.links.values()) {
      link.session = this.isVoter ? entries.link(link, time.now) : null;
    }
  }

  /** Attaches a claim to its round: a new round, or a reused round (rule 8.2). */
  open(claim: Claim): void {
    const { number, before } = claim;
    this.byNumber.set(number, claim);
    this.claimsMost = Math.max(this.claimsMost, this.claims.size + this.lingering.size);
    if (before !== null) this.lingering.delete(number);
  }

  /** Moves a granted follower to the round of the claim that it followed (rule 8.5). */
  giveRound(claim: Claim, round: RoundNumber): void {
    const before = round === claim.number ? undefined : this.lingering.get(round);
    if (before === undefined) return;
    this.byNumber.delete(claim.number);
    claim.number = before.number;
    claim.before = before;
    claim.mesh = before.mesh;
    this.open(claim);
  }

  /** Detaches an ended claim from its round. The round stays if `lingers` is true. */
  close(claim: Claim, lingers: boolean): void {
    const { number } = claim;
    this.byNumber.delete(number);
    if (lingers) this.lingering.set(number, claim);
  }

  /** Updates the rounds with a message that the core sends as their coordinator. */
  noteSent(to: PeerId, message: Message): void {
    if (message.type === 'release') this.lingering.delete(message.round);
    if (message.type === 'live') this.#onLiveSent(to, message);
    if (message.type !== 'prepare') return;
    const claim = this.byNumber.get(message.round);
    if (claim !== undefined) claim.preparedIn = Math.min(claim.preparedIn, this.steps);
  }

  /** A cached round ends if a LIVE to one of its voters omits it, even if the LIVE is lost. */
  #onLiveSent(voter: PeerId, { first, last, rounds }: Live): void {
    for (const [number, { asked }] of [...this.lingering]) {
      if (number < first || number > last || rounds.includes(number)) continue;
      const decides = this.recentMeshes.every((mesh) => decidesOn(mesh, asked.resources, voter));
      if (decides) this.lingering.delete(number);
    }
  }

  seeClock(clock: Stamp): void {
    if (clock > this.clock) this.clock = clock;
  }

  /** Records the state that the core has reported for its own voter. */
  noteOwnState(state: VoterState): void {
    this.isVoting = state === 'voting';
    if (this.isVoting) this.entries.recovered(this.time.now);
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
