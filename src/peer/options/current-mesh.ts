/**
 * The voters, addresses and mesh options that a peer works with now. They are those of its options
 * until it learns of others (sections 12, 16). Read them for each use.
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
  /** The configured url of each voter for which this peer has another of its own (rule 16.13). */
  fallbacks: ReadonlyMap<PeerId, string> = new Map();
  /** `voters`, and with fixed ids the voters of the wish. */
  dialled: readonly PeerId[];
  /** What the options of this peer say. */
  readonly first: MeshOfPeer;
  /** Whether those options are a wish (rule 16.1). */
  readonly hasFixedIds: boolean;

  constructor(first: MeshOfPeer, hasFixedIds: boolean = false) {
    this.first = first;
    this.hasFixedIds = hasFixedIds;
    this.dialled = first.mesh.voters;
    this.state = firstState(first.mesh);
    this.options = first.mesh;
    this.voters = first.mesh.voters;
    this.addresses = first.addresses;
  }

  /** The origin of a founded mesh; 0 without a mesh, and `undefined` without `discover`. */
  get founded(): number | undefined {
    if (!this.first.discovery) return undefined;
    return this.voters.length === 0 ? 0 : this.state.origin;
  }

  /** Whether not every voter decides on every name (rule 10.1). */
  get isDivided(): boolean {
    return this.options.replicas < this.options.voters.length;
  }

  /** During a change, a holder may follow either configuration, so both must agree (rule 12.4). */
  get allowsSteal(): boolean {
    return this.options.allowSteal && this.state.target?.allowSteal !== false;
  }

  /** Only the driver calls this, with the state of its core. */
  adopt(state: MeshState): void {
    const { id, mesh, addresses: own } = this.first;
    const { configuration, epoch, target } = state;
    const { addresses: _, ...options } = configuration;
    const addresses = new Map(epoch === 0 ? own : []);
    for (const { voters, addresses: urls } of [configuration, target ?? configuration]) {
      for (const [at, voter] of voters.entries()) {
        const url = urls[at];
        if (url && voter !== id) addresses.set(voter, url);
      }
    }
    this.state = state;
    this.options = { ...options, name: mesh.name };
    this.voters = [...new Set([...configuration.voters, ...(target?.voters ?? [])])].sort();
    this.addresses = addresses;
    this.dialled = this.voters;
    if (!this.hasFixedIds) return;
    this.dialled = [...new Set([...this.voters, ...mesh.voters])].sort();
    this.addresses = new Map([...addresses, ...own]);
    this.fallbacks = new Map(
      [...addresses].filter(([voter, url]) => url !== (own.get(voter) ?? url)),
    );
  }
}
