/**
 * Runs each peer's real `Discovery` on top of a model of its driver and core. A modeled mesh has
 * one voter, which represents a quorum. That voter may report no quorum and still serve a member.
 */

import type {
  DiscoveryInput,
  DiscoveryOutput,
  OwnState,
} from '../../../../src/protocol/discovery/own-state.ts';
import type {
  BootstrappedMesh,
  LinkedNote,
  Report,
} from '../../../../src/protocol/discovery/report.ts';
import { unreachable } from '../../../../src/protocol/model/assert.ts';
import { peerId, stamp } from '../../../../src/protocol/model/ids.ts';
import { Violation } from '../callers.ts';
import { Numbering } from '../numbering.ts';
import { State } from '../state.ts';
import { type Code, Discoveries, type Transition } from './discoveries.ts';
import { Peer, stages } from './peer.ts';
import { type BootstrapScope, budgetNames, type Goal, type Timing, timings } from './scope.ts';
import { deadStatuses, Source, statuses, wallAtStart } from './source.ts';

const oldOrigin = 1;
const oldToken = 1;

/** One `OwnState`, with the cached results for each state of `Discovery`. */
interface View {
  readonly own: OwnState;
  readonly reports: Map<number, number>;
  /** The outer key is the input. */
  readonly transitions: Map<string, Map<number, Transition>>;
}

export class World {
  readonly scope: BootstrapScope;
  readonly timing: Timing;
  readonly state: State = new State();
  readonly peers: readonly Peer[];
  readonly source: Source;
  /** How much of each budget is spent, in the order of `budgetNames`. */
  readonly spent: Int32Array = this.state.reserve(budgetNames.length);
  readonly reports: Numbering<Report> = new Numbering();
  /** The goals that any path has reached. */
  readonly reached: Set<Goal> = new Set();
  onOutput: ((peer: Peer, output: DiscoveryOutput) => void) | undefined;
  readonly #code: Code;
  readonly #discoveries: Discoveries;
  /** The outer key is the peer, the time, the links and their notes. The inner is `coreKey`. */
  readonly #views = new Map<number | string, Map<number, View>>();

