/** The options of a simulation. resolve-sim.ts checks them and adds the defaults. */

import type { PeerOptions } from '../../peer/api/options.ts';
import type { Plan } from '../deprecated/plan.ts';
import type { Swarm } from '../faults/swarm.ts';
import type { Trace } from '../trace/trace-event.ts';
import type { Latency } from '../world/latency.ts';

/** A network by name; see `network` of {@link SimOptions}. */
export type SimNetwork = 'loopback' | 'local' | 'region' | 'world' | 'jittery';

/** How the clocks of a node differ from true time when the run begins. */
export interface SimClockOptions {
  /**
   * The drift of the monotonic clock in parts per million (ppm). Positive is fast, negative is
   * slow. Peers assume that the rates of any two clocks differ by at most `maxClockDrift`, which
   * equals 10,000 ppm by default.
   *
   * @default drawn from the seed, -20 to 20
   */
  readonly drift?: number | undefined;
  /**
   * How far the wall clock is ahead, in milliseconds; negative when it is behind.
   *
   * @default drawn from the seed, -50 to 50
   */
  readonly offset?: number | undefined;
}

/** One node: a machine, and the peer on it. */
export interface SimNodeOptions {
  /** How its clocks differ from true time. */
  readonly clock?: SimClockOptions | undefined;
  /**
   * Whether its peer keeps a state file.
   *
   * @default false
   */
  readonly disk?: boolean | undefined;
  /** The id of the node and its peer: 1 to 32 characters of `a-z 0-9 -`, first a letter. */
  readonly id: string;
  /**
   * Whether the node stays down until its `restart()`, as a machine that a rollout adds. It is not
   * among the first voters, and `sim.heal()` does not start it.
   *
   * @default false
   */
  readonly spare?: boolean | undefined;
  /**
   * Whether the peer is a voter. If a node is neither that nor spare, the mesh has `members`.
   *
   * @default true, except for a spare node
   */
  readonly votes?: boolean | undefined;
}

/** The options of `createPeer` that a simulation does not set by itself. */
export type SimPeerOptions = Omit<
  PeerOptions,
  | 'advertise'
  | 'discover'
  | 'id'
  | 'insecure'
  | 'listen'
  | 'members'
  | 'stateFile'
  | 'tls'
  | 'trace'
  | 'voters'
>;

/** The peer options that a restart can change. With `discovery`, omit `voters` and `members`. */
export type SimChangedOptions = SimPeerOptions & {
  /**
   * Whether the mesh takes members. A node outside its `voters` needs `true`.
   *
   * @default as before; `true` for a node outside its `voters`
   */
  readonly members?: boolean | undefined;
  /**
   * The ids of the voters. An id with a port, such as `'b:7500'`, gives that voter another address
   * than the usual port 7400. A voter listens at the address in its own list.
   *
   * @default as before
   */
  readonly voters?: readonly string[] | undefined;
};

/** The simulated discovery of peers with `discover`. Times are in milliseconds. */
export interface SimDiscoveryOptions {
  /**
   * How long a DNS server repeats an answer.
   *
   * @default 30_000
   */
  readonly cache?: number | undefined;
  /**
   * Whether each zone has its own DNS server. Otherwise, each question goes to one of two servers.
   *
   * @default false
   */
  readonly cachePerZone?: boolean | undefined;
  /**
   * The longest time until the platform lists a new instance, or stops listing a removed one. The
   * seed draws each time. With `kubernetes`, the `podIP` and each status of a container are this
   * late, and the time may exceed `discoveryDelay`.
   *
   * @default 2_000
   */
  readonly lag?: number | undefined;
  /**
   * The most addresses in one answer. The seed chooses them.
   *
   * @default no limit
   */
  readonly records?: number | undefined;
  /**
   * The probability that a new instance gets the address of a removed one, from 0 to 1.
   *
   * @default 0
   */
  readonly reuse?: number | undefined;
  /**
   * What `discover` names.
   *
   * - `dns`: a name that lists the instances.
   * - `cluster-ip`: a name with the one address of a load balancer. No mesh can form.
   * - `folder`: a folder on one machine. Its list is exact, so it takes none of the other options.
   * - `kubernetes`: the pods that the API lists. It takes only `lag`, `reuse` and `zones`.
   *
   * @default 'dns'
   */
  readonly source?: 'dns' | 'cluster-ip' | 'folder' | 'kubernetes' | undefined;
  /**
   * The number of zones. Instances take `zone-1`, `zone-2` … in turn, unless `peer` sets `zone`.
   *
   * @default 3
   */
  readonly zones?: number | undefined;
}

