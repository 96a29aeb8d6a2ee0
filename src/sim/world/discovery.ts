/**
 * Simulates a discovery source. It assigns each instance an address, and returns the address list
 * to peers. A response may be late, cached, truncated or frozen, or the lookup may fail.
 */

import type { DiscoverySource, SourceAnswer } from '../../peer/runtime/discovery-source.ts';
import type { Directory } from '../../peer/runtime/runtime.ts';
import type { Transport } from '../../peer/runtime/transport.ts';
import type { Kernel } from './kernel.ts';
import type { Network } from './network.ts';
import { SimPod } from './pods.ts';
import { Stream } from './random.ts';
import { RunFiles } from './run-files.ts';
import type { Actor } from './schedule.ts';
import { SocketDirectory } from './socket-directory.ts';

export interface DiscoverySetting {
  readonly source: 'dns' | 'cluster-ip' | 'folder' | 'kubernetes';
  readonly lagMs: number;
  readonly cacheMs: number;
  readonly isCachePerZone: boolean;
  readonly recordsMax: number;
  readonly reuse: number;
  readonly zones: number;
}

/** One instance of the service. It keeps its address when its process restarts. */
export interface Instance {
  readonly zone: string;
  readonly ip: string;
  /** The instance's pod, in Kubernetes only. */
  readonly pod: SimPod | undefined;
  /** Creates the transport and the discovery source for a new process of this instance. */
  equip(process: ClockedActor): Equipment;
}

type ClockedActor = Actor & { wall(): number };

export interface Equipment {
  readonly transport: Transport;
  readonly discovery?: DiscoverySource;
  readonly runDirectory?: Directory;
}

/** A discovery fault in one zone, or in all zones if `zone` is `null`. */
interface Disturbance {
  readonly zone: string | null;
  /** The frozen response, or `null` for an outage. */
  readonly answer: SourceAnswer | null;
}

interface DiscoveryWorld {
  readonly kernel: Kernel;
  readonly network: Network;
  readonly seed: number;
}

const port = 7400;
const clusterAddress = `10.96.0.12:${port}`;

/** Latency of a lookup. */
const answerUs = 500;

export class Discovery {
  /** The files of saved job runs. Used only in single-host mode. */
  readonly runFiles: RunFiles;
  readonly #world: DiscoveryWorld;
  readonly #setting: DiscoverySetting;
  readonly #random: Stream;
  /** The instances that the platform currently lists. Caches may lag behind. */
  readonly #listed = new Set<Instance>();
  /** The instances that will never be listed again. */
  readonly #unlisted = new WeakSet<Instance>();
  /** The socket files in the discovery directory, with the process that listens on each. */
  readonly #files = new Map<string, Actor>();
  /** The pod of each machine, in Kubernetes only. */
  readonly #pods = new Map<string, SimPod>();
  readonly #caches = new Map<string, { untilUs: number; answer: SourceAnswer }>();
  readonly #disturbances = new Set<Disturbance>();
  readonly #freeIps: string[] = [];
  #serial = 0;

  constructor(world: DiscoveryWorld, setting: DiscoverySetting) {
    this.runFiles = new RunFiles(world.kernel);
    this.#world = world;
    this.#setting = setting;
    this.#random = Stream.of(world.seed, 'discovery');
    world.network.onDied = ({ name }, how) => this.#pods.get(name)?.stop(how !== 'silent');
  }

