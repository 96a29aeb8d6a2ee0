/** A simulated mesh as the author of a scenario sees it. */

import type { Shape } from '../faults/fault.ts';
import { knownOptions, msOf, refuse } from '../refusals.ts';
import { outside } from '../run/resolve-sim.ts';
import type { RunState } from '../run/run-state.ts';
import type { Point } from '../world/point.ts';
import { SimDeployment } from './sim-deployment.ts';
import { SimLink } from './sim-link.ts';
import { SimNode, type SimNodeName } from './sim-node.ts';
import { beginPartition, type SimPartition, type SimPartitionOptions } from './sim-partition.ts';
import { SimRandom } from './sim-random.ts';
import { SimSteps } from './sim-steps.ts';
import { type SimPassing, type SimUntilOptions, waitAt, waitUntil } from './sim-waiting.ts';

export type { SimNodeName } from './sim-node.ts';

/** Options of {@link Sim.at}. */
export interface SimAtOptions {
  /** The node that must pass the point. By default, any node. */
  readonly node?: SimNodeName | undefined;
  /**
   * How many times the point must be passed, counted from the call.
   *
   * @default 1
   */
  readonly nth?: number | undefined;
  /**
   * How long to wait, in milliseconds of virtual time; then the call rejects.
   *
   * @default as long as the run lasts
   */
  readonly timeout?: number | undefined;
  /** The node at the other end of the message or link. By default, any node. */
  readonly with?: SimNodeName | undefined;
}

/** What the peers of a mesh agree on. With `discovery`, only `lease` has a meaning. */
export interface SimMesh {
  /** How long a silent peer keeps its locks, in milliseconds. */
  readonly lease: number;
  /** How many of a lock's voters must agree to grant it. */
  readonly quorum: number;
  /** How many voters each lock has. */
  readonly replicas: number;
  /** The ids of the voters, sorted. With `discovery`, see `sim.deployment.voters` instead. */
  readonly voters: readonly string[];
}

/** The state of each run, for lockmesh's own campaign. */
export const runStateOfSim: WeakMap<Sim, RunState> = new WeakMap();

/** One run of a scenario. */
export class Sim {
  /** The nodes, in the order of the options. Added instances follow, and removed ones stay. */
  readonly nodes: readonly SimNode[];
  /** The scenario's random generator. Using it does not affect other random values of the run. */
  readonly random: SimRandom;
  /** The seed of this run. */
  readonly seed: number;
  readonly #runState: RunState;
  readonly #deployment: SimDeployment | null;
  readonly #links = new Map<string, SimLink>();

  /** @internal */
  constructor(runState: RunState) {
    this.#runState = runState;
    runStateOfSim.set(this, runState);
    this.seed = runState.seed;
    const nodes = runState.hosts.map((host, index) => new SimNode(runState, host, index));
    this.nodes = nodes;
    this.random = new SimRandom(runState.seed);
    const { discovery } = runState;
    const find = (act: string, which: SimNodeName): SimNode => this.#find(act, which);
    this.#deployment = discovery && new SimDeployment({ runState, discovery, nodes, find });
  }

  /**
   * Adds, replaces and removes the instances of a simulation with the option `discovery`.
   *
   * @throws `TypeError` without that option
   */
  get deployment(): SimDeployment {
    const wanted = 'the simulation must have the option discovery, such as discovery: {}';
    return this.#deployment ?? refuse('use the deployment', wanted, undefined);
  }

  /** True time: the virtual milliseconds since the run began. Each node has its own clocks. */
  get now(): number {
    return this.#runState.nowMs;
  }

  /**
   * What has gone wrong so far, by kind: `{ 'messages lost': 12, … }`. A run without faults can
   * also lose a few connections and messages, while its peers link.
   *
   * If a quorum of a job's voters crashes at once, a fire may run again. The run does not fail for
   * that, but counts `records lost with a quorum` or `records lost in a founding`.
   */
  get effects(): Readonly<Record<string, number>> {
    return this.#runState.world.effects.all();
  }

