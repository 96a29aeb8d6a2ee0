/**
 * Observes the events of a discovery run, and counts how many events of each goal have happened in
 * order. It only reads the state of the simulation, so it cannot change a run.
 */

import { Discovery } from '../../../src/protocol/discovery/discovery.ts';
import type {
  DiscoveryInput,
  DiscoveryOutput,
  OwnState,
} from '../../../src/protocol/discovery/own-state.ts';
import type { MeshOptions } from '../../../src/protocol/model/configuration.ts';
import type { Sim } from '../../../src/sim/index.ts';
import { type Host, nodeOfPeer } from '../../../src/sim/world/host.ts';
import type { Link } from '../../../src/sim/world/link.ts';
import { currentRun } from '../../../src/sim/world/run-context.ts';
import type { SeenStep, World } from '../../../src/sim/world/world.ts';
import { type CoreView, isAdopted } from '../../support/mesh-model/core-view.ts';
import type { KnownState } from '../../support/mesh-model/mesh-facts.ts';
import type { MeshModel } from '../../support/mesh-model/mesh-model.ts';
import { modelOf } from '../../support/rule-checks/run-checks.ts';
import type { JobGoal } from './job-terms.ts';
import type { Action, Goals, MeshEvent } from './story-goals.ts';
import { isSelected } from './unlisted-pods.ts';

export type Role =
  | 'peer'
  | 'voter'
  | 'member'
  // It has never had a quorum.
  | 'newcomer'
  // It has had a quorum, and has none now.
  | 'survivor'
  // It has announced a bootstrap.
  | 'bootstrapper'
  // It is in a mesh that a bootstrapping peer has announced, and has not opened yet.
  | 'follower'
  // It is a voter of a proposed configuration.
  | 'successor'
  | 'holder'
  | 'leader';

export type Condition =
  // Its mesh has one voter.
  | 'only'
  // No other process is running.
  | 'lone'
  | 'booting'
  | 'restarted'
  | 'paused'
  | 'closing'
  | 'dead'
  // These three hold for both ends of the affected link.
  | 'slow'
  | 'cut-off'
  | 'firewalled'
  // The latest list that any peer has received omits it.
  | 'unlisted'
  // No list has had it yet, although the default lag and the cache's lifetime have passed.
  | 'overdue'
  // Both unlisted and cut off.
  | 'hidden'
  // These three are what the Kubernetes API shows.
  | 'unlabeled'
  | 'terminating'
  | 'stopped';

/** What is known of one process. Once it has exited, this is its last state. */
interface Subject {
  readonly host: Host;
  readonly process: Host['process'];
  readonly isRestarted: boolean;
  core?: CoreView | undefined;
  own?: OwnState;
  wait?: string | undefined;
  pausedAt?: number | undefined;
  /** The latest core that has had a quorum. */
  quorumIn?: CoreView | undefined;
  isBootstrapping?: boolean;
  isFollowing?: boolean;
}

const queryActions = {
  answers: 'answers a query',
  refuses: 'refuses a query',
  silent: 'ignores a query',
} as const;

const defaultLagMs = 2_000;

const witnesses = new WeakMap<object, Witness>();

/** Returns the witness of the discovery run in which the caller runs, if any. */
export function currentWitness(): Witness | undefined {
  const simulation = currentRun()?.simulation;
  return simulation && witnesses.get(simulation);
}

// The simulator observes only cores, and the package should not carry a hook for the campaign.
const { step } = Discovery.prototype;
Discovery.prototype.step = function (input, own) {
  const outputs = step.call(this, input, own);
  currentWitness()?.onDiscoveryStep(this, { input, outputs, own });
  return outputs;
};

interface DiscoveryStep {
  readonly input: DiscoveryInput;
  readonly own: OwnState;
  readonly outputs: readonly DiscoveryOutput[];
}