  constructor(scope: BootstrapScope, code: Code, discoveries: Discoveries = new Discoveries()) {
    const { active = 'a', peers: kinds, unlisted = '' } = scope;
    this.scope = scope;
    this.timing = { ...timings[scope.platform], ...scope.timing };
    this.#code = code;
    this.#discoveries = discoveries;
    this.peers = kinds.map((_, index) => new Peer(this.state, index, kinds.length, active));
    this.source = new Source(scope, code, this.peers);
    for (const peer of this.peers) {
      const isRestarted = scope.restarted?.includes(peer.id) === true;
      peer.set('status', isRestarted ? statuses.previousRuns : statuses.runs);
      peer.set('isListed', Number(isRestarted));
      if (scope.neverListed?.includes(peer.id)) peer.set('isOmitted', 1);
      if (scope.reusedAddresses?.includes(peer.id)) peer.set('deadPod', deadStatuses.runs);
      if (kinds[peer.index] === 'later') continue;
      this.start(peer);
      if (!unlisted.includes(peer.id) && !peer.has('isOmitted')) this.publish(peer);
      if (!this.#isSurvivor(peer)) continue;
      peer.enter(oldOrigin, 1, kinds.indexOf('voter'));
      peer.set('clock', oldToken);
      if (kinds[peer.index] === 'holder') this.grant(peer);
      this.setQuorum(peer, true);
      if (!scope.isHealthy) this.setQuorum(peer, false);
    }
    // The peers of a working mesh have read a list before.
    for (const peer of this.peers) if (peer.isActive && peer.has('hasQuorum')) this.list(peer);
  }

  get now(): number {
    return (this.spent[budgetNames.indexOf('beats')] ?? 0) * this.timing.beatMs;
  }

  start(peer: Peer): void {
    const { leaseMs } = this.timing;
    const delayMs = this.timing.delayMs * (this.scope.longDelay?.includes(peer.id) ? 3 : 1);
    const { Discovery, kubernetes, network, singleHost } = this.#code;
    const platform = { directory: singleHost, dns: network, kubernetes }[this.scope.platform];
    const options = { id: peer.id, startedAt: peer.index, delayMs, leaseMs, platform };
    const discovery = new Discovery(this.#discoveries.constant(options), this.now);
    peer.set('discovery', this.#discoveries.add(discovery));
    peer.set('isRunning', 1);
    peer.set('hasStarted', 1);
    if (platform === singleHost) this.publish(peer);
    this.wake(peer);
    if (platform === network && !peer.has('isOmitted')) {
      peer.set('listingDeadline', this.now + delayMs);
      // Its own resolver may list it first. That is the worst case, because it then keeps its vote.
      if (!peer.isActive) this.list(peer);
    }
    this.onPodChange(peer);
  }

  /** Adds the peer to the list. */
  publish(peer: Peer): void {
    peer.set('isListed', 1);
    peer.set('listingDeadline', 0);
    this.onPodChange(peer);
  }

  /** A passive pod reads its own entry at once, but only until it offers its address. */
  onPodChange(peer: Peer): void {
    if (this.scope.platform !== 'kubernetes' || peer.isActive || !peer.has('isRunning')) return;
    if (!this.offersAddress(peer)) this.list(peer);
  }

  /** Completes the peer's look-up. */
  list(peer: Peer): void {
    const isDelayed = peer.get('lookUp') === stages.answered;
    const number = isDelayed ? peer.get('list') : this.source.read(peer, this.now);
    const result = this.source.results.at(number);
    peer.set('lookUp', stages.none);
    peer.set('list', 0);
    peer.set('lookUpDeadline', 0);
    if (peer.isVoter && result.list.length === 0)
      this.reached.add(`${peer.id} reads an empty list`);
    this.step(peer, `listed ${number}`, () => {
      return this.#discoveries.constant<DiscoveryInput>({ type: 'listed', ...result });
    });
  }

  /** Grants or renews a lock. */
  grant(peer: Peer): void {
    peer.set('lock', peer.get('origin'));
    // In single-host mode no lock expires, because an exited voter may count as renewing it.
    if (this.scope.platform === 'directory') return;
    peer.set('lockDeadline', this.now + this.timing.leaseMs);
  }

  setQuorum(peer: Peer, hasQuorum: boolean): void {
    peer.set('hasQuorum', Number(hasQuorum));
    this.wake(peer);
  }

  /** Whether the mesh of this peer is open, and still has a voter that this peer reaches. */
  isServed(peer: Peer): boolean {
    const origin = peer.get('origin');
    return this.peers.some((it) => it.isVoter && it.get('origin') === origin && peer.reaches(it));
  }

  offersAddress(peer: Peer): boolean {
    return this.reports.at(this.reportOf(peer)).address !== null;
  }

  /** Whether the list omits the peer for good, or shows its container as stopped for good. */
  isUnlistable(peer: Peer): boolean {
    return peer.has('isOmitted') || peer.get('status') === statuses.stopped;
  }

  /** Whether a listed peer has no mesh, because an address blocks its bootstrap. */
  isBlocked(peer: Peer): boolean {
    const { wait } = this.#discoveries.at(peer.get('discovery'));
    if (peer.has('origin')) return false;
    return wait?.code === (this.scope.isFirewall ? 'refusing-addresses' : 'silent-address');
  }

  isAnnounced(peer: Peer): boolean {
    return peer.has('isRunning') && this.reports.at(this.reportOf(peer)).isFounding;
  }

  isInDelay(peer: Peer): boolean {
    if (!peer.has('isRunning') || !this.reports.at(this.reportOf(peer)).leads) return false;
    return this.#discoveries.at(peer.get('discovery')).wait?.code === 'discovery-delay';
  }

  idsIn(bits: number): readonly Peer['id'][] {
    return this.peers.filter(({ bit }) => bits & bit).map(({ id }) => id);
  }

  /** @returns a number in `reports` */
  reportOf(peer: Peer): number {
    const { own, reports } = this.#viewOf(peer);
    const key = peer.get('discovery');
    let number = reports.get(key);
    if (number === undefined) {
      const discovery = this.#discoveries.at(key);
      const report = { ...discovery.report(own), wait: null };
      number = this.reports.numberOf(JSON.stringify(report), () =>
        this.#discoveries.constant(report),
      );
      reports.set(key, number);
    }
    return number;
  }

  /** @param isLate whether the report is from a time when its sender had a quorum */
  hear(peer: Peer, number: number, isLate = false): void {
    this.step(peer, `asked ${number} ${isLate}`, () => {
      let report = this.reports.at(number);
      if (isLate) report = { ...report, hasQuorum: true, leads: false, list: [] };
      // A passive peer asks no one, so addresses would only multiply its states. Beside
      // closed ports, it needs them to name the first peer in line (rule 13.8).
      const address = this.scope.closedPorts === undefined ? null : report.address;
      if (!peer.isActive) report = { ...report, address, list: [] };
      return { type: 'asked', report: this.#discoveries.constant(report) };
    });
  }

  wake(peer: Peer): void {
    this.step(peer, 'wake', () => ({ type: 'wake' }));
  }

  /** @param inputKey identifies the input, which is created only if the step is new */
  step(peer: Peer, inputKey: string, input: () => DiscoveryInput): void {
    const { own, transitions } = this.#viewOf(peer);
    let known = transitions.get(inputKey);
    if (known === undefined) {
      known = new Map();
      transitions.set(inputKey, known);
    }
    const key = peer.get('discovery');
    let transition = known.get(key);
    if (transition === undefined) {
      transition = this.#discoveries.step(key, input(), own);
      known.set(key, transition);
    }
    peer.set('discovery', transition.next);
    const before = peer.get('origin');
    const hadQuorum = peer.has('hasQuorum');
    for (const output of transition.outputs) this.#perform(peer, output);
    if (peer.get('origin') !== before || peer.has('hasQuorum') !== hadQuorum) this.wake(peer);
  }

  #perform(peer: Peer, output: DiscoveryOutput): void {
    this.onOutput?.(peer, output);
    if ('clock' in output) peer.set('clock', Math.max(peer.get('clock'), output.clock));
    switch (output.type) {
      case 'list':
        if (peer.isActive) peer.set('lookUp', stages.requested);
        return;
      case 'ask':
        peer.stages[this.#indexOf(output.address)] = stages.requested;
        return;
      case 'resign':
        if (output.reason === 'unlisted') this.reached.add(`${peer.id} resigns as unlisted`);
        peer.dropLock();
        return peer.enter(0, 0, 0);
      case 'join':
        peer.dropLock();
        return this.#join(peer, output.mesh);
      case 'follow':
        return this.#join(peer, output.mesh);
      case 'gather':
        return this.#createMesh(peer);
      case 'bootstrap':
        peer.dropLock();
        this.#createMesh(peer);
        return this.#open(peer);
      case 'open':
        return this.#open(peer);
      // Any member that reaches a voter may get a quorum, regardless of which side dials.
      case 'dial':
        return;
      // The model has no records. A late report can cause the warning without a split brain.
      case 'survivor-ended':
      case 'two-meshes':
      case 'unlisted':
        return;
      default:
        return unreachable(output);
    }
  }

  #join(peer: Peer, { state }: BootstrappedMesh): void {
    if (state.origin === oldOrigin && peer.get('origin') > oldOrigin) {
      this.reached.add('return to the old mesh');
    }
    if (state.origin === oldOrigin && peer.isActive) {
      this.reached.add('bootstrapping peer joins the old mesh');
    }
    peer.enter(state.origin, state.epoch, this.#indexOf(state.configuration.voters[0]));
    if (peer.isVoter) throw new Violation(`${peer.id} rejoins as a voter, without its votes`);
    if (peer.has('lock') && this.isServed(peer)) {
      throw new Violation(`${peer.id} carries a lock into a mesh that is already open`);
    }
  }

  #createMesh(peer: Peer): void {
    if (peer.has('meshesCreated')) this.reached.add('second announcement');
    const count = this.scope.repeatsOrigin ? 1 : peer.get('meshesCreated') + 1;
    const origin = oldOrigin + count * this.peers.length + peer.index;
    peer.set('meshesCreated', count);
    peer.enter(origin, 1, peer.index);
    peer.set('isGathering', 1);
    // A new core knows only its own lock, even if its origin was used before.
    for (const other of this.peers) if (other.get('lock') === origin) other.set('lock', oldOrigin);
    if (peer.has('lock')) this.grant(peer);
  }

  #open(peer: Peer): void {
    for (const other of this.peers) {
      if (other === peer || !other.has('isRunning')) continue;
      if (other.isVoter) throw new Violation(`${peer.id} opens despite the voter ${other.id}`);
      if (other.has('lock') && other.get('lock') !== peer.get('origin')) {
        const overlapMs = other.get('lockDeadline') - this.now;
        const isKnownGap = other.has('isOmitted') && overlapMs <= (this.scope.overlapMsMax ?? 0);
        if (!isKnownGap) throw new Violation(`${peer.id} opens without the lock of ${other.id}`);
        this.reached.add('overlap with an unlisted holder');
      }
      // Only the wall clock keeps tokens above those of an unlisted peer (rule 13.7).
      if (this.#isSurvivor(other) && !this.isUnlistable(other) && peer.get('clock') < oldToken) {
        throw new Violation(`${peer.id} opens with a clock below the tokens of ${other.id}`);
      }
      if (other.has('lock')) this.reached.add('opens with a carried lock');
      if (!other.has('isListed')) this.reached.add('opens beside an unlisted peer');
    }
    this.reached.add(`${peer.id} opens`);
    for (const [index, name] of budgetNames.entries()) {
      if (this.spent[index] === this.scope.budgets[name])
        this.reached.add(`opens after all ${name}`);
    }
    peer.set('isGathering', 0);
    peer.set('gathered', 0);
    peer.set('hasQuorum', 1);
    peer.set('clock', oldToken);
  }

  #isSurvivor({ index }: Peer): boolean {
    const kind = this.scope.peers[index];
    return kind !== 'new' && kind !== 'later';
  }

  #indexOf(id: string | undefined): number {
    return this.peers.findIndex((peer) => peer.id === id);
  }

