/**
 * The voters, addresses and mesh options that a peer works with now. They are those of its options
 * until the mesh changes (section 12). Read them for each use.
 */

import { firstState, type MeshState } from '../../protocol/model/configuration.ts';
import type { PeerId } from '../../protocol/model/ids.ts';
import type { MeshFingerprint } from './resolve-mesh.ts';

export interface MeshOfPeer {
  readonly id: PeerId;
  readonly mesh: MeshFingerprint;
  readonly addresses: ReadonlyMap<PeerId, string>;
  readonly discovery?: object | null;
}

export class CurrentMesh {
  state: MeshState;
  /** The options in force. */
  options: MeshFingerprint;
  /** The voters in force, and those of the target, sorted. */
  voters: readonly PeerId[];
  /** Where this peer dials the other voters. A voter without a url is never dialled. */
  addresses: ReadonlyMap<PeerId, string>;
  readonly #first: MeshOfPeer;

  constructor(first: MeshOfPeer) {
    this.#first = first;
    this.state = firstState(first.mesh);
    this.options = first.mesh;
    this.voters = first.mesh.voters;
    this.addresses = first.addresses;
  }

  /** The origin of a founded mesh; 0 without a mesh, and `undefined` without `discover`. */
  get founded(): number | undefined {
    if (!this.#first.discovery) return undefined;
    return this.voters.length === 0 ? 0 : this.state.origin;
  }

  /** Whether not every voter decides on every name (rule 10.1). */
  get isDivided(): boolean {
    return this.options.replicas < this.options.voters.length;
  }

  /** Rule 12.4. */
  get allowsSteal(): boolean {
    return this.options.allowSteal && this.state.target?.allowSteal !== false;
  }

  /** Only the driver calls this, with the state of its core. */
  adopt(state: MeshState): void {
    const { id, mesh, addresses: own } = this.#first;
    const { configuration, epoch, target } = state;
    const { addresses: _, ...options } = configuration;
    const addresses = new Map(epoch === 0 ? own : []);
    for (const { voters, addresses: urls } of [configuration, target ?? configuration]) {
      for (const [at, voter] of voters.entries()) {
        const url = urls[at];
        if (url !== undefined && voter !== id) addresses.set(voter, url);
      }
    }
    this.state = state;
    this.options = { ...options, name: mesh.name };
    this.voters = [...new Set([...configuration.voters, ...(target?.voters ?? [])])].sort();
    this.addresses = addresses;
  }
}