export class Witness {
  /** For each goal, the number of its events that have happened. */
  readonly progress: number[];
  readonly #goals: Goals;
  readonly #world: World;
  readonly #byProcess = new Map<Host['process'], Subject>();
  readonly #byId = new Map<string, Subject>();
  readonly #running = new Set<Subject>();
  /** When each machine was first seen. */
  readonly #hosts = new Map<Host, number>();
  /** The latest state of each mesh, by its origin. */
  readonly #meshes = new Map<number | null, KnownState>();
  /** The names that were locked by a process when it crashed, and have not been granted since. */
  readonly #orphaned = new Set<string>();
  readonly #listedWithinMs: number;
  readonly #everListed = new Set<Host | undefined>();
  #listed = new Set<Host | undefined>();
  #size = 0;

  constructor(sim: Sim, goals: Goals, cacheMs: number) {
    const model = modelOf(sim);
    this.#listedWithinMs = defaultLagMs + cacheMs;
    this.#goals = goals;
    this.#world = model.world;
    this.progress = goals.map(() => 0);
    witnesses.set(currentRun()?.simulation ?? {}, this);
    for (const core of model.currentCores.values()) this.#onCore(core);
    this.#watchCores(model);
    model.world.watch({
      onStep: (seen) => this.#onCoreStep(seen),
      onKilled: (host) => this.#onCrash(this.#subjectAt(host)),
      onTurn: () => this.#onTurn(),
    });
  }

  /** Forgets the events so far, because they only prepared the story. */
  reset(): void {
    this.progress.fill(0);
  }

  /** Reports an event that is not about one process. */
  note(event: MeshEvent | JobGoal): void {
    this.#advance((next) => next === event);
  }

  onDiscoveryStep(discovery: Discovery, { input, outputs, own }: DiscoveryStep): void {
    const { id, isFounding } = discovery.report(own);
    const host = this.#world.hosts.get(nodeOfPeer(id));
    const subject = this.#byId.get(id) ?? (host && this.#subjectAt(host));
    if (subject === undefined || !subject.process.isAlive) return;
    const before = { ...subject };
    subject.own = own;
    subject.wait = discovery.wait?.code;
    if (own.phase !== 'open' && before.own?.phase === 'open') this.#see(subject, 'closes');
    if (before.own && Math.abs(own.wall - before.own.wall - (own.now - before.own.now)) > 100) {
      this.#see(subject, 'sees its clock jump');
    }
    if (own.hasQuorum !== (before.own?.hasQuorum ?? false)) {
      this.#see(subject, own.hasQuorum ? 'gets a quorum' : 'loses its quorum');
      if (own.hasQuorum && subject.quorumIn === subject.core)
        this.#see(subject, 'regains its quorum');
      if (own.hasQuorum) subject.quorumIn = subject.core;
      subject.isFollowing = false;
    }
    this.#onInput(subject, input);
    if (isFounding && !before.isBootstrapping) this.#see(subject, 'announces');
    subject.isBootstrapping = isFounding;
    if (discovery.wait && subject.wait !== before.wait) {
      this.#see(subject, `waits (${discovery.wait.code})`);
    }
    for (const output of outputs) this.#onOutput(subject, output);
  }

  #onInput(subject: Subject, input: DiscoveryInput): void {
    if (input.type === 'list-failed') this.#see(subject, 'gets no list');
    if (input.type === 'listed') {
      this.#listed = new Set(input.list.map((address) => this.#hostAt(address)));
      for (const host of this.#listed) this.#everListed.add(host);
      this.#see(subject, 'gets a list');
    }
    if (input.type !== 'result' || subject.own?.hasQuorum) return;
    const host = this.#hostAt(input.address);
    if (host) this.#see(this.#subjectAt(host), queryActions[input.result.kind]);
  }

