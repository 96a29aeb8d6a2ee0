/**
 * One run of a discovery story. All instances run service.ts. Every period without a grant must
 * stay within its budget. The run must end with one mesh that has the right number of voters,
 * and that keeps working with a broken link.
 */

import type { Peer, WarningType } from '../../../src/peer/index.ts';
import { peerParts } from '../../../src/peer/peer-parts.ts';
import type {
  Sim,
  SimAddOptions,
  SimDeployment,
  SimNode,
  SimOptions,
  SimPeerOptions,
} from '../../../src/sim/index.ts';
import type { PlatformFaults } from '../../../src/sim/world/discovery.ts';
import { Stream } from '../../../src/sim/world/random.ts';
import { allowTwoMeshes, checkAtRest } from '../../support/rule-checks/run-checks.ts';
import { Budget, lookMs, promptMs } from './budget.ts';
import { JudgedRun } from './judged-run.ts';
import { requireProgressUnderFault } from './lasting-fault.ts';
import { PlatformEffects } from './platform-effects.ts';
import { Service } from './service.ts';
import type { Goals } from './story-goals.ts';
import { Witness } from './witness.ts';

/**
 * What the faults of a story may cost. Each level also keeps the promises of those below it.
 *
 * - `orderly`: no call fails, and no job runs twice.
 * - `mild`: no lock is lost, and each free lock takes at most the pauses and a second.
 * - `minor`: no second mesh is founded.
 * - `any`: each time without a grant keeps its budget.
 */
export type Severity = 'orderly' | 'mild' | 'minor' | 'any';

/** A story without its goals. Times are in seconds. */
export interface Plot extends Pick<SimOptions, 'discovery' | 'faults' | 'network' | 'nodes'> {
  readonly peer?: SimPeerOptions;
  /** The seed picks the `lease` option from these. */
  readonly leases?: readonly number[];
  /** These apply to the instances that the story adds. */
  readonly platformFaults?: PlatformFaults;
  /** By default, `any`. */
  readonly severity?: Severity;
  /** The run ends as soon as a mesh runs. Otherwise, the last faults first get 90 s to do harm. */
  readonly isBrief?: true;
  /** The story begins at the moment at which these instances are ready: a number, or zones. */
  readonly warm?: number | readonly number[];
  /**
   * The instances release each lock at once, so a bootstrapping peer need not wait for a holder.
   */
  readonly holdsNothing?: true;
  /** No mesh forms, and the peers give this warning. */
  readonly isBlockedBy?: WarningType;
  /** Its number of runs in each round of a search. By default, that of its file in stories.ts. */
  readonly share?: number;
  play(run: DeployedRun): unknown;
}

export interface DeployedStory extends Plot {
  /** The story's situation. Some run must reach each goal, after `warm` and before its ending. */
  readonly goals: Goals;
}

export interface Measures {
  /** The longest time without a grant, except in `warm`. */
  gapMs: number;
  instancesMax: number;
  outcome?: string | undefined;
  /** For each goal of the story, the number of its events that happened. */
  progress: readonly number[];
}

export function deployedSetup(
  story: DeployedStory,
  seed: number,
): {
  options: SimOptions;
  play(sim: Sim, fail: (error: unknown) => void): Promise<Measures>;
} {
  const { discovery = {}, faults, leases, nodes = 0 } = story;
  const lease = leases && 1_000 * Stream.of(seed, 'lease').pick(leases);
  const peer = lease === undefined ? story.peer : { ...story.peer, lease };
  const networks = ['local', 'local', 'region', 'jittery'] as const;
  const network =
    discovery.source === 'folder' ? 'loopback' : Stream.of(seed, 'network').pick(networks);
  const options: SimOptions = {
    discovery,
    faults,
    network: story.network ?? network,
    nodes,
    peer,
    timeout: 3_600_000,
  };
  return { options, play: (sim, fail) => new DeployedRun(sim, story, fail).play() };
}

