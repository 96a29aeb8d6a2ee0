/**
 * One run of a story of discovery. All instances run service.ts. The run measures the time without
 * a grant, and ends with one mesh that has the right number of voters.
 */

import type { WarningType } from '../../src/peer/index.ts';
import { peerParts } from '../../src/peer/peer-parts.ts';
import {
  type Sim,
  type SimAddOptions,
  type SimDeployment,
  type SimNode,
  type SimOptions,
  type SimPeerOptions,
  type SimReport,
  Violation,
} from '../../src/sim/index.ts';
import { Stream } from '../../src/sim/world/random.ts';
import { runSim } from './checks/with-rules.ts';
import type { JobGoal } from './job-terms.ts';
import { Service, tryMs } from './service.ts';

/** Times are in seconds. */
export interface DeployedStory
  extends Pick<SimOptions, 'discovery' | 'faults' | 'network' | 'nodes' | 'peer'> {
  /** The longest time without a grant, while any instance runs. By default, it has no bound. */
  readonly gap?: number;
  /** No lock is lost, no call fails, and no job runs twice. */
  readonly isOrderly?: true;
  /** The instances of a mesh that has settled before the story: their number, or their zones. */
  readonly warm?: number | readonly number[];
  /** The instances release each lock at once, so a founder need not wait for a holder. */
  readonly holdsNothing?: true;
  /** No mesh forms, and the peers give this warning. */
  readonly isBlockedBy?: WarningType;
  /** Its number of runs in each round of a search. A costly story has less than 1. */
  readonly share?: number;
  /** What some seeds of the story must reach. A test checks that. */
  readonly goal?: JobGoal;
  play(run: DeployedRun): unknown;
}

export interface DeployedReport extends SimReport {
  readonly gapMs: number;
}

/** @throws {SimFailure} */
export async function runDeployed(
  story: DeployedStory,
  seed: number,
  more: SimOptions,
): Promise<DeployedReport> {
  const { discovery = {}, faults, nodes = 0, peer } = story;
  const networks = ['local', 'local', 'region', 'jittery'] as const;
  const network =
    discovery.source === 'folder' ? 'loopback' : Stream.of(seed, 'network').pick(networks);
  const options: SimOptions = {
    discovery,
    faults,
    network: story.network ?? network,
    nodes,
    peer,
    seeds: [seed],
    timeout: 3_600_000,
  };
  let gapMs = 0;
  const report = await runSim({ ...options, ...more }, (sim) => {
    return new Promise((resolve, reject) => {
      const run = new DeployedRun(sim, story, reject);
      run.play().then(() => {
        gapMs = run.gapMs;
        resolve();
      }, reject);
    });
  });
  return { ...report, gapMs };
}

export class DeployedRun {
  readonly sim: Sim;
  readonly story: DeployedStory;
  readonly deployment: SimDeployment;
  readonly service: Service = new Service(this);
  isOrderly = false;
  hasOneMesh = true;
  gapMs = 0;
  readonly #fail: (error: unknown) => void;
  #measures = true;
  /** When the first free lock since the last grant was asked for. */
  #demandAtMs: number | null = null;

  constructor(sim: Sim, story: DeployedStory, fail: (error: unknown) => void) {
    this.sim = sim;
    this.story = story;
    this.deployment = sim.deployment;
    this.#fail = fail;
  }

  /** Fails the run in the name of `check`, unless `isTrue`. */
  check(check: string, isTrue: boolean, message: string): void {
    if (!isTrue)
      this.#fail(new Violation(check, `At ${this.sim.now} ms: ${message}`, this.sim.now));
  }

  /** A try starts a gap. Without a try, a gap starts only if no running instance is ready. */
  onDemand(isTry: boolean): void {
    const serves = (node: SimNode): boolean => isReady(node) && !node.isPaused;
    if (isTry || !this.deployment.instances.some(serves)) this.#demandAtMs ??= this.sim.now;
  }

  onGrant(): void {
    this.#measure();
    this.#demandAtMs = null;
  }

  async play(): Promise<void> {
    const { deployment, service, story } = this;
    deployment.run((process) => service.serve(process));
    if (story.warm !== undefined) await this.warm(story.warm);
    this.isOrderly = story.isOrderly ?? false;
    void this.#watch();
    await story.play(this);
    await this.pass(90);
    const blocked = story.isBlockedBy;
    const hasMesh = deployment.instances.some(isReady);
    this.check('liveness', hasMesh === (blocked === undefined), this.#describe());
    if (blocked === undefined) await this.#end();
    else this.check('warnings', service.warnings.has(blocked), `No peer warns of ${blocked}`);
  }

  /** Starts instances, and waits until their mesh has settled. No gap is measured meanwhile. */
  async warm(instances: number | readonly number[]): Promise<void> {
    const { isOrderly } = this;
    [this.#measures, this.isOrderly] = [false, false];
    if (typeof instances === 'number') await this.deployment.scale(instances);
    else for (const zone of instances) this.add(zone);
    await this.until(() => this.deployment.instances.every(isReady), 60);
    await this.pass(25, 40);
    [this.#measures, this.isOrderly] = [true, isOrderly];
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
    this.check(
      'liveness',
      condition(),
      `Not within ${seconds} s: ${condition}. ${this.#describe()}`,
    );
  }

  add(zone: number, options: SimAddOptions = {}): SimNode {
    return this.deployment.add({ ...options, peer: { zone: `zone-${zone}` } });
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
    const network = this.story.discovery?.source === 'folder' ? 'reset' : 'silent';
    for (const node of this.deployment.instances) {
      if (node.zone === zone) this.deployment.kill(node.id, { lag, network });
    }
  }

  /** The story breaks the assumption for so many seconds. Then the meshes must become one. */
  async breakAssumption(seconds: number): Promise<void> {
    const { deployment, service, sim } = this;
    this.hasOneMesh = false;
    deployment.allowTwoMeshes((seconds + 15) * 1_000);
    await this.pass(seconds);
    const ready = deployment.instances.filter(isReady);
    const meshes = new Set(ready.map(({ peer }) => peer.status().discovery?.foundedAt));
    sim.heal();
    await this.pass(15);
    this.hasOneMesh = true;
    const isLogged = meshes.size < 2 || service.warnings.has('two-meshes');
    this.check('warnings', isLogged, 'Two meshes ran, and no peer warns of two-meshes');
  }

  async #watch(): Promise<void> {
    for (;;) {
      await this.pass(1);
      if (this.deployment.instances.some(({ isUp }) => isUp)) this.onDemand(false);
      else this.#demandAtMs = null;
      this.#measure();
    }
  }

  #measure(): void {
    if (!this.#measures || this.#demandAtMs === null) return;
    this.gapMs = Math.max(this.gapMs, this.sim.now - this.#demandAtMs);
    // If a peer without a quorum asks first, a peer with one may ask only at its next try.
    const { gap = Infinity, isOrderly } = this.story;
    const leastMs = isOrderly ? 1_000 : 1.5 * tryMs + 500;
    if (this.gapMs <= (gap * 1_000 || leastMs)) return;
    this.check('gap', false, `No grant for ${Math.round(this.gapMs)} ms. ${this.#describe()}`);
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
    this.#measures = false;
    service.end();
    await this.pass(30);
    sim.checkAtRest();
    const isFalse = this.story.isOrderly && service.warnings.has('two-meshes');
    this.check('warnings', !isFalse, 'One mesh ran, but a peer warns of two-meshes');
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
