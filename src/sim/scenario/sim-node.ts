/** A node as a scenario sees it: a machine with its clocks, its peer and its programs. */

import { PeerClosedError } from '../../peer/api/errors.ts';
import type { Peer } from '../../peer/api/peer.ts';
import { resolveOptions } from '../../peer/options/resolve-options.ts';
import type { NodeSizes } from '../../protocol/node.ts';
import { functionOf, knownOptions, msOf, refuse, wordOf } from '../refusals.ts';
import { restartOptionsOf } from '../run/resolve-restart.ts';
import type { RunState } from '../run/run-state.ts';
import type { SimChangedOptions } from '../run/sim-options.ts';
import type { Host, Kill } from '../world/host.ts';
import type { Death } from '../world/network.ts';
import { SimClock } from './sim-clock.ts';
import type { SimProcess, SimService } from './sim-process.ts';
import { isAssertion, Program } from './sim-program.ts';

/** The id of a node, or its index in `sim.nodes`. */
export type SimNodeName = string | number;

/** Options of {@link SimNode.crash}. */
export interface SimCrashOptions {
  /**
   * What happens to the node's disk, if it has one. A write in progress is kept or lost, or the
   * whole disk is erased.
   *
   * @default 'last write lost'
   */
  readonly disk?: 'last write kept' | 'last write lost' | 'wiped' | undefined;
  /**
   * What the other nodes see.
   *
   * - `reset`: the connections break. The data in transit arrives, unless the reset is faster.
   * - `reset, tail lost`: the connections break, and the data in transit is lost.
   * - `silent`: the node stops answering, as in a power failure.
   *
   * @default 'reset, tail lost'
   */
  readonly network?: 'reset' | 'reset, tail lost' | 'silent' | undefined;
}

/** How to stop a node as a deploy does. */
export interface SimStopOptions {
  /**
   * How long to wait for the release of held locks, in milliseconds; see the peer's `close()`.
   *
   * @default 0
   */
  readonly drain?: number | undefined;
}

/** How a node starts again. */
export interface SimRestartOptions {
  /** Peer options that change with this start, as in a rollout. The others stay as they are. */
  readonly peer?: SimChangedOptions | undefined;
}

const deaths: readonly Death[] = ['reset', 'reset, tail lost', 'silent'];
const disks: readonly Kill['disk'][] = ['last write kept', 'last write lost', 'wiped'];

/** The host of each node, for lockmesh's own campaign. */
export const hostOfNode: WeakMap<SimNode, Host> = new WeakMap();

/** One node of a simulated mesh. */
export class SimNode {
  /** Its clocks, which may be wrong. */
  readonly clock: SimClock;
  /** The id of the node and its peer. With `discovery`, each process has another `peer.id`. */
  readonly id: string;
  /** The node's index in `sim.nodes`. */
  readonly index: number;
  readonly #runState: RunState;
  readonly #host: Host;
  readonly #programs: Program[] = [];
  /** These are called once, at the next start or end of a process. */
  readonly #onStart: ((peer: Peer) => void)[] = [];
  readonly #onDeath: (() => void)[] = [];
  /** The functions that end this node's crashes and stops. The last one starts the process. */
  readonly #revivals: (() => void)[] = [];
  readonly #pauses: (() => void)[] = [];
  /** The option `members`, unless the peer is outside its voters. */
  #members: boolean;