/** How to run a simulation. */
export interface SimOptions {
  /**
   * Whether the run checks the guarantees of lockmesh, such as exclusion and fencing. It leaves out
   * those that the wrong clocks of the run can break. `'promises'` means the same as `true`.
   *
   * @default true
   */
  readonly checks?: boolean | 'promises' | undefined;
  /**
   * Whether the scenario begins as soon as the processes start, rather than when every peer is
   * ready.
   *
   * @default false
   */
  readonly cold?: boolean | undefined;
  /**
   * Gives all peers the option `discover`, behind a simulated discovery. `nodes` are then the first
   * instances, and may be 0. `sim.deployment` adds and removes instances. `{}` takes all defaults.
   *
   * @default none: the mesh has fixed voters
   */
  readonly discovery?: SimDiscoveryOptions | undefined;
  /**
   * The faults to inject. `swarm()` generates faults from the seed. A plan supplies only its
   * faults; its operations and its mesh are ignored. Plans are deprecated.
   *
   * @default nothing
   */
  readonly faults?: Swarm | Plan | undefined;
  /**
   * Goals that at least one seed must reach, in addition to the goals that the scenario declares
   * with `sim.sometimes`.
   *
   * @default none
   */
  readonly goals?: readonly string[] | undefined;
  /**
   * The one-way delay between nodes: a fixed number of milliseconds, a distribution, or a name.
   *
   * - `loopback`: 0.05 ms.
   * - `local`: about 0.3 ms.
   * - `region`: about 1.5 ms, with a long tail.
   * - `world`: 40 to 120 ms.
   * - `jittery`: 0.5 ms, but 200 ms for one message in a thousand.
   *
   * @default 'local'
   */
  readonly network?: SimNetwork | Latency | number | undefined;
  /**
   * The number of nodes (1 to 256, named `a`, `b`, `c` …), or a list of ids or node options. At
   * most 32 nodes can vote.
   *
   * @default 3
   */
  readonly nodes?: number | readonly (string | SimNodeOptions)[] | undefined;
  /**
   * The options of all peers, or a function that returns the options for one node. Peers log
   * only if you pass a `logger`.
   *
   * @default those of `createPeer`
   */
  readonly peer?: SimPeerOptions | ((node: { readonly id: string }) => SimPeerOptions) | undefined;
  /**
   * The token of a failure. The simulation repeats that one run and ignores `seeds`. `undefined`
   * and `''` mean no replay.
   */
  readonly replay?: string | undefined;
  /**
   * The seeds to run, in order, until one fails. A number `n` means the seeds 1 to `n`. More seeds
   * find more bugs, and each seed costs one run of the scenario.
   *
   * @default 1
   */
  readonly seeds?: number | readonly number[] | undefined;
  /**
   * Whether to rerun a failing seed with fewer faults, to find the faults that the failure needs.
   *
   * @default true
   */
  readonly shrink?: boolean | undefined;
  /**
   * How long a run may take, in milliseconds of virtual time, the start of the mesh included. Then
   * the run fails, and lists the pending waits.
   *
   * @default 600_000
   */
  readonly timeout?: number | undefined;
  /**
   * Receives the trace of one run, for example to pass it to `traceToHtml`. After a failure, this
   * is the failing run with the fewest faults, or one more run of the seed that failed `twice`.
   * Otherwise it is the run of the last seed, or of `replay`.
   *
   * @default none is recorded
   */
  readonly trace?: ((trace: Trace) => void) | undefined;
  /**
   * Whether to run each seed twice, and fail if the two runs differ. A difference means that the
   * scenario depends on something besides the seed.
   *
   * @default false
   */
  readonly twice?: boolean | undefined;
}
