/** The options that an operator gives to all nodes of a mesh with fixed voters. */

import type { MeshOptions } from '../../../src/protocol/model/configuration.ts';
import { peerId } from '../../../src/protocol/model/ids.ts';
import type { SimChangedOptions } from '../../../src/sim/index.ts';

export interface Release {
  /** Each letter is the id of a node. */
  readonly voters: string;
  readonly members: string;
  /** The voters that have another port than the usual one. */
  readonly moved: string;
  readonly allowSteal: boolean;
  readonly lease: number;
  readonly maxClockDrift: number;
  readonly quorum: 'majority' | 'unanimous';
  readonly replicas: number | undefined;
}

export function peerOptionsOf(release: Release, id: string): SimChangedOptions {
  const { voters, members, moved, ...options } = release;
  return {
    ...options,
    members: members !== '' || !voters.includes(id),
    voters: [...voters].map((voter) => (moved.includes(voter) ? `${voter}:7500` : voter)),
  };
}

export function meshOptionsOf(release: Release): MeshOptions {
  const { allowSteal, lease: leaseMs, maxClockDrift, voters, replicas = voters.length } = release;
  const quorum = release.quorum === 'majority' ? (replicas >> 1) + 1 : replicas;
  const members = release.members !== '';
  const ids = [...voters].sort().map(peerId);
  return { allowSteal, leaseMs, maxClockDrift, members, quorum, replicas, voters: ids };
}

/** Rule 16.5. */
export function startQuorumOf(release: Release): number {
  return Math.min(meshOptionsOf(release).quorum, (release.voters.length >> 1) + 1);
}
