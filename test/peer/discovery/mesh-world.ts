/** Peers with `discover` on the manual clock. Each machine has one address. */

import type { PeerWarning } from '../../../src/peer/api/events.ts';
import type { PeerOptions } from '../../../src/peer/api/options.ts';
import { MeshPeer } from '../../../src/peer/mesh-peer.ts';
import { resolveOptions } from '../../../src/peer/options/resolve-options.ts';
import type { Runtime } from '../../../src/peer/runtime/runtime.ts';
import { peerId } from '../../../src/protocol/model/ids.ts';
import { optionsAt, type Place, World } from '../../support/world.ts';

export const lease = 2_000;
export const delay = 3_000;

/** Maximum time from a cold start to the first lock. */
export const foundingMs: number = delay + lease + 1_500;

export const folder: PeerOptions = {
  discover: '~/locks',
  discoveryDelay: 250,
  listen: undefined,
};

export class Service {
  readonly world: World = new World();
  /** The machines that discovery lists. */
  readonly listed: Set<string> = new Set();
  /** The addresses that discovery returns as extra (rule 13.3). */
  readonly extra: string[] = [];
  /** Overrides the addresses that a machine finds on its network interfaces. */
  readonly interfaces: Map<string, readonly string[]> = new Map();
  /** Overrides the machines that discovery lists to one machine. */
  readonly lists: Map<string, readonly string[]> = new Map();
  readonly warnings: PeerWarning[] = [];
  readonly #options: PeerOptions;
  /** The ID of the peer that runs on each machine. */
  readonly #running = new Map<string, string>();
  #starts = 0;

  constructor(options: PeerOptions = {}) {
    this.#options = options;
  }

  /** The peer's ID is the machine name followed by a start counter. */
  async start(machine: string, more: PeerOptions = {}, place: Place = {}): Promise<MeshPeer> {
    const options = { discover: 'peers:7400', discoveryDelay: delay, lease, secret: 'a secret' };
    const all = { ...options, logger: false, ...this.#options, ...more };
    const id = peerId(`${machine}${++this.#starts}`);
    const discovery = {
      list: async () => ({
        list: [...(this.lists.get(machine) ?? this.listed)].map((name) => `${name}:7400`),
        extra: this.extra,
      }),
      addressesOf: () => this.interfaces.get(machine) ?? [`${machine}:7400`],
    };
    this.listed.add(machine);
    const resolved = resolveOptions(all, () => ({ id, zone: machine }));
    const runtime = this.world.runtime(machine, place);
    this.#running.set(machine, id);
    const setTimer: Runtime['setTimer'] = (ms, callback) =>
      runtime.setTimer(ms, () => this.#running.get(machine) === id && callback());
    const peer = await MeshPeer.open(optionsAt(place, resolved), {
      ...runtime,
      setTimer,
      discovery,
    });
    await this.world.advance(1);
    return peer.on('warning', (warning) => this.warnings.push(warning));
  }

  /** Starts a peer on each machine, and waits until the mesh has all its voters. */
  async form<const Machines extends readonly string[]>(
    ...machines: Machines
  ): Promise<{ [Index in keyof Machines]: MeshPeer }> {
    const peers: MeshPeer[] = [];
    for (const machine of machines) peers.push(await this.start(machine));
    await this.world.advance(foundingMs + lease + 1_000);
    this.warnings.length = 0;
    return peers as { [Index in keyof Machines]: MeshPeer };
  }

  crash(machine: string): void {
    this.#running.delete(machine);
    this.world.network.crash(machine);
  }

  get warningTypes(): string[] {
    return [...new Set(this.warnings.map(({ type }) => type))].sort();
  }
}

export function votersOf(peer: MeshPeer): string[] {
  return peer.status().voters.map(({ id }) => id);
}