  /** @internal */
  constructor(runState: RunState, host: Host, index: number) {
    this.#runState = runState;
    this.#host = host;
    this.index = index;
    this.#members = runState.options.nodes.some(({ isSpare, votes }) => !votes && !isSpare);
    hostOfNode.set(this, host);
    this.id = host.name;
    this.clock = new SimClock(runState, host, index);
    host.onStarted = (peer) => this.#started(peer);
    // `some` would stop only the first program.
    host.abortPrograms = () => this.#programs.map((program) => program.stop()).includes(true);
    host.onCaught = (error, from) => {
      // Work may fail: a singleton runs again, and a database refuses the holder of a lost lock.
      if (from !== 'listener' && !isAssertion(error)) return;
      if (host.isStopping && error instanceof PeerClosedError) return;
      if (this.#programs.some((program) => program.endsWith(error))) return;
      runState.fail(`node ${this.id}`, error);
    };
    host.onRemoved = () => {
      this.resume();
      for (const end of this.#revivals.splice(0)) end();
    };
    runState.onDeath.add((dead) => {
      if (dead === host) for (const notify of this.#onDeath.splice(0)) notify();
    });
  }

  /** Whether the node has a live process with a peer. A paused node is up. */
  get isUp(): boolean {
    return this.#host.isUp;
  }

  /** The zone of its machine. Without `discovery`, each node is a zone, which has its id. */
  get zone(): string {
    return this.#host.instance?.zone ?? this.id;
  }

  /** Whether the node is paused or suspended. */
  get isPaused(): boolean {
    return this.#host.machine.isPaused;
  }

  /**
   * The node's peer, which runs the same code as in production. Each restart creates a new peer.
   *
   * @throws {Error} while the node is down
   */
  get peer(): Peer {
    const { peer } = this.#host;
    if (peer !== null) return peer;
    throw new Error(`Cannot use the peer of ${this.id}: the node is down, await restart() first`);
  }

  /**
   * Counts of the items that the peer keeps in memory. Use them to test for leaks.
   *
   * @throws {Error} while the node is down
   */
  get sizes(): NodeSizes {
    const { core } = this.#host;
    if (core !== null) return core.sizes;
    throw new Error(`Cannot read the sizes of ${this.id}: the node is down, await restart() first`);
  }

  /**
   * Kills the process, like `kill -9` or a power failure. Its memory is lost, and its pending calls
   * never return. The node stays down until `restart()`, `sim.heal()`, or the end of a swarm's
   * fault that had stopped it. Does nothing if the process has ended.
   *
   * @throws `TypeError` for invalid options
   * @example
   * ```ts
   * sim.node('a').crash({ network: 'silent' }); // a power failure
   * console.log(sim.node('a').isUp); // => false
   * ```
   */
  crash(options: SimCrashOptions = {}): void {
    const act = `crash ${this.id}`;
    knownOptions(act, options, ['disk', 'network']);
    const { network = 'reset, tail lost', disk = 'last write lost' } = options;
    wordOf(act, network, { what: 'network', of: deaths });
    wordOf(act, disk, { what: 'disk', of: disks });
    this.#revivals.push(this.#begin({ do: 'crash', host: this.index, network, disk, forMs: 0 }));
  }

  /**
   * Stops the process, as a deploy does. The `signal` of each program aborts, then the peer closes,
   * then the process ends. The node stays down, as after `crash()`. Does nothing if the process has
   * ended or still starts. The stop begins at once, but a paused node sends nothing until it
   * resumes. So a pause can delay the end.
   *
   * @returns once the process has ended
   * @throws `TypeError` for invalid options
   * @example
   * ```ts
   * await sim.node('a').peer.acquire('import');
   * await sim.node('a').stop({ drain: 1_000 }); // releases the lock after the drain
   * await sim.node('b').peer.acquire('import', { timeout: 1_000 });
   * ```
   */
  async stop(options: SimStopOptions = {}): Promise<void> {
    const act = `stop ${this.id}`;
    knownOptions(act, options, ['drain']);
    const drainMs = Math.round(msOf(act, options.drain ?? 0, 'drain'));
    if (!this.#host.isRunning) return;
    const ended = this.#waits('stops', this.#onDeath);
    this.#revivals.push(this.#begin({ do: 'stop', host: this.index, drainMs, forMs: 0 }));
    await ended;
  }

  /**
   * Stops the process as `stop()` does, and makes the node a spare one. Only `restart()` starts it
   * again, and its disk stays as it is.
   *
   * @throws `TypeError` for invalid options, or with the option `discovery`
   * @example
   * ```ts
   * await sim.node('c').remove();
   * sim.heal();
   * await sim.sleep(5_000);
   * console.log(sim.node('c').isUp); // => false
   * ```
   */
  async remove(options: SimStopOptions = {}): Promise<void> {
    const act = `remove ${this.id}`;
    const host = this.#host;
    if (host.instance !== null) refuse(act, 'with discovery, use sim.deployment.remove()', this.id);
    knownOptions(act, options, ['drain']);
    msOf(act, options.drain ?? 0, 'drain');
    host.isGone = true;
    await this.stop(options);
    // A process that still opens its peer cannot close it.
    if (host.process.isAlive) this.crash({ network: 'reset' });
    for (const end of this.#revivals.splice(0)) end();
  }

  /**
   * Starts the process and the programs that were passed to `run`. A node that is up is stopped
   * first, so resume a paused one before. This also starts a spare node. To join fixed voters, it
   * needs `peer.voters` that include it, or a mesh with members.
   *
   * The node keeps changed options for later restarts. Two holders of a lock fail the run, even if
   * your rollout has broken an assumption of fixed voters.
   *
   * @returns the new peer, once it is open; it then connects to the other peers
   * @throws `TypeError` for invalid options
   * @throws {ConfigError} for invalid peer options
   * @throws {Error} for an instance that was removed
   * @example
   * ```ts
   * for (const node of sim.nodes) await (await node.restart({ peer: { lease: 5_000 } })).ready();
   * await sim.until(() => sim.node('a').peer.status().lease === 5_000);
   * ```
   * @example
   * ```ts
   * import { runSim } from 'lockmesh/sim';
   *
   * // Replaces the voter c by d.
   * await runSim({ nodes: ['a', 'b', 'c', { id: 'd', spare: true }] }, async (sim) => {
   *   for (const id of ['d', 'a', 'b']) {
   *     const peer = await sim.node(id).restart({ peer: { voters: ['a', 'b', 'd'] } });
   *     await peer.ready();
   *   }
   *   await sim.node('c').remove();
   *   await sim.converge(30_000);
   * });
   * ```
   */
  async restart(options: SimRestartOptions = {}): Promise<Peer> {
    const act = `restart ${this.id}`;
    knownOptions(act, options, ['peer']);
    if (this.#host.instance !== null && this.#host.isGone) {
      throw new Error(`Cannot ${act}: the instance was removed. Add a new one`);
    }
    const restart = { host: this.#host, hosts: this.#runState.hosts, members: this.#members };
    const changed = restartOptionsOf(restart, options.peer);
    const { mesh } = resolveOptions(changed);
    await this.stop();
    // A process that has begun meanwhile has the old options.
    if (options.peer !== undefined && this.#host.process.isAlive) this.crash({ network: 'reset' });
    this.#members = options.peer?.members ?? this.#members;
    this.#host.options = changed;
    if (this.#host.instance === null) {
      this.#host.isGone = false;
      this.#runState.judge?.noteOptions(this.#host, mesh);
    }
    const started = this.#waits<Peer>('starts', this.#onStart);
    this.resume();
    for (const end of this.#revivals.splice(0)) end();
    // A scheduled fault may have stopped the process.
    if (!this.#host.process.isAlive) this.#runState.faults.start(this.#host);
    return await started;
  }

  /**
   * Pauses the process, like a long garbage collection. Its clocks continue to run. Timers and
   * messages that become due during the pause are handled in one burst afterwards. If pauses
   * overlap, the last one that ends resumes the process.
   *
   * @param ms for how many milliseconds; without it, until `resume()` or `sim.heal()`
   * @throws `TypeError` for an invalid time
   * @example
   * ```ts
   * const lock = await sim.node('a').peer.acquire('import');
   * sim.node('a').pause(15_000); // longer than the lease
   * await sim.sleep(16_000);
   * console.log(lock.held); // => false
   * ```
   */
  pause(ms?: number): void {
    if (ms !== undefined) msOf(`pause ${this.id}`, ms);
    this.#stand(ms, this.#begin({ do: 'pause', host: this.index, forMs: 0 }));
  }

  /**
   * Resumes a node after `pause` or `suspend`.
   *
   * @example
   * ```ts
   * sim.node('a').pause();
   * await sim.node('b').peer.acquire('import');
   * sim.node('a').resume();
   * ```
   */
  resume(): void {
    for (const end of this.#pauses.splice(0)) end();
  }

  /**
   * Suspends the machine, like closing the lid of a laptop. The process and its monotonic clock
   * stop. The wall clock continues to run.
   *
   * @param ms for how many milliseconds; without it, until `resume()` or `sim.heal()`
   * @throws `TypeError` for an invalid time
   * @example
   * ```ts
   * sim.node('a').suspend(60_000);
   * console.log(sim.node('a').isPaused); // => true
   * ```
   */
  suspend(ms?: number): void {
    if (ms !== undefined) msOf(`suspend ${this.id}`, ms);
    this.#stand(ms, this.#begin({ do: 'suspend', host: this.index, forMs: 0 }));
  }

  /**
   * Runs a program on this node: the part of your service that uses locks. The program starts from
   * its beginning each time the process starts. Its waits through {@link SimProcess} return late
   * after a pause, and never after a crash.
   *
   * The run fails if the program throws, or a listener of a peer, an election or a signal. After a
   * stop, they may throw the reason of `signal`, or a `PeerClosedError`. A singleton with
   * `per: 'always'`, a logger, and a callback that has lost its lock may throw, as in production. A
   * failed assertion in them still fails the run.
   *
   * Virtual time advances only while the program waits. A loop that never waits fails the run, or
   * blocks the test forever. Sleep before each retry. Return when `signal` aborts. An endless wait
   * fails the run only if the scenario awaits the program.
   *
   * @returns the first result that the program returns
   * @throws `TypeError` if `service` is not a function
   * @example
   * ```ts
   * const result = await sim.node('a').run(async ({ peer, sleep }) => {
   *   await using lock = await peer.acquire('import');
   *   await sleep(1_000); // the work
   *   return lock.held;
   * });
   * console.log(result); // => true
   * ```
   */
  run<Result>(service: SimService<Result>): Promise<Result> {
    functionOf(`run on ${this.id}`, service, 'the program');
    return new Promise((resolve) => {
      const body = async (process: SimProcess): Promise<void> => {
        resolve(await service(process));
      };
      const name = `program ${this.#programs.length + 1}`;
      const program = new Program(this.#runState, this.#host, { body, name });
      this.#programs.push(program);
      program.start();
    });
  }

  #started(peer: Peer): void {
    for (const notify of this.#onStart.splice(0)) notify(peer);
    for (const program of this.#programs) program.start();
  }

  #begin(fault: Parameters<RunState['begin']>[0]): () => void {
    return this.#runState.begin(fault);
  }

  #stand(ms: number | undefined, end: () => void): void {
    this.#pauses.push(end);
    if (ms !== undefined) this.#runState.later(ms, end);
  }

  /** Adds a callback to `list`, and resolves at its call. The scenario waits meanwhile. */
  #waits<Value = void>(what: string, list: ((value: Value) => void)[]): Promise<Value> {
    const { kernel } = this.#runState.world;
    const wait = this.#runState.waits.begin(null, `waits until ${this.id} ${what}`);
    return new Promise((resolve) => {
      list.push((value) => {
        this.#runState.waits.end(wait);
        kernel.noteMicrotasks();
        resolve(value);
      });
    });
  }
}
