/** Implements `sim.deployment`, which adds and removes instances like an orchestrator. */

import { describeValue } from '../../peer/api/words.ts';
import {
  booleanOf,
  functionOf,
  knownOptions,
  msOf,
  numberOf,
  throwInvalid,
} from '../input/argument-checks.ts';
import { hostOf, instanceOf, nameAt, peerOptionsOf } from '../options/resolve-sim.ts';
import type { SimPeerOptions } from '../options/sim-options.ts';
import type { RunState } from '../state/run-state.ts';
import type { Discovery } from '../world/discovery.ts';
import { type Host, hostsMax } from '../world/host.ts';
import { Stream } from '../world/random.ts';
import { isolate, type SimGroup, type SimIsolateOptions } from './sim-isolation.ts';
import {
  type SimCrashOptions,
  SimNode,
  type SimNodeName,
  type SimStopOptions,
} from './sim-node.ts';
import type { SimService } from './sim-process.ts';
import { waitUntil } from './sim-waiting.ts';

/** Options for {@link SimDeployment.add}. */
export interface SimAddOptions {
  /**
   * How long the process takes to start, in milliseconds. The instance refuses connections during
   * this time.
   *
   * @default a seeded random value from 250 to 5,000
   */
  readonly boot?: number | undefined;
  /**
   * Delay before discovery lists the instance, in milliseconds. DNS caching can add to this delay.
   *
   * @default a seeded random value up to `discovery.lag`
   */
  readonly lag?: number | undefined;
  /** Peer options to override for this instance, such as `zone`. */
  readonly peer?: SimPeerOptions | undefined;
}

/** Options for {@link SimDeployment.kill}. */
export interface SimKillOptions extends Pick<SimCrashOptions, 'network'> {
  /**
   * Delay before discovery stops listing the instance, in milliseconds. DNS caching can add to this
   * delay.
   *
   * @default a seeded random value up to `discovery.lag`
   */
  readonly lag?: number | undefined;
}

/** Options for {@link SimDeployment.roll}. */
export interface SimRollOptions extends SimStopOptions {
  /** Peer options to change in this rolling update. They also apply to instances added later. */
  readonly peer?: SimPeerOptions | undefined;
}

/** Options for {@link SimDeployment.failAnswers} and {@link SimDeployment.freezeAnswers}. */
export interface SimAnswerOptions {
  /**
   * Duration of the fault, in milliseconds.
   *
   * @default until `sim.heal()`
   */
  readonly for?: number | undefined;
  /**
   * The zone whose instances are affected.
   *
   * @default all zones
   */
  readonly zone?: string | undefined;
}

/** The dependencies that a deployment receives from its `Sim`. */
interface DeploymentSetup {
  readonly runState: RunState;
  readonly discovery: Discovery;
  /** The deployment adds its new nodes to this list. */
  readonly nodes: SimNode[];
  find(operation: string, which: SimNodeName): SimNode;
}

/** Grace period after the drain. A process that is still running is killed, as in Kubernetes. */
const graceMs = 30_000;

/**
 * Manages the instances of a simulation that uses the `discovery` option. Each instance is a node.
 *
 * @example
 * ```ts
 * import { runSim } from 'lockmesh/sim';
 *
 * await runSim({ nodes: 2, discovery: {} }, async (sim) => {
 *   const { deployment } = sim;
 *   let imports = 0;
 *   let losses = 0;
 *   deployment.run(async ({ peer, signal, sleep }) => {
 *     peer.on('lost', () => losses++);
 *     while (!signal.aborted) {
 *       await using _lock = await peer.acquire('import');
 *       imports++;
 *       await sleep(1_000);
 *     }
 *   });
 *   await deployment.roll({ drain: 5_000 });
 *   console.log(losses); // => 0
 *
 *   // The service also survives the loss of its only voter.
 *   for (const { id } of deployment.voters) deployment.kill(id);
 *   const before = imports;
 *   await sim.until(() => imports > before + 1, { timeout: 120_000 });
 * });
 * ```
 */
export class SimDeployment {
  readonly #setup: DeploymentSetup;
  readonly #runState: RunState;
  readonly #random: Stream;
  readonly #services: SimService<unknown>[] = [];
  /** The instances that have been killed and removed for good. */
  readonly #killed = new Set<SimNode>();
  /** The peer options that `roll` has changed. They apply to every instance added later. */
  #rolledOptions: SimPeerOptions = {};