  #viewOf(peer: Peer): View {
    const moments = (this.scope.budgets.beats ?? 0) + 1;
    const links = this.#linksOf(peer);
    const notes = this.#notesFor(peer, links);
    const place =
      (links * this.peers.length + peer.index) * moments + this.now / this.timing.beatMs;
    const key = notes.length === 0 ? place : `${place} ${JSON.stringify(notes)}`;
    let views = this.#views.get(key);
    if (views === undefined) {
      views = new Map();
      this.#views.set(key, views);
    }
    const { coreKey } = peer;
    let view = views.get(coreKey);
    if (view === undefined) {
      view = {
        own: this.#ownStateOf(peer, links, notes),
        reports: new Map(),
        transitions: new Map(),
      };
      views.set(coreKey, view);
    }
    return view;
  }

  /** One bit for each linked peer. A link lasts until the member loses its quorum. */
  #linksOf(peer: Peer): number {
    if (!this.scope.isHealthy || !peer.has('hasQuorum')) return 0;
    if (!peer.isVoter) return 1 << peer.get('voter');
    const isMember = (it: Peer): boolean =>
      it !== peer && it.has('hasQuorum') && it.get('origin') === peer.get('origin');
    return this.peers.reduce((bits, it) => (isMember(it) ? bits | it.bit : bits), 0);
  }

  /** The notes on the links of a peer that is not listed yet. They change no listed peer. */
  #notesFor(peer: Peer, links: number): readonly LinkedNote[] {
    const noteOf = (sender: Peer, receiver: LinkedNote | null): LinkedNote => {
      const discovery = this.#discoveries.at(sender.get('discovery'));
      return { address: discovery.address, id: sender.id, ...discovery.noteFor(receiver) };
    };
    const own = links === 0 ? null : noteOf(peer, null);
    if (own?.isListed !== false) return [];
    const senders = this.peers.filter((it) => links & it.bit && it.has('isRunning'));
    const notes = senders.map((sender) => noteOf(sender, own));
    if (notes.some((it) => it.listedAddress)) this.reached.add(`${peer.id} is listed by a voter`);
    return notes;
  }

  #ownStateOf(peer: Peer, links: number, linkedNotes: readonly LinkedNote[]): OwnState {
    const linked = this.idsIn(links);
    return this.#discoveries.constant<OwnState>({
      now: this.now,
      wall: wallAtStart + this.now,
      addresses: [peer.id],
      phase: 'open',
      isHidden: false,
      mesh: peer.has('origin') ? this.#meshOf(peer) : null,
      hasQuorum: peer.has('hasQuorum'),
      clock: stamp(peer.get('clock')),
      holdsLocks: peer.has('lock'),
      gathered: this.idsIn(peer.get('gathered')),
      linked: new Set(linked),
      linkedIds: new Set(linked),
      linkedNotes,
    });
  }

  #meshOf(peer: Peer): BootstrappedMesh {
    const voters = [this.peers[peer.get('voter')]?.id ?? peerId('exited')];
    const configuration = {
      voters,
      addresses: voters,
      quorum: 1,
      replicas: 1,
      members: true,
      allowSteal: false,
      maxClockDrift: 0,
      leaseMs: this.timing.leaseMs,
    };
    const origin = peer.get('origin');
    const state = { origin, epoch: peer.get('epoch'), configuration, ballot: 0, target: null };
    return { foundedAt: 0, state: this.#discoveries.constant(state) };
  }
}