export class DeployedRun extends JudgedRun {
  readonly story: DeployedStory;
  readonly deployment: SimDeployment;
  readonly isFolder: boolean;
  readonly delayMs: number;
  readonly service: Service = new Service(this);
  readonly platformEffects: PlatformEffects;
  readonly witness: Witness;
  severity: Severity;
  hasOneMesh = true;
  /** Whether discovery omits cut-off voters, so that a new mesh cannot know of their runs. */
  hidesVoters = false;
  /** If the story sets this, the campaign prints how many runs had each outcome. */
  outcome: string | undefined;
  readonly #measures = { gapMs: 0, instancesMax: 0 };
  /** Begins when the first free lock since the last grant is asked for. */
  #budget: Budget | null = null;
  #grantedAtMs = 0;
  /** Of the first mesh. */
  #foundedAt: number | undefined;

  constructor(sim: Sim, story: DeployedStory, fail: (error: unknown) => void) {
    super(sim, fail);
    this.story = story;
    this.deployment = sim.deployment;
    this.isFolder = story.discovery?.source === 'folder';
    const isKubernetes = story.discovery?.source === 'kubernetes';
    const usualMs = isKubernetes ? 2_000 : 30_000;
    this.delayMs = story.peer?.discoveryDelay ?? (this.isFolder ? 250 : usualMs);
    this.platformEffects = new PlatformEffects(sim, isKubernetes ? 6_000 : 3_000);
    this.platformEffects.discovery.faults = story.platformFaults ?? {};
    this.severity = story.severity ?? 'any';
    const cacheMs = story.discovery?.cache ?? (isKubernetes ? 0 : 30_000);
    this.witness = new Witness(sim, story.goals, cacheMs);
  }

  get isOrderly(): boolean {
    return this.severity === 'orderly';
  }

  get isMild(): boolean {
    return this.severity === 'mild' || this.isOrderly;
  }

  /** Whether, in single-host mode, every fault that a session can remember was a process exit. */
  get hasOnlyProvenEnds(): boolean {
    const { leaseMs, troubledAt } = this.platformEffects;
    return this.isFolder && this.sim.now - troubledAt > leaseMs + promptMs;
  }

  get mayFound(): boolean {
    return this.severity === 'any' || this.#foundedAt === undefined;
  }

