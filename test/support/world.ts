/**
 * A small test environment for peers, with one manual clock and one simulated network. Nothing
 * happens automatically: the test advances the time.
 */

import type { PeerOptions } from '../../src/peer/api/options.ts';
import { parseFrame } from '../../src/peer/codec/frame-codec.ts';
import { MeshPeer } from '../../src/peer/mesh-peer.ts';
import { type ResolvedOptions, resolveOptions } from '../../src/peer/options/resolve-options.ts';
import type {
  Collector,
  Directory,
  Runtime,
  StepWatcher,
  Storage,
  Timer,
} from '../../src/peer/runtime/runtime.ts';
import { Stream } from '../../src/sim/world/random.ts';
import { ManualNetwork, urlOf } from './manual-network.ts';
import type { Frame } from './protocol.ts';

interface PendingTimer {
  readonly at: number;
  readonly callback: () => void;
}

const pacing = {
  hasFakeTimers: () => false,
  afterMicrotasks: (callback: () => void) => queueMicrotask(() => process.nextTick(callback)),
};

/** Settings for the simulated host of one peer. */
export interface Place {
  readonly storage?: Storage | null;
  readonly runDirectory?: Directory;
  readonly localRunDirectory?: Directory;
  /** How far this host's wall clock is ahead of the world's wall clock. */
  readonly wallOffsetMs?: number;
  /** Observes each step of the peer's protocol cores. */
  readonly watcher?: StepWatcher | null;
  /** Reports garbage-collected objects. */
  readonly collector?: Collector | null;
  /** Whether its peer answers observers. */
  readonly isObservable?: boolean;
  /** If true, only explicit proposals change the configuration. The peer's options do not. */
  readonly hasUniqueIds?: boolean;
  /** Whether its peer splits long turns, as in production. `stall` acts as synchronous work. */
  readonly isPaced?: boolean;
  /** Whether the links of a `meshOf` mesh act as plain sockets, instead of TLS sockets. */
  readonly isPlain?: boolean;
  /** The wire versions of its peer, to act as a different release. */
  readonly versions?: ResolvedOptions['versions'];
}

export class World {
  readonly network: ManualNetwork = new ManualNetwork();
  readonly random: Stream = new Stream(1);
  /** The current monotonic time, in milliseconds. */
  now = 1_000.25;
  /** The wall-clock time at monotonic time 0. */
  wallAtZero: number = Date.UTC(2026, 0, 1);
  readonly timers: Set<PendingTimer> = new Set();
  #turnEnds: (() => void)[] = [];
  /** If true, end-of-turn callbacks run only when the test calls `step` or `settle`. */
  #isStepping = false;

  runtime(machine: string, place: Place = {}): Runtime {
    const { collector = null, storage = null, wallOffsetMs = 0, watcher = null } = place;
    return {
      transport: this.network.join(machine),
      storage,
      runDirectory: place.runDirectory,
      localRunDirectory: place.localRunDirectory,
      watcher,
      collector,
      standalonePeers: null,
      isObservable: place.isObservable ?? false,
      ...(place.isPaced && pacing),
      monotonic: () => this.now,
      wall: () => this.wallAtZero + this.now + wallOffsetMs,
      random: () => this.random.next() / 0x1_0000_0000,
      randomBytes: (size) => this.random.bytes(size),
      setTimer: (ms, callback) => this.#setTimer(ms, callback),
      endOfTurn: (callback) => this.#atEndOfTurn(callback),
    };
  }

  /** Delivers messages and runs callbacks until none are pending, without advancing the clock. */
  async settle(): Promise<void> {
    this.#isStepping = false;
    for (let quiet = 0; quiet < 2; quiet++) {
      await new Promise((resolve) => setImmediate(resolve));
      if (await this.network.deliver()) quiet = -1;
      if (this.#endTurns()) quiet = -1;
    }
  }

  /** Runs one end-of-turn callback or network delivery. Returns `false` if none is pending. */
  async step(): Promise<boolean> {
    this.#isStepping = true;
    const end = this.#turnEnds.shift();
    const isMore = end !== undefined || (await this.network.deliver(1));
    end?.();
    await new Promise((resolve) => setImmediate(resolve));
    return isMore;
  }

  /** Advances the clock, running due timers in order and delivering their messages. */
  async advance(ms: number): Promise<void> {
    const end = this.now + ms;
    await this.settle();
    for (let next = this.#nextTimer(end); next !== undefined; next = this.#nextTimer(end)) {
      this.timers.delete(next);
      this.now = Math.max(this.now, next.at);
      next.callback();
      await this.settle();
    }
    this.now = end;
  }

  /** Advances the clock by `ms` and returns the call's result. Throws if it is still pending. */
  async run<T>(call: T, ms = 0): Promise<Awaited<T>> {
    const outcome = Promise.allSettled([call]);
    if (ms > 0) await this.advance(ms);
    if (!(await isSettled(this, outcome))) throw new Error(`The call still waits after ${ms} ms`);
    return await call;
  }

  /** Advances the clock without running timers, as if the event loop were blocked. */
  stall(ms: number): void {
    this.now += ms;
  }

  /** Queues a callback. It runs even without `settle`, so awaiting a send does not hang. */
  #atEndOfTurn(callback: () => void): void {
    this.#turnEnds.push(callback);
    setImmediate(() => this.#isStepping || this.#endTurns());
  }

  /** Runs the pending end-of-turn callbacks, and returns whether there were any. */
  #endTurns(): boolean {
    const ends = this.#turnEnds;
    this.#turnEnds = [];
    for (const end of ends) end();
    return ends.length > 0;
  }

