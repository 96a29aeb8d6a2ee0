/**
 * Tracks the faults that actually affect a run's instances, whether a story or the swarm causes
 * them.
 */

import type { Sim, SimNode } from '../../../src/sim/index.ts';
import { runStateOfSim } from '../../../src/sim/scenario/sim.ts';
import type { Discovery } from '../../../src/sim/world/discovery.ts';
import type { Host } from '../../../src/sim/world/host.ts';
import type { Link, Parcel } from '../../../src/sim/world/link.ts';
import type { World } from '../../../src/sim/world/world.ts';

/** The process of an instance. */
export interface Life {
  readonly host: Host;
  readonly process: Host['process'];
  readonly startedAt: number;
  /** When discovery last answered it, and when it last failed. */
  answeredAt: number;
  failedAt: number;
  /** Whether its last answer had no status of its own container yet (rule 13.19). */
  awaitsStatus?: boolean | undefined;
}

export class PlatformEffects {
  /** The total time in which any process was paused. */
  pausedMs = 0;
  /** When connections last broke or a clock jumped. Such a fault has no duration. */
  shakenAt: number = -Infinity;
  /** When a process last ended. */
  endedAt: number = -Infinity;
  /** The last moment of a fault that is more than the end of a process whose address refuses. */
  troubledAt: number = -Infinity;
  /** The nodes whose lists lack their own socket file. */
  readonly unlisted: Set<string> = new Set();
  /** The simulated discovery source, whose faults are not in the public API. */
  readonly discovery: Discovery;
  readonly #world: World;
  /** Oldest first. */
  readonly #lives = new Map<Host, Life>();
  readonly #listedAt = new Map<string, number>();
  readonly #stalls = new Map<string, (() => void)[]>();
  /** For how long an answer of discovery counts (rules 13.3, 13.18). */
  readonly #freshMs: number;

  constructor(sim: Sim, freshMs: number) {
    this.#freshMs = freshMs;
    const { discovery, world } = runStateOfSim.get(sim) ?? {};
    if (!discovery || !world) throw new Error('The simulation has no discovery source');
    this.discovery = discovery;
    this.#world = world;
    for (const host of world.hosts.values()) if (host.isUp) this.#onStart(host);
    let pausedAt: number | null = null;
    world.watch({
      onStart: (host) => this.#onStart(host),
      onStep: () => {},
      onTurn: () => {
        if (pausedAt !== null) {
          this.pausedMs += sim.now - pausedAt;
          this.troubledAt = sim.now;
        }
        pausedAt = null;
        for (const host of this.#lives.keys()) {
          if (!host.process.isAlive) {
            this.#lives.delete(host);
            this.endedAt = sim.now;
          } else if (host.machine.isPaused) pausedAt = sim.now;
        }
      },
      onFault: ({ lasts }) => {
        if (!lasts) this.troubledAt = this.shakenAt = sim.now;
        return () => {};
      },
    });
  }

  /** The running processes, oldest first. */
  get lives(): readonly Life[] {
    return [...this.#lives.values()].filter(({ host }) => host.isUp);
  }

  /** The machines behind the addresses in the latest answers, also those that have ended. */
  get listed(): ReadonlySet<Host> {
    const { hosts, network, nowMs } = this.#world;
    const fresh = [...this.#listedAt].filter(([, at]) => nowMs - at <= this.#freshMs);
    return new Set(fresh.flatMap(([name]) => hosts.get(network.machineAt(name)) ?? []));
  }

  /** The machines that are powered off, whether or not they are listed. */
  get poweredOff(): readonly Host[] {
    const { hosts, network } = this.#world;
    return [...hosts.values()].filter(({ name }) => network.isPoweredOff(name));
  }

  /** The longest lease that any instance has had. */
  get leaseMs(): number {
    return Math.max(...[...this.#world.hosts.values()].map((it) => it.options.lease ?? 10_000));
  }

  /** Notices silent machines and cut links, of which no event tells. */
  look(): void {
    const { listed, lives } = this;
    const isHidden = (other: Host): boolean => {
      return this.isSilent(other) || lives.some(({ host }) => this.isCut(host, other));
    };
    if ([...listed].some(isHidden)) this.troubledAt = this.#world.nowMs;
  }

  /** No look-up of this node begins, as in a busy thread pool. @returns what ends that */
  stallLookUps({ id }: SimNode): () => void {
    const waiting: (() => void)[] = [];
    this.#stalls.set(id, waiting);
    return () => {
      this.#stalls.delete(id);
      for (const begin of waiting) begin();
    };
  }

  /**
   * Simulates a network policy that does not admit this node to any peer port. Its open connections
   * stay, and others can still dial it. @returns what ends that
   */
  blockDials({ id }: SimNode, how: 'drops' | 'rejects'): () => void {
    const { network } = this.#world;
    const blocked: Link[] = [];
    const passes = ({ kind }: Parcel): boolean => kind !== 'dial';
    const block = (link: Link): void => {
      if (link.from !== id || link.to === id) return;
      blocked.push(link);
      if (how === 'drops') link.holdEach(passes);
      else link.refuse();
    };
    for (const link of [...network.links()]) block(link);
    network.onLink.add(block);
    return () => {
      network.onLink.delete(block);
      for (const link of blocked) {
        if (how === 'drops') link.releaseEach(passes);
        else link.accept();
      }
    };
  }

  /** Whether the machine neither answers nor refuses. */
  isSilent(host: Host): boolean {
    return host.isUp ? isStalled(host) : this.#world.network.isPoweredOff(host.name);
  }

  isCut({ name: one }: Host, { name: other }: Host): boolean {
    if (one === other) return false;
    const { network } = this.#world;
    return [network.link(one, other), network.link(other, one)].some((link) => {
      const isSlow = link.slowness > 1 || link.extraUs > 0;
      return (
        link.isHeld || link.refusesDials || link.hostility !== null || link.tap !== null || isSlow
      );
    });
  }

  #onStart(host: Host): void {
    const [world, { process }] = [this.#world, host];
    const source = process.discovery;
    if (source === undefined || this.#lives.get(host)?.process === process) return;
    const life: Life = {
      host,
      process,
      startedAt: world.nowMs,
      answeredAt: world.nowMs,
      failedAt: 0,
    };
    if (this.#lives.delete(host)) this.endedAt = world.nowMs;
    this.#lives.set(host, life);
    let last: readonly string[] = [];
    const lookUp = source.list.bind(source);
    source.list = async (...given) => {
      const waiting = this.#stalls.get(host.name);
      if (waiting) await new Promise<void>((begin) => waiting.push(begin));
      const answer = await lookUp(...given).catch((error: unknown) => {
        this.troubledAt = life.failedAt = world.nowMs;
        throw error;
      });
      life.answeredAt = world.nowMs;
      life.awaitsStatus = answer.podFacts?.stopped.some((it) =>
        it.startsWith(`${host.instance?.ip}:`),
      );
      // A peer keeps a list until the next one comes, also through a pause or an outage.
      for (const address of [...last, ...answer.list]) {
        this.#listedAt.set(address.replace(/:\d+$/, ''), world.nowMs);
      }
      last = answer.list;
      if (!this.unlisted.has(host.name)) return answer;
      return { ...answer, list: last.filter((it) => world.network.machineAt(it) !== host.name) };
    };
  }
}

export function isStalled({ machine }: Host): boolean {
  return machine.isPaused || machine.turnCostUs > 0;
}