  /** A try starts a gap. Without a try, a gap starts only if no running instance is ready. */
  onDemand(isTry: boolean): void {
    if (isTry || !this.#serves) this.#budget ??= new Budget(this);
  }

  onGrant(): void {
    const gapMs = this.sim.now - (this.#budget?.sinceMs ?? this.sim.now);
    this.#measures.gapMs = Math.max(this.#measures.gapMs, gapMs);
    this.#grantedAtMs = this.sim.now;
    this.#budget = null;
  }

  /** A peer has got a quorum. */
  onMesh(peer: Peer): void {
    const foundedAt = peer.status().discovery?.foundedAt ?? this.#foundedAt;
    this.#foundedAt ??= foundedAt;
    const isAllowed = this.mayFound || foundedAt === this.#foundedAt;
    this.check('kept', isAllowed, `Split brain: ${peer.id} is in a different mesh`);
  }

  async play(): Promise<Measures> {
    const { deployment, service, story } = this;
    deployment.run((process) => service.serve(process));
    this.#watch().catch(this.fail);
    if (story.warm !== undefined) await this.warm(story.warm);
    await story.play(this);
    const hasMesh = (): boolean => deployment.instances.some(isReady);
    // A peer that has just woken may still be ready in a mesh that has ended.
    const afterMs = this.sim.now + promptMs;
    const grants = (): boolean => hasMesh() && this.#grantedAtMs > afterMs;
    await (story.isBrief ? this.until(grants, 90) : this.pass(90));
    // The ending has faults of its own, which must not count as the story's situation.
    const progress = [...this.witness.progress];
    const blocked = story.isBlockedBy;
    this.check('liveness', hasMesh() === (blocked === undefined), this.#describe());
    if (blocked === undefined) await this.#end();
    else this.check('warnings', service.warnings.has(blocked), `No peer warns of ${blocked}`);
    return { ...this.#measures, outcome: this.outcome, progress };
  }

  /** Starts instances, and returns at the moment at which the last is ready. */
  async warm(instances: number | readonly number[]): Promise<void> {
    const { deployment } = this;
    if (typeof instances === 'number') await deployment.scale(instances);
    else for (const zone of instances) this.add(zone);
    // The budget checks the bootstrap. The others then wait for at most two leases (rule 13.11).
    await this.at(() => this.#foundedAt !== undefined, 600);
    for (const node of deployment.instances) await this.at(() => isReady(node), 25);
    this.#measures.gapMs = 0;
    this.witness.reset();
  }

  /** Lets `least` to `most` seconds pass. */
  pass(least: number, most: number = least): Promise<void> {
    return this.sim.sleep(this.ms(least, most));
  }

  ms(least: number, most: number = least): number {
    return this.sim.random.between(Math.round(least * 1_000), Math.round(most * 1_000));
  }

  /** Fails the run unless the condition holds within so many seconds. */
  async until(condition: () => boolean, seconds: number): Promise<void> {
    const deadline = this.sim.now + seconds * 1_000;
    while (!condition() && this.sim.now < deadline) await this.sim.sleep(250);
    if (!condition()) this.#miss(condition, seconds);
  }

  /** As `until`, but returns in the very turn in which the condition holds. That costs more. */
  async at(condition: () => boolean, seconds: number): Promise<void> {
    const reached = this.sim.until(condition, { timeout: seconds * 1_000 });
    await reached.catch(() => this.#miss(condition, seconds));
  }

  /** Fails the run unless this work ends within so many seconds. */
  async within<T>(seconds: number, work: Promise<T>): Promise<T> {
    let isDone = false;
    void this.pass(seconds).then(() => {
      if (!isDone) this.check('gap', false, `No grant within ${seconds} s. ${this.#describe()}`);
    });
    const result = await work;
    isDone = true;
    return result;
  }

  /** Fails the run unless this work ends within a second, or a second after the last end. */
  async promptly(work: Promise<unknown>): Promise<void> {
    let isDone = false;
    const watch = async (): Promise<void> => {
      for (let ms = promptMs; ms >= 1 && !isDone;) {
        await this.sim.sleep(ms);
        ms = this.platformEffects.endedAt + promptMs - this.sim.now;
      }
      if (!isDone)
        this.check('gap', false, `A call still waits 1 s after an exit. ${this.#describe()}`);
    };
    void watch();
    await work;
    isDone = true;
  }

  add(zone: number, options: SimAddOptions = {}): SimNode {
    return this.deployment.add({ ...options, peer: { ...options.peer, zone: `zone-${zone}` } });
  }

  /** A random voter, or a random member. */
  pick(role: 'voter' | 'member'): SimNode {
    const { instances, voters } = this.deployment;
    const members = instances.filter((node) => !voters.includes(node));
    return this.sim.random.pick(role === 'voter' ? voters : members);
  }

  /** Whether these mesh options are in force on a node. */
  has({ peer }: SimNode, { allowSteal, lease, maxClockDrift }: SimPeerOptions): boolean {
    const now = peerParts.get(peer)?.mesh.options;
    const wanted = [allowSteal, lease, maxClockDrift];
    const found = [now?.allowSteal, now?.leaseMs, now?.maxClockDrift];
    return found.every((value, at) => value === (wanted[at] ?? value));
  }

  /** Kills a process, and starts it again after `ms`. */
  crash(node: SimNode, ms: number = this.ms(1, 10), network?: 'silent'): void {
    node.crash({ network });
    void this.sim.sleep(ms).then(() => {
      if (!node.isUp && this.deployment.instances.includes(node)) void node.restart();
    });
  }

  /** The machine of a zone fails. The platform lists its instances for `lag` ms more. */
  killZone(zone: string, lag: number): void {
    const network = this.isFolder ? 'reset' : 'silent';
    for (const node of this.deployment.instances) {
      if (node.zone === zone) this.deployment.kill(node.id, { lag, network });
    }
  }

  /** The story breaks the assumption for so many seconds. Then the meshes must become one. */
  async breakAssumption(seconds: number): Promise<void> {
    const { deployment, service, sim } = this;
    this.hasOneMesh = false;
    allowTwoMeshes(sim, (seconds + 15) * 1_000);
    await this.pass(seconds);
    const ready = deployment.instances.filter(isReady);
    const meshes = new Set(ready.map(({ peer }) => peer.status().discovery?.foundedAt));
    sim.heal();
    await this.pass(15);
    this.hasOneMesh = true;
    const isLogged = meshes.size < 2 || service.warnings.has('two-meshes');
    this.check('warnings', isLogged, 'A split brain occurred, but no peer warns of two-meshes');
  }

  get #serves(): boolean {
    return this.deployment.instances.some((node) => isReady(node) && !node.isPaused);
  }

  #miss(condition: () => boolean, seconds: number): void {
    this.check('liveness', false, `Not within ${seconds} s: ${condition}. ${this.#describe()}`);
  }

  async #watch(): Promise<void> {
    const { deployment, service, sim, platformEffects } = this;
    while (!service.hasEnded) {
      const { length } = deployment.instances;
      this.#measures.instancesMax = Math.max(this.#measures.instancesMax, length);
      // The try that has begun the gap may have ended with its process.
      if (this.isMild && this.#serves && !service.isWaiting) this.#budget = null;
      if (platformEffects.lives.some(({ host }) => !host.isStopping)) this.onDemand(false);
      else this.#budget = null;
      if (this.isFolder) platformEffects.look();
      this.#budget?.look();
      if (this.#budget !== null && sim.now > this.#budget.dueAtMs) {
        const { reason, sinceMs } = this.#budget;
        const what = `No grant for ${Math.round(sim.now - sinceMs)} ms (last reason: ${reason})`;
        this.check('gap', false, `${what}. ${this.#describe()}`);
      }
      service.checkFreeLocks();
      await sim.sleep(lookMs);
    }
  }

  /** All faults end. Then the mesh must settle, and keep nothing once the calls have ended. */
  async #end(): Promise<void> {
    const { deployment, service, sim } = this;
    sim.heal();
    const { instances } = deployment;
    await this.until(() => instances.every(isReady), 90);
    const size = instances.length < 3 ? 1 : 3;
    const isSettled = ({ peer }: SimNode): boolean => {
      const { change, voters } = peer.status();
      const voting = voters.filter(({ state }) => state === 'voting');
      return change === null && voters.length === size && voting.length === size;
    };
    await this.until(() => instances.every(isSettled), 45);
    const observers = instances.filter(({ peer }) => service.leaders.has(peer));
    const seen = (): readonly unknown[] =>
      observers.map(({ peer }) => service.leaders.get(peer)?.());
    const hasOneLeader = (): boolean => new Set(seen()).size === 1 && seen()[0] !== undefined;
    if (observers.length > 0) await this.until(hasOneLeader, 25);
    service.end();
    await this.pass(30);
    checkAtRest(sim);
    const isFalse = this.isMild && service.warnings.has('two-meshes');
    this.check('warnings', !isFalse, 'One mesh ran, but a peer warns of two-meshes');
    await requireProgressUnderFault(this);
  }

  #describe(): string {
    const states = this.deployment.instances.slice(0, 8).map((node) => {
      if (!node.isUp) return `${node.id} is down`;
      const { discovery, state, voters } = node.peer.status();
      const why = discovery?.waiting?.message ?? '';
      return `${node.id} is ${state} [${voters.map(({ id }) => id).join(' ')}] ${why}`;
    });
    return states.join('; ');
  }
}

export function isReady(node: SimNode): boolean {
  return node.isUp && node.peer.health().ready;
}