  /** The options with which this mesh began. For those in force, see `status()` of a peer. */
  get mesh(): SimMesh {
    return this.#runState.mesh;
  }

  /** The goals that this run has reached so far; see `witnessed` of the report. */
  get witnessed(): readonly string[] {
    return this.#runState.witnessed;
  }

  /**
   * Returns a node by its id, or by its index in `nodes`.
   *
   * @throws `TypeError` for an unknown node
   * @example
   * ```ts
   * console.log(sim.node(0).id); // => 'a'
   * ```
   */
  node(which: SimNodeName): SimNode {
    return this.#find('find the node', which);
  }

  /**
   * Returns the one-way link from one node to another. Either end may be `'outside'`, which stands
   * for the systems that programs call with `request`.
   *
   * @throws `TypeError` when there is no such node, or both are the same
   * @example
   * ```ts
   * sim.link('a', 'b').slow(10);
   * sim.link('b', 'c').drop('commit').once();
   * sim.link('c', 'a').hold(); // a partition in one direction
   * ```
   */
  link(from: SimNodeName, to: SimNodeName): SimLink {
    const act = 'find the link';
    const [start, end] = [from, to].map((which) => {
      return which === outside ? outside : this.#find(act, which).id;
    });
    if (start === undefined || end === undefined || start === end) {
      return refuse(act, 'its ends must be two different nodes', start);
    }
    const name = `${start}→${end}`;
    const link =
      this.#links.get(name) ??
      new SimLink(this.#runState, this.#runState.world.network.link(start, end));
    this.#links.set(name, link);
    return link;
  }

  /**
   * Partitions the network.
   *
   * @param how a shape, or groups of nodes that cannot reach each other; unlisted nodes form one
   * more group
   * @throws `TypeError` for an unknown shape, an unknown node, or a node in two groups
   * @example
   * ```ts
   * const lock = await sim.node('a').peer.acquire('import');
   * sim.partition([['a'], ['b', 'c']], { for: 30_000 });
   * await sim.node('b').peer.acquire('import');
   * console.log(lock.held); // => false
   * ```
   */
  partition(
    how: Shape | readonly (readonly SimNodeName[])[],
    options: SimPartitionOptions = {},
  ): SimPartition {
    const groups = Array.isArray(how) ? this.#groups(how) : null;
    const shape = typeof how === 'string' ? how : null;
    if (groups === null && shape === null) {
      return refuse('partition', 'give a shape, or groups of nodes', how);
    }
    knownOptions('partition', options, ['breaks', 'every', 'for', 'order']);
    const order = this.#order(options.order ?? this.#present.map(({ id }) => id));
    return beginPartition(this.#runState, { groups, shape, order }, options);
  }

  /**
   * Ends all faults: partitions, faults of links, and pauses. Cancels the current and future
   * faults of the option `faults`. Starts the processes that have ended or are stopping, except on
   * spare and removed nodes. Frozen clocks run again. Jumps and drifts stay.
   *
   * @example
   * ```ts
   * sim.node('a').pause();
   * sim.heal();
   * console.log(sim.node('a').isPaused); // => false
   * ```
   */
  heal(): void {
    this.#runState.heal();
  }

  /**
   * Ends the faults of these nodes, and of the links between them. Other partitions, crashes and
   * pauses last until `heal()`, and new ones throw before it. `link.hold()` and
   * `deployment.isolate()` are exceptions. Use `healOnly` to test that a quorum is enough.
   *
   * @throws `TypeError` for an unknown node
   * @example
   * ```ts
   * for (const node of sim.nodes) node.pause();
   * sim.healOnly(['a', 'b']);
   * await sim.node('a').peer.acquire('import'); // two of three voters are enough
   * ```
   */
  healOnly(nodes: readonly SimNodeName[]): void {
    if (!Array.isArray(nodes)) refuse('heal', 'the nodes must be a list', nodes);
    const indices = nodes.map((which) => this.#find('heal', which).index);
    this.#runState.healOnly(this.#runState.hosts.filter((_, index) => indices.includes(index)));
  }

  /**
   * Fails the run if a peer still keeps a lock, a claim, a spare timer or a spare connection. Call
   * it when the mesh has settled after all faults, calls and channels. That usually takes two
   * leases and 2 s, or 2 minutes with `discovery`. With `checks: false`, it does nothing.
   *
   * @example
   * ```ts
   * await sim.node('a').peer.locks.request('import', () => {});
   * await sim.sleep(2 * sim.mesh.lease);
   * sim.checkAtRest();
   * ```
   */
  checkAtRest(): void {
    this.#runState.judge?.checkAtRest();
  }

  /**
   * Stops automatic delivery between nodes, also for instances that you add later. Use the returned
   * object to deliver messages one by one. Its `open()`, or `sim.heal()`, restores automatic
   * delivery.
   *
   * @example
   * ```ts
   * await sim.sleep(5_000); // the messages of the start arrive
   * const steps = sim.stepwise();
   * const request = sim.node('a').peer.acquire('import');
   * await sim.sleep(10);
   * await steps.hear('b', 'a'); // b receives the claim
   * await steps.hear('a', 'b'); // a receives the vote
   * console.log((await request).held); // => true
   * ```
   */
  stepwise(): SimSteps {
    return new SimSteps(this.#runState, (which) => this.#find('step', which).id);
  }

  /**
   * Waits for `ms` of virtual time, independent of the clocks of the nodes.
   *
   * @throws `TypeError` for an invalid time
   * @example
   * ```ts
   * const before = sim.now;
   * await sim.sleep(60_000);
   * console.log(Math.round(sim.now - before)); // => 60_000
   * ```
   */
  sleep(ms: number): Promise<void> {
    msOf('sleep', ms);
    const wait = this.#runState.waits.begin(null, `sleeps for ${ms} ms`);
    return new Promise((resolve) => {
      this.#runState.later(ms, () => {
        this.#runState.waits.end(wait);
        resolve();
      });
    });
  }

  /**
   * Waits until a condition holds. The condition is checked now and after each event. The caller
   * continues before the next event.
   *
   * @throws {SimTimeoutError} when it does not hold within `options.timeout`
   * @throws what the condition throws
   * @throws `TypeError` for invalid options, or when the condition returns a promise
   * @example
   * ```ts
   * const lock = await sim.node('a').peer.acquire('import');
   * sim.partition([['a'], ['b', 'c']]);
   * await sim.until(() => lock.signal.aborted, { timeout: 15_000 });
   * ```
   */
  async until(condition: () => unknown, options: SimUntilOptions = {}): Promise<void> {
    await waitUntil(this.#runState, condition, options);
  }

  /**
   * Waits until a node passes a point of the protocol. Resolves at the end of that node's turn,
   * before any other event. For example, after `commit sent` the message is in transit and has not
   * arrived yet.
   *
   * @throws {SimTimeoutError} when it is not passed within `options.timeout`
   * @throws `TypeError` for an unknown point, or invalid options
   * @example
   * ```ts
   * void sim.node('a').run(({ peer }) => peer.acquire('import'));
   * await sim.at('commit sent', { node: 'a' });
   * sim.node('a').crash();
   * ```
   */
  async at(point: Point, options: SimAtOptions = {}): Promise<SimPassing> {
    const act = 'wait at a point';
    knownOptions(act, options, ['node', 'nth', 'timeout', 'with']);
    const { nth, timeout } = options;
    const node = options.node === undefined ? null : this.#find(act, options.node).id;
    const other = options.with === undefined ? null : this.#find(act, options.with).id;
    return await waitAt(this.#runState, { point, node, other, nth, timeout });
  }

  /**
   * Declares a goal, which is a situation that some runs must reach. `isReached` says whether this
   * run has reached it. If no seed reaches the goal, the simulation fails, because that situation
   * was never tested.
   *
   * @throws `TypeError` unless the goal is a string
   * @example
   * ```ts
   * const lock = await sim.node('a').peer.acquire('import');
   * sim.node('a').pause(15_000);
   * await sim.sleep(20_000);
   * sim.sometimes('a paused holder loses its lock', !lock.held);
   * ```
   */
  sometimes(goal: string, isReached = true): void {
    if (typeof goal !== 'string') refuse('declare a goal', 'its name must be a string', goal);
    this.#runState.witness.note(goal, isReached);
  }

  /**
   * Adds a line to the events that a failure report shows.
   *
   * @example
   * ```ts
   * sim.log(`the first import begins at ${sim.now} ms`);
   * ```
   */
  log(line: string): void {
    this.#runState.trail.note(line);
  }

  /**
   * Ends all faults, and waits until every node is up, its peer is ready and sees every voter vote.
   * All peers must have the same voters, and a working connection to each of them. Spare and
   * removed nodes count only while they are among the voters.
   *
   * @param ms how long that may take, in milliseconds of virtual time
   * @throws {SimTimeoutError} when it takes longer
   * @example
   * ```ts
   * sim.node('a').crash();
   * await sim.converge(30_000);
   * console.log(sim.node('a').peer.status().state); // => 'ready'
   * ```
   */
  async converge(ms: number): Promise<void> {
    this.heal();
    const { hosts, world } = this.#runState;
    const isWell = ({ index }: SimNode): boolean => {
      const host = hosts[index];
      if (!host?.peer || host.isStopping || !host.machine.isPrompt) return false;
      const { state, voters } = host.peer.status();
      if (state !== 'ready' || voters.some((voter) => voter.state !== 'voting')) return false;
      // A peer needs up to a lease to notice that a voter or a connection is dead.
      const linked = world.network.linkedTo(host.process);
      const living = hosts.filter((other) => !other.isStopping && linked.includes(other.process));
      return voters.every(({ id, self }) => self || living.some(({ peer }) => peer?.id === id));
    };
    const votersOf = ({ peer }: SimNode) => String(peer.status().voters.map(({ id }) => id));
    const what = 'every peer is ready and sees every voter vote';
    // To save time, test only one unready node until it is ready.
    let [ill] = this.#present;
    const areAllWell = (): boolean => {
      const present = this.#present;
      if (ill !== undefined && !isWell(ill) && present.includes(ill)) return false;
      ill = present.find((node) => !isWell(node));
      return ill === undefined && new Set(present.map(votersOf)).size === 1;
    };
    await this.until(areAllWell, { what, timeout: ms });
  }

  /** The nodes without the spare ones, and without the removed instances. */
  get #present(): readonly SimNode[] {
    const { hosts } = this.#runState;
    return this.#deployment?.instances ?? this.nodes.filter(({ index }) => !hosts[index]?.isGone);
  }

  #find(act: string, which: SimNodeName): SimNode {
    const found = this.nodes.find(({ id, index }) => which === id || which === index);
    if (found !== undefined) return found;
    const ids = this.nodes.map(({ id }) => id).join(', ');
    return refuse(act, `a node must be one of ${ids}, or 0 to ${this.nodes.length - 1}`, which);
  }

  /** Validates the order of nodes, and returns their indices. */
  #order(order: readonly SimNodeName[]): readonly number[] {
    if (!Array.isArray(order)) refuse('partition', 'the order must be a list of nodes', order);
    const known = new Set<number>();
    for (const which of order) {
      const { index } = this.#find('partition', which);
      if (known.has(index)) refuse('partition', 'order must list each node only once', which);
      known.add(index);
    }
    return [...known];
  }

  /** Validates the groups, and returns their indices. Unlisted nodes form a last group. */
  #groups(groups: readonly (readonly SimNodeName[])[]): readonly (readonly number[])[] {
    const known = new Set<number>();
    const found = groups.map((group) => {
      if (!Array.isArray(group)) refuse('partition', 'a group must be a list of nodes', group);
      return group.map((which) => {
        const { index } = this.#find('partition', which);
        if (known.has(index)) refuse('partition', 'a node must be in only one group', which);
        known.add(index);
        return index;
      });
    });
    const rest = this.nodes.map(({ index }) => index).filter((index) => !known.has(index));
    return [...found, rest];
  }
}