  /** Assigns a machine an address, and lists it after `lagMs`. */
  enroll(machine: string, zone: string, lagMs: number = this.#drawLag()): Instance {
    const reused = this.#random.chance(this.#setting.reuse) ? this.#freeIps.pop() : undefined;
    const ip = reused ?? this.#createIp();
    const pod = this.#setting.source === 'kubernetes' ? this.#createPod(machine, ip) : undefined;
    const instance: Instance = {
      zone,
      ip,
      pod,
      equip: (process) => this.#equip(instance, process),
    };
    this.#world.network.route(ip, machine);
    this.#later(lagMs, `lists ${machine} at ${ip}`, () => {
      if (!this.#unlisted.has(instance)) this.#listed.add(instance);
    });
    return instance;
  }

  /**
   * Returns whether Kubernetes has yet to report this pod's `podIP`. It cannot report the pod as
   * ready before then.
   */
  awaitsIp(pod: Instance | null): boolean {
    const isKnown = pod === null || this.#listed.has(pod) || this.#unlisted.has(pod);
    return !isKnown && this.#setting.source === 'kubernetes';
  }

  unlist(instance: Instance): void {
    this.#unlisted.add(instance);
    this.#listed.delete(instance);
  }

  /** Removes a machine. Its address stays listed for `lagMs`, and can then be reused. */
  dismiss(instance: Instance, machine: string, lagMs: number = this.#drawLag()): void {
    if (this.#setting.source !== 'folder') this.#world.network.powerOff(machine);
    this.#later(lagMs, `frees ${instance.ip}`, () => {
      this.unlist(instance);
      this.#freeIps.push(instance.ip);
    });
  }

  /** Starts a discovery fault, and returns a function that ends it. */
  disturb(zone: string | null, how: 'fails' | 'is frozen'): () => void {
    const disturbance = { zone, answer: how === 'fails' ? null : this.#records() };
    this.#disturbances.add(disturbance);
    return () => this.#disturbances.delete(disturbance);
  }

  #equip(instance: Instance, process: ClockedActor): Equipment {
    if (this.#setting.source === 'folder') return this.#equipSingleHost(instance, process);
    const address = addressOf(instance);
    const inner = this.#world.network.transport(process, `ws://${address}`);
    // Model the worst case for a cluster IP: session affinity routes each peer to itself.
    const dial: Transport['dial'] = (url) => inner.dial(url.replace(clusterAddress, address));
    const { pod } = instance;
    pod?.start(process.wall());
    const list = (): Promise<SourceAnswer> => {
      const answer = this.#answer(instance);
      const podAnswer = answer?.pods && pod?.read(answer.pods, process.wall());
      return this.#deliver(process, podAnswer ?? answer);
    };
    return { transport: { ...inner, dial }, discovery: { list, addressesOf: () => [address] } };
  }

  #equipSingleHost(instance: Instance, process: Actor): Equipment {
    const { kernel, network } = this.#world;
    const directory = new SocketDirectory(this.#files, kernel);
    const file = this.#createFile(process);
    const discovery: DiscoverySource = {
      addressesOf: () => [file],
      list: () => {
        const list = this.#answer(instance)?.list.filter((each) => !directory.hasRefused(each));
        return this.#deliver(process, list ? { list } : null);
      },
      removeRefusing: (ageMs) => directory.removeRefusing(ageMs),
      hasProvablyExited: (other) => this.#deliver(process, directory.refuses(other)),
      offersExitProof: true,
    };
    const inner = network.transport(process, `ws://${file}`);
    const runDirectory = this.runFiles.directoryOf(process);
    return { transport: directory.transportOf(process, file, inner), discovery, runDirectory };
  }

  /** Delivers a response to a process after a short delay. Rejects if `answer` is `null`. */
  #deliver<Answer>(actor: Actor, answer: Answer | null): Promise<Answer> {
    const isApi = this.#setting.source === 'kubernetes';
    const why = isApi ? 'the API server is not responding' : 'getaddrinfo EAI_AGAIN';
    return new Promise((resolve, reject) => {
      const run = (): void => (answer === null ? reject(new Error(why)) : resolve(answer));
      this.#world.kernel.after(answerUs, { kind: 'timer', actor, detail: 'list', run });
    });
  }

  /** Returns the response that an instance receives, or `null` during an outage. */
  #answer({ zone }: Instance): SourceAnswer | null {
    const faults = [...this.#disturbances].filter((each) => (each.zone ?? zone) === zone);
    const fault = faults.find(({ answer }) => answer === null) ?? faults[0];
    if (fault !== undefined) return fault.answer;
    const { cacheMs, isCachePerZone } = this.#setting;
    const { nowUs } = this.#world.kernel;
    const server = isCachePerZone ? zone : this.#random.pick(['first', 'second']);
    const cached = this.#caches.get(server);
    if (cached !== undefined && cached.untilUs > nowUs) return cached.answer;
    const answer = this.#records();
    this.#caches.set(server, { untilUs: nowUs + cacheMs * 1_000, answer });
    return answer;
  }

  #records(): SourceAnswer {
    const { recordsMax, source } = this.#setting;
    if (source === 'folder') return { list: [...this.#files.keys()] };
    if (source === 'cluster-ip') return { list: [clusterAddress] };
    const all = [...this.#listed];
    // Each peer derives its own address list from the pods.
    if (source === 'kubernetes')
      return { list: [], pods: all.flatMap((it) => it.pod?.shown ?? []) };
    return { list: this.#random.shuffled(all).slice(0, recordsMax).map(addressOf) };
  }

  #createPod(name: string, ip: string): SimPod {
    const addresses = [addressOf({ ip })];
    const pod = new SimPod(this.#world.kernel, { name, addresses }, () => this.#drawLag());
    this.#pods.set(name, pod);
    return pod;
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
    return this.#random.between(0, this.#setting.lagMs);
  }

  #later(delayMs: number, what: string, run: () => void): void {
    const task = { kind: 'operation', actor: null, detail: `discovery ${what}`, run } as const;
    this.#world.kernel.after(Math.round(delayMs * 1_000), task);
  }
}

function addressOf({ ip }: Pick<Instance, 'ip'>): string {
  return `${ip}:${port}`;
}