  #nextTimer(until: number): PendingTimer | undefined {
    const due = [...this.timers].filter(({ at }) => at <= until);
    return due.sort((one, other) => one.at - other.at)[0];
  }

  #setTimer(ms: number, callback: () => void): Timer {
    const timer = { at: this.now + ms, callback };
    this.timers.add(timer);
    return { cancel: () => this.timers.delete(timer) };
  }
}

/** Applies the settings of a `Place` that are resolved options, which `createPeer` cannot set. */
export function optionsAt(place: Place, options: ResolvedOptions): ResolvedOptions {
  return {
    ...options,
    hasFixedIds: options.hasFixedIds && !place.hasUniqueIds,
    versions: place.versions ?? options.versions,
  };
}

/** Opens a peer in `world`, with logging disabled by default. */
export async function openPeer(
  world: World,
  options: PeerOptions = {},
  place: Place = {},
): Promise<MeshPeer> {
  const resolved = optionsAt(place, resolveOptions({ logger: false, ...options }));
  return await MeshPeer.open(resolved, world.runtime(options.id ?? 'local', place));
}

/** The options of one voter of a mesh. */
export function voterOptions(id: string, ids: readonly string[]): PeerOptions {
  return {
    id,
    listen: { host: '127.0.0.1', port: 7400 },
    voters: Object.fromEntries(ids.map((voter) => [voter, urlOf(voter)])),
  };
}

/** A new world with one peer. Without options, that peer is the whole mesh. */
export async function onePeer(
  options: PeerOptions = {},
  place: Place = {},
): Promise<{ world: World; peer: MeshPeer }> {
  const world = new World();
  return { world, peer: await openPeer(world, options, place) };
}

/** A world and its peers, both by id and as a list. */
export type Mesh<Ids extends readonly string[]> = Record<Ids[number], MeshPeer> & {
  readonly world: World;
  readonly peers: { readonly [Index in keyof Ids]: MeshPeer };
};

/** A new world with peers that are linked and ready. `m` and `n` are members, the others vote. */
export async function meshOf<const Ids extends readonly string[]>(
  ids: Ids,
  options: PeerOptions = {},
  place: Place = {},
): Promise<Mesh<Ids>> {
  const world = new World();
  world.network.dials.isTls = !place.isPlain;
  const voters = ids.filter((id) => id !== 'm' && id !== 'n');
  const { members = voters.length < ids.length, lease = 10_000 } = options;
  const open = (id: string): Promise<MeshPeer> => {
    const own = { ...voterOptions(id, voters), members, ...options };
    return openPeer(world, voters.includes(id) ? own : { ...own, listen: undefined }, place);
  };
  const peers = await Promise.all(ids.map(open));
  // With members, or in groups of one, voters begin to vote only after a lease.
  if (members || options.replicas === 1) await world.advance(lease + 1);
  await world.run(Promise.all(peers.map((peer) => peer.ready())));
  const byId = Object.fromEntries(peers.map((peer) => [peer.id, peer]));
  return { world, peers, ...byId } as Mesh<Ids>;
}

export function meshOfThree(
  options: PeerOptions = {},
  place: Place = {},
): Promise<Mesh<readonly ['a', 'b', 'c']>> {
  return meshOf(['a', 'b', 'c'], options, place);
}

/** Returns a live list of the frames that a connected peer sends from now on. */
export function framesFrom(world: World, id: string): (Frame & { to: string })[] {
  const frames: (Frame & { to: string })[] = [];
  world.network.onSend = ({ from, to, bytes }) => {
    if (from !== id) return;
    const parsed = parseFrame(bytes);
    if (!parsed.ok) throw new Error(parsed.error);
    frames.push({ ...parsed.frame, to });
  };
  return frames;
}

/** Whether a promise has settled by now. */
export async function isSettled(world: World, promise: Promise<unknown>): Promise<boolean> {
  let settled = false;
  const settle = (): void => {
    settled = true;
  };
  promise.then(settle, settle);
  await world.settle();
  return settled;
}

/** Keeps bytes in memory, as a disk would. */
export class Disk implements Storage {
  bytes: Uint8Array | undefined;
  /** If set, `save` rejects with this error. */
  fault: Error | undefined;
  saves = 0;

  async load(): Promise<Uint8Array | undefined> {
    return this.bytes;
  }

  async save(bytes: Uint8Array): Promise<void> {
    if (this.fault !== undefined) throw this.fault;
    this.saves++;
    this.bytes = Uint8Array.from(bytes);
  }
}