  /** @internal */
  constructor(setup: DeploymentSetup) {
    this.#setup = setup;
    this.#runState = setup.runState;
    this.#random = Stream.of(setup.runState.seed, 'deployment');
  }

  /** The current instances, oldest first. This includes crashed instances, but not removed ones. */
  get instances(): readonly SimNode[] {
    return this.#setup.nodes.filter((node) => !this.#hostOf(node).isGone);
  }

  /** The instances whose peers are ready and are voters. */
  get voters(): readonly SimNode[] {
    return this.instances.filter((node) => {
      return isReady(node) && node.peer.status().voters.some(({ id }) => id === node.peer.id);
    });
  }

  /**
   * Runs a program on every instance, including those added later. See {@link SimNode.run}.
   *
   * @throws `TypeError` if `service` is not a function
   * @example
   * ```ts
   * const done = new Set<string>();
   * sim.deployment.run(({ id, peer }) => peer.withLock('migration', () => done.add(id)));
   * await sim.until(() => done.size === 3);
   * ```
   */
  run(service: SimService<unknown>): void {
    this.#services.push(functionOf('run on all instances', service, 'the program'));
    for (const node of this.instances) void node.run(service);
  }

  /**
   * Adds an instance. Instances are assigned to zones in round-robin order. Node ids are assigned
   * alphabetically, so the fourth node of a run is `d`, the fifth is `e`, and so on. If an id is
   * already in use, the next free one is chosen.
   *
   * @throws `TypeError` for invalid options, or if there would be more than 256 instances
   * @throws {ConfigError} for invalid peer options
   * @example
   * ```ts
   * const node = sim.deployment.add({ boot: 1_000 });
   * await sim.until(() => node.isUp && node.peer.health().ready);
   * console.log(node.id); // => 'd'
   * ```
   */
  add(options: SimAddOptions = {}): SimNode {
    const operation = 'add an instance';
    const runState = this.#runState;
    const { nodes } = this.#setup;
    knownOptions(operation, options, ['boot', 'lag', 'peer']);
    const bootMs = msOf(operation, options.boot ?? this.#random.between(250, 5_000), 'boot');
    const lagMs = options.lag === undefined ? undefined : msOf(operation, options.lag, 'lag');
    requireCount(operation, this.instances.length + 1);
    const peer = { ...this.#rolledOptions, ...peerOptionsOf(operation, options.peer) };
    const index = nodes.length;
    let free = index;
    while (runState.world.hosts.has(nameAt(free))) free += 1;
    const resolved = instanceOf(runState.options, { id: nameAt(free), index, peer });
    const host = runState.add(hostOf(resolved, runState.seed), lagMs);
    const node = new SimNode(runState, host, index);
    nodes.push(node);
    for (const service of this.#services) void node.run(service);
    const { process } = host;
    runState.later(bootMs, () => {
      if (process.isAlive) runState.faults.start(host);
    });
    return node;
  }

  /**
   * Shuts down an instance gracefully, like {@link SimNode.stop}, and removes it. The shutdown
   * normally starts within 2 s. If the instance is paused, the shutdown is delayed until it
   * resumes. If the process is still running 30 s after the `drain` period, it is killed.
   *
   * Once the instance is gone, attempts to connect to its address get no response, except in
   * single-host mode.
   *
   * @returns a promise that resolves once the process has exited
   * @throws `TypeError` for an unknown node or invalid options
   * @example
   * ```ts
   * await sim.deployment.remove('a', { drain: 5_000 });
   * console.log(sim.deployment.instances.map(({ id }) => id)); // => ['b', 'c']
   * ```
   */
  async remove(which: SimNodeName, options: SimStopOptions = {}): Promise<void> {
    const operation = 'remove an instance';
    const node = this.#setup.find(operation, which);
    knownOptions(operation, options, ['drain']);
    const drain = msOf(operation, options.drain ?? 0, 'drain');
    const host = this.#hostOf(node);
    const { process } = host;
    host.instance?.pod?.terminate(drain + graceMs);
    if (!host.isGone && node.isUp) {
      const signalMs = this.#random.between(0, this.#random.pick([0, 20, 2_000]));
      const fail = (error: unknown): void => this.#runState.fail('scenario', error);
      process.sleep(signalMs, () => void node.stop({ drain }).catch(fail));
      this.#runState.later(drain + graceMs, () => this.kill(node.id));
    }
    host.isGone = true;
    if (node.isUp) {
      await waitUntil(this.#runState, () => !process.isAlive, { what: `${node.id} has stopped` });
    }
    this.kill(node.id);
  }

  /**
   * Kills an instance's process and removes the instance. Later attempts to connect to its address
   * get no response, except in single-host mode. If you want a dead instance that is still listed
   * in discovery and refuses connections, use {@link SimNode.crash} instead.
   *
   * @throws `TypeError` for an unknown node or invalid options
   * @example
   * ```ts
   * for (const { id } of sim.deployment.voters.slice(0, 1)) sim.deployment.kill(id);
   * await sim.converge(120_000);
   * ```
   */
  kill(which: SimNodeName, options: SimKillOptions = {}): void {
    const operation = 'kill an instance';
    const node = this.#setup.find(operation, which);
    knownOptions(operation, options, ['lag', 'network']);
    const lagMs = options.lag === undefined ? undefined : msOf(operation, options.lag, 'lag');
    if (this.#killed.has(node)) return;
    const host = this.#hostOf(node);
    node.crash({ network: options.network });
    host.isGone = true;
    host.onRemoved();
    this.#killed.add(node);
    if (host.instance !== null) this.#setup.discovery.dismiss(host.instance, node.id, lagMs);
  }

  /**
   * Scales the deployment to `count` instances, by adding new ones or by stopping and removing
   * randomly chosen ones.
   *
   * @returns a promise that resolves once the removed processes have exited. New instances may
   * still be starting
   * @throws `TypeError` for an invalid count or invalid options
   * @example
   * ```ts
   * await sim.deployment.scale(5);
   * console.log(sim.deployment.instances.length); // => 5
   * ```
   */
  async scale(count: number, options: SimStopOptions = {}): Promise<void> {
    requireCount('scale', count);
    knownOptions('scale', options, ['drain']);
    msOf('scale', options.drain ?? 0, 'drain');
    const surplus = this.#random.shuffled(this.instances).slice(count);
    while (this.instances.length < count) this.add();
    await Promise.all(surplus.map(({ id }) => this.remove(id, options)));
  }

  /**
   * Performs a rolling update that replaces all instances, a quarter at a time. Old instances are
   * removed once their replacements are ready.
   *
   * @returns a promise that resolves once the last old process has exited
   * @throws `TypeError` for invalid options
   * @throws {ConfigError} for invalid peer options
   * @example
   * ```ts
   * await sim.deployment.roll({ drain: 5_000 });
   * console.log(sim.deployment.instances.map(({ id }) => id)); // => ['d', 'e', 'f']
   * ```
   */
  async roll(options: SimRollOptions = {}): Promise<void> {
    knownOptions('roll', options, ['drain', 'peer']);
    const drain = msOf('roll', options.drain ?? 0, 'drain');
    const peer = { ...this.#rolledOptions, ...peerOptionsOf('roll', options.peer) };
    instanceOf(this.#runState.options, { id: nameAt(0), index: 0, peer });
    this.#rolledOptions = peer;
    const old = this.#random.shuffled(this.instances);
    const size = Math.ceil(old.length / 4);
    const removals: Promise<void>[] = [];
    while (old.length > 0) {
      const batch = old.splice(0, size);
      const added = batch.map(() => this.add());
      const isDone = (node: SimNode): boolean => {
        const { instance, isGone } = this.#hostOf(node);
        return isGone || (isReady(node) && !this.#setup.discovery.awaitsIp(instance));
      };
      const what = `${added.map(({ id }) => id).join(', ')} are ready`;
      await waitUntil(this.#runState, () => added.every(isDone), { what });
      removals.push(...batch.map(({ id }) => this.remove(id, { drain })));
    }
    await Promise.all(removals);
  }

  /**
   * Cuts off a zone or a list of nodes from the other instances. Unlike `sim.partition`, this
   * method also affects instances that are added later.
   *
   * @throws `TypeError` for an unknown zone or node, or invalid options
   * @example
   * ```ts
   * await sim.until(() => sim.deployment.voters.length === 3);
   * sim.deployment.isolate(sim.node('c').zone, { for: 60_000 });
   * await sim.until(() => !sim.node('c').peer.health().ready, { timeout: 60_000 });
   * ```
   */
  isolate(group: SimGroup, options: SimIsolateOptions = {}): void {
    const operation = 'isolate';
    knownOptions(operation, options, ['for', 'from', 'refuses']);
    const { from, refuses = false } = options;
    booleanOf(operation, refuses, 'refuses');
    const isInside = this.#groupPredicate(group);
    const isOutside = from === undefined ? () => true : this.#groupPredicate(from);
    const what = `${group} is separated from ${from ?? 'all others'}`;
    this.#injectFault(operation, { what, for: options.for }, () => {
      return isolate(this.#runState.world, { isInside, isOutside, refuses });
    });
  }

  /**
   * Permanently hides a running instance from discovery. This can cause split brain, because
   * lockmesh assumes that discovery lists every running instance.
   *
   * @throws `TypeError` for an unknown node, or if `discovery.source` is not `dns` or `kubernetes`
   */
  unlist(which: SimNodeName): void {
    const operation = 'unlist an instance';
    const { instance } = this.#hostOf(this.#setup.find(operation, which));
    const source = this.#runState.options.discovery?.source;
    if (source !== 'dns' && source !== 'kubernetes') {
      throwInvalid(operation, "discovery.source must be 'dns' or 'kubernetes'", source);
    }
    if (instance !== null) this.#setup.discovery.unlist(instance);
  }

  /**
   * Makes discovery lookups fail, as they would during a DNS or Kubernetes API server outage.
   *
   * @throws `TypeError` for an unknown zone or invalid options
   * @example
   * ```ts
   * sim.deployment.failAnswers({ for: 60_000 });
   * await sim.node('a').peer.acquire('import', { timeout: 1_000 }); // a running mesh needs no DNS
   * ```
   */
  failAnswers(options: SimAnswerOptions = {}): void {
    this.#injectDiscoveryFault('fails', options);
  }

  /**
   * Makes discovery keep returning its current list, even after instances are added or removed.
   * This can cause split brain, because lockmesh assumes that discovery lists every running
   * instance.
   *
   * @throws `TypeError` for an unknown zone or invalid options
   */
  freezeAnswers(options: SimAnswerOptions = {}): void {
    this.#injectDiscoveryFault('is frozen', options);
  }

  #injectDiscoveryFault(how: 'fails' | 'is frozen', options: SimAnswerOptions): void {
    const operation = 'inject a discovery fault';
    knownOptions(operation, options, ['for', 'zone']);
    const zone = options.zone === undefined ? null : this.#zoneOf(operation, options.zone);
    const what = `discovery ${how} in ${zone ?? 'all zones'}`;
    this.#injectFault(operation, { what, for: options.for }, () =>
      this.#setup.discovery.disturb(zone, how),
    );
  }

  #injectFault(
    operation: string,
    fault: { what: string; for: unknown },
    begin: () => () => void,
  ): void {
    const runState = this.#runState;
    const { what } = fault;
    const forMs = fault.for === undefined ? null : msOf(operation, fault.for, 'for');
    const ends = [runState.world.onFault(() => ({ what, hosts: [], lasts: true })), begin()];
    runState.trail.note(what);
    const undo = runState.registerFault(() => {
      for (const end of ends) end();
    });
    if (forMs !== null) runState.later(forMs, undo);
  }

  #groupPredicate(group: SimGroup): (host: Host) => boolean {
    if (!Array.isArray(group)) {
      const zone = this.#zoneOf('isolate', group);
      return ({ instance }) => instance?.zone === zone;
    }
    const ids = group.map((which) => this.#setup.find('isolate', which).id);
    return ({ name }) => ids.includes(name);
  }

  #zoneOf(operation: string, zone: unknown): string {
    const length = this.#runState.options.discovery?.zones ?? 0;
    const usual = Array.from({ length }, (_, at) => `zone-${at + 1}`);
    const known = [...new Set([...usual, ...this.#setup.nodes.map((node) => node.zone)])];
    const found = known.find((each) => each === zone);
    if (found !== undefined) return found;
    throw new TypeError(
      `Cannot ${operation}: ${describeValue(zone)} is not a known zone. ` +
        `Valid zones: ${known.join(', ')}`,
    );
  }

  #hostOf({ id, index }: SimNode): Host {
    const host = this.#runState.hosts[index];
    if (host) return host;
    throw new TypeError(
      `Cannot find node ${describeValue(id)}: it does not belong to the current simulation run`,
    );
  }
}

function isReady(node: SimNode): boolean {
  return node.isUp && node.peer.health().ready;
}

function requireCount(operation: string, count: number): void {
  numberOf(operation, count, {
    what: 'the number of instances',
    least: 0,
    most: hostsMax,
    whole: true,
  });
}