  #onOutput(subject: Subject, output: DiscoveryOutput): void {
    if (output.type === 'resign') this.#see(subject, `resigns (${output.reason})`);
    if (output.type === 'join') this.#see(subject, 'joins');
    if (output.type === 'follow') {
      this.#see(subject, 'follows');
      subject.isFollowing = true;
    }
    if (output.type !== 'bootstrap' && output.type !== 'open') return;
    for (const other of this.#running) {
      if (other !== subject) this.#see(other, 'runs during a bootstrap');
    }
    this.#see(subject, 'bootstraps');
  }

  #watchCores(model: MeshModel): void {
    const see = (core: CoreView, action: Action): void => {
      this.#see(this.#subjectAt(core.host), action);
    };
    model.begun.push((core) => this.#onCore(core));
    model.adopting.push((core, state) => this.#onConfiguration(core, state));
    model.unlinked.push((core, { reason }) => {
      if (reason === 'silent') see(core, 'times out a link');
    });
    model.granted.push(({ asked, core }) => {
      see(core, 'gets a lock');
      if (asked.patience === 'steal') see(core, 'steals a lock');
      const freed = asked.resources.filter(({ name }) => this.#orphaned.delete(name));
      if (freed.length > 0) see(core, 'takes over a lock');
    });
    model.lost.push(({ core }) => see(core, 'loses a lock'));
    model.carried.push((claim) => {
      const { asked, core } = claim;
      if (isAdopted(claim)) return see(core, 'adopts a lock');
      see(core, 'carries a lock');
      if (asked.resources.some(({ mode }) => mode === 'shared')) see(core, 'carries a shared lock');
    });
    model.recording.push((core, { type }) => {
      see(core, type === 'read' ? 'reads a record' : 'writes a record');
    });
  }

  #onCore(core: CoreView): void {
    const subject = this.#subjectAt(core.host);
    subject.core = core;
    if (this.#running.has(subject)) return;
    this.#byId.set(core.core.peer, subject);
    this.#running.add(subject);
    this.#see(subject, 'starts');
  }

  #onCoreStep({ host, step: { input } }: SeenStep): void {
    if (input.type === 'link-down') this.#see(this.#subjectAt(host), 'loses a link');
    if (input.type === 'renew') this.#see(this.#subjectAt(host), 'renews its locks');
  }

  /** The first core that adopts an epoch reports the change, so dead voters also lose votes. */
  #onConfiguration(core: CoreView, state: KnownState): void {
    const before = this.#meshes.get(core.origin) ?? core.mesh;
    if (state.epoch <= before.epoch) return;
    this.#meshes.set(core.origin, state);
    const old = before.configuration;
    const next = state.configuration;
    const seeOnlyIn = (one: MeshOptions, other: MeshOptions, action: Action): void => {
      for (const id of one.voters.filter((it) => !other.voters.includes(it))) {
        const subject = this.#byId.get(id);
        if (subject) this.#see(subject, action);
      }
    };
    seeOnlyIn(old, next, 'loses its vote');
    seeOnlyIn(next, old, 'gains a vote');
    if (next.leaseMs !== old.leaseMs) this.note('lease changes');
    if (next.allowSteal !== old.allowSteal || next.maxClockDrift !== old.maxClockDrift) {
      this.note('option changes');
    }
  }

  #onCrash(subject: Subject): void {
    for (const { asked } of subject.core?.held ?? []) {
      for (const { name } of asked.resources) this.#orphaned.add(name);
    }
    this.#see(subject, 'crashes');
    this.#running.delete(subject);
  }

  #onTurn(): void {
    const { nowMs } = this.#world;
    let size = 0;
    for (const subject of this.#running) {
      const { core, host, own, pausedAt, process } = subject;
      if (!process.isAlive) {
        this.#see(subject, 'exits');
        this.#running.delete(subject);
        continue;
      }
      if (own?.hasQuorum) size += 1;
      if (host.machine.isPaused === (pausedAt !== undefined)) continue;
      subject.pausedAt = host.machine.isPaused ? nowMs : undefined;
      this.#see(subject, host.machine.isPaused ? 'pauses' : 'resumes');
      const isLong = core && nowMs - (pausedAt ?? nowMs) > core.mesh.leaseMs;
      if (isLong) this.#see(subject, 'resumes after a lease');
    }
    if (size !== this.#size) this.note(`mesh size is ${size}`);
    this.#size = size;
  }

  #hostAt(address: string): Host | undefined {
    const { hosts, network } = this.#world;
    return hosts.get(network.machineAt(address.replace(/:\d+$/, '')));
  }

  #subjectAt(host: Host): Subject {
    const { process } = host;
    const known = this.#byProcess.get(process);
    if (known !== undefined) return known;
    const subject = { host, process, isRestarted: this.#hosts.has(host) };
    this.#byProcess.set(process, subject);
    if (!subject.isRestarted) this.#watchHost(host);
    return subject;
  }

  #watchHost(host: Host): void {
    const { onAttempt, onWarning } = host;
    this.#hosts.set(host, this.#world.nowMs);
    host.onWarning = (warning) => {
      this.#see(this.#subjectAt(host), `warns (${warning.type})`);
      onWarning(warning);
    };
    host.onAttempt = (attempt, work) => {
      this.#see(this.#subjectAt(host), attempt.attempt > 1 ? 'starts a retry' : 'starts a run');
      return onAttempt(attempt, work);
    };
  }

  #see(subject: Subject, action: Action): void {
    this.#advance((next) => {
      if (!next.endsWith(` ${action}`)) return false;
      const traits: Readonly<Record<string, boolean>> = this.#traitsOf(subject);
      const words = next.slice(0, -action.length - 1).split(' ');
      return words.every((word) => traits[word]);
    });
  }

  #advance(matches: (next: string) => boolean): void {
    for (const [at, count] of this.progress.entries()) {
      const next = this.#goals[at]?.[count];
      if (next !== undefined && matches(next)) this.progress[at] = count + 1;
    }
  }

  #traitsOf(subject: Subject): Record<Role | Condition, boolean> {
    const { core, host, own, process, quorumIn } = subject;
    const mesh = core?.origin ? core.mesh : undefined;
    const isIn = (options?: MeshOptions | null): boolean => {
      return core !== undefined && options?.voters.includes(core.core.peer) === true;
    };
    const held = [...(core?.held ?? [])].filter((claim) => !isAdopted(claim));
    const links = process.isAlive ? this.#linksOf(host) : [];
    const isCutOff = links.some((link) => link.isHeld || link.refusesDials || link.tap !== null);
    const pod = host.instance?.pod?.shown;
    const ageMs = this.#world.nowMs - (this.#hosts.get(host) ?? 0);
    return {
      peer: true,
      voter: isIn(mesh?.configuration),
      member: mesh !== undefined && !isIn(mesh.configuration),
      newcomer: quorumIn === undefined,
      survivor: quorumIn !== undefined && !own?.hasQuorum,
      bootstrapper: subject.isBootstrapping === true,
      follower: subject.isFollowing === true,
      successor: [...this.#running].some((other) => isIn(other.core?.mesh.target)),
      holder: held.length > 0,
      leader: held.some(({ asked }) => asked.value !== null),
      only: mesh?.configuration.voters.length === 1,
      lone: [...this.#running].every((other) => other === subject),
      booting: process.isAlive && core === undefined,
      restarted: subject.isRestarted,
      paused: process.isAlive && host.machine.isPaused,
      closing: own !== undefined && own.phase !== 'open',
      dead: !process.isAlive,
      slow: links.some(({ slowness }) => slowness > 1),
      'cut-off': isCutOff,
      firewalled: links.some(({ refusesDials }) => refusesDials),
      unlisted: !this.#listed.has(host),
      overdue: ageMs > this.#listedWithinMs && !this.#everListed.has(host),
      hidden: isCutOff && !this.#listed.has(host),
      unlabeled: pod !== undefined && !isSelected(pod),
      terminating: pod?.deletedAt !== undefined,
      stopped: pod?.container === 'stopped',
    };
  }

  /** Returns the links to and from running peers. `network.link` would create missing ones. */
  #linksOf({ name }: Host): readonly Link[] {
    const { hosts, network } = this.#world;
    return [...network.links()].filter(({ from, to }) => {
      if (from !== name && to !== name) return false;
      return hosts.get(from === name ? to : from)?.isUp;
    });
  }
}
