/** Lets a test propose a configuration change, expressed as `createPeer` options. */

import assert from 'node:assert/strict';
import type { PeerOptions } from '../../src/peer/api/options.ts';
import type { Peer } from '../../src/peer/api/peer.ts';
import { resolveOptions } from '../../src/peer/options/resolve-options.ts';
import { peerParts } from '../../src/peer/peer-parts.ts';
import type { MeshState } from '../../src/protocol/model/configuration.ts';

/**
 * Each voter needs its url. `quorum` and `replicas` have their usual defaults. The other options
 * stay as they are, unless they are given.
 */
export type MeshChange = Pick<
  PeerOptions,
  'allowSteal' | 'lease' | 'maxClockDrift' | 'quorum' | 'replicas' | 'voters'
>;

/** @throws {ConfigError} at once, for an invalid option */
export function proposeChange(peer: Peer, change: MeshChange): Promise<MeshState> {
  const parts = peerParts.get(peer) ?? assert.fail('This peer cannot propose');
  const inForce = parts.mesh.options;
  const { addresses, mesh } = resolveOptions({
    ...change,
    id: 'no-voter',
    members: true,
    allowSteal: change.allowSteal ?? inForce.allowSteal,
    lease: change.lease ?? inForce.leaseMs,
    maxClockDrift: change.maxClockDrift ?? inForce.maxClockDrift,
  });
  const { name: _, ...options } = mesh;
  const { members } = inForce;
  return parts.proposals.propose({ ...options, members, addresses: [...addresses.values()] });
}
