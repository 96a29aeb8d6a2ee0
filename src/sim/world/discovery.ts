/**
 * A simulated discovery: gives each instance an address, and answers the peers that ask for the
 * list. An answer may be late, cached, truncated, frozen or missing.
 */

import type { DiscoverySource, SourceAnswer } from '../../peer/runtime/discovery-source.ts';
import type { Transport } from '../../peer/runtime/transport.ts';
import type { Kernel } from './kernel.ts';
import type { Network } from './network.ts';
import { Stream } from './random.ts';
import type { Actor } from './schedule.ts';

export interface DiscoverySetting {
  readonly source: 'dns' | 'cluster-ip' | 'folder';
  readonly lagMs: number;
  readonly cacheMs: number;
  readonly isCachePerZone: boolean;
  readonly recordsMax: number;
  readonly reuse: number;
  readonly zones: number;
}

/** A machine of the service. It keeps its address while its process restarts. */
export interface Instance {
  readonly zone: string;
  readonly ip: string;
  /** Creates the transport and the discovery source for a new process of this instance. */
  equip(process: Actor): Equipment;
}

export interface Equipment {
  readonly transport: Transport;
  readonly discovery?: DiscoverySource;
}

/** A fault of the answers in one zone, or in all zones if `zone` is `null`. */
interface Disturbance {
  readonly zone: string | null;
  /** The frozen answer; `null` for an outage. */
  readonly answer: readonly string[] | null;
}

interface DiscoveryWorld {
  readonly kernel: Kernel;
  readonly network: Network;
  readonly seed: number;
}

const port = 7400;
const clusterAddress = `10.96.0.12:${port}`;

/** How long an answer takes. */
const answerUs = 500;

export class Discovery {
  readonly #world: DiscoveryWorld;
  readonly #setting: DiscoverySetting;
  readonly #chance: Stream;
  /** The instances that the platform lists, before any cache. */
  readonly #listed = new Set<Instance>();
  /** The instances that are never listed again. */
  readonly #unlisted = new WeakSet<Instance>();
  /** The socket files of a folder, with the process that listens on each. */
  readonly #files = new Map<string, Actor>();
  readonly #caches = new Map<string, { untilUs: number; answer: readonly string[] }>();
  readonly #disturbances = new Set<Disturbance>();
  readonly #freeIps: string[] = [];
  #serial = 0;

  constructor(world: DiscoveryWorld, setting: DiscoverySetting) {
    this.#world = world;
    this.#setting = setting;
    this.#chance = Stream.of(world.seed, 'discovery');
  }

  /** Gives a machine an address, and lists it after `lagMs`. */
  enroll(machine: string, zone: string, lagMs: number = this.#drawLag()): Instance {
    const reused = this.#chance.chance(this.#setting.reuse) ? this.#freeIps.pop() : undefined;
    const ip = reused ?? this.#createIp();
    const instance: Instance = { zone, ip, equip: (process) => this.#equip(instance, process) };
    this.#world.network.route(ip, machine);
    this.#later(lagMs, `lists ${machine} at ${ip}`, () => {
      if (!this.#unlisted.has(instance)) this.#listed.add(instance);
    });
    return instance;
  }

  unlist(instance: Instance): void {
    this.#unlisted.add(instance);
    this.#listed.delete(instance);
  }

  /** The machine is gone. Its address stays listed for `lagMs`, and is then free. */
  dismiss(instance: Instance, machine: string, lagMs: number = this.#drawLag()): void {
    if (this.#setting.source !== 'folder') this.#world.network.darken(machine);
    this.#later(lagMs, `frees ${instance.ip}`, () => {
      this.unlist(instance);
      this.#freeIps.push(instance.ip);
    });
  }

  /** Begins a fault of the answers. Returns a function that ends it. */
  disturb(zone: string | null, how: 'fails' | 'is frozen'): () => void {
    const disturbance = { zone, answer: how === 'fails' ? null : this.#records() };
    this.#disturbances.add(disturbance);
    return () => this.#disturbances.delete(disturbance);
  }

  #equip(instance: Instance, process: Actor): Equipment {
    const { kernel, network } = this.#world;
    const isFolder = this.#setting.source === 'folder';
    const address = isFolder ? this.#createFile(process) : `${instance.ip}:${port}`;
    const inner = network.transport(process, `ws://${address}`);
    const transport: Transport = {
      listen: async (onConnection) => {
        const listener = await inner.listen(onConnection);
        if (isFolder) this.#files.set(address, process);
        const close = (): Promise<void> => {
          this.#files.delete(address);
          return listener.close();
        };
        return { url: listener.url, close };
      },
      dial: (url) => {
        const to = url.slice('ws://'.length);
        // A file that refuses is deleted (rule 13.13).
        if (this.#files.get(to)?.isAlive === false) this.#files.delete(to);
        // The worst cluster IP has session affinity, and leads each peer to itself.
        return inner.dial(to === clusterAddress ? `ws://${address}` : url);
      },
    };
    const list = (): Promise<SourceAnswer> => {
      const answer = this.#answer(instance);
      return new Promise((resolve, reject) => {
        const run = (): void => {
          if (answer === null) reject(new Error('getaddrinfo EAI_AGAIN'));
          else resolve({ list: answer });
        };
        kernel.after(answerUs, { kind: 'timer', actor: process, detail: 'list', run });
      });
    };
    return { transport, discovery: { list, addressesOf: () => [address] } };
  }

  /** The addresses that an instance receives; `null` in an outage. */
  #answer({ zone }: Instance): readonly string[] | null {
    const faults = [...this.#disturbances].filter((each) => (each.zone ?? zone) === zone);
    const fault = faults.find(({ answer }) => answer === null) ?? faults[0];
    if (fault !== undefined) return fault.answer;
    const { cacheMs, isCachePerZone } = this.#setting;
    const { nowUs } = this.#world.kernel;
    const server = isCachePerZone ? zone : this.#chance.pick(['first', 'second']);
    const cached = this.#caches.get(server);
    if (cached !== undefined && cached.untilUs > nowUs) return cached.answer;
    const answer = this.#records();
    this.#caches.set(server, { untilUs: nowUs + cacheMs * 1_000, answer });
    return answer;
  }

  #records(): readonly string[] {
    const { recordsMax, source } = this.#setting;
    if (source === 'folder') return [...this.#files.keys()];
    if (source === 'cluster-ip') return [clusterAddress];
    const all = [...this.#listed].map(({ ip }) => `${ip}:${port}`);
    return this.#chance.shuffled(all).slice(0, recordsMax);
  }

  #createIp(): string {
    this.#serial += 1;
    return `10.1.${this.#serial >> 8}.${this.#serial & 0xff}`;
  }

  #createFile({ name }: Actor): string {
    this.#serial += 1;
    const file = `${name}-${this.#serial}.sock`;
    this.#world.network.route(file, name);
    return file;
  }

  #drawLag(): number {
    return this.#chance.between(0, this.#setting.lagMs);
  }

  #later(delayMs: number, what: string, run: () => void): void {
    const task = { kind: 'operation', actor: null, detail: `discovery ${what}`, run } as const;
    this.#world.kernel.after(Math.round(delayMs * 1_000), task);
  }
}
