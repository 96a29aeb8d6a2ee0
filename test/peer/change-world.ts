/** Helpers for changing the voters of a mesh that runs on the manual clock. */

import { expect } from 'vitest';
import type { PeerOptions } from '../../src/peer/api/options.ts';
import type { Peer } from '../../src/peer/api/peer.ts';
import type { MeshPeer } from '../../src/peer/mesh-peer.ts';
import { type PeerParts, peerParts } from '../../src/peer/peer-parts.ts';
import type { MeshState } from '../../src/protocol/model/configuration.ts';
import { urlOf } from '../support/manual-network.ts';
import { type MeshChange, proposeChange } from '../support/mesh-change.ts';
import { meshOf, openPeer, type Place, voterOptions, type World } from '../support/world.ts';

export const leaseMs = 10_000;

export function partsOf(peer: Peer): PeerParts {
  return peerParts.get(peer) ?? expect.unreachable();
}

/** @param ids a list, or one letter for each voter */
export function propose(
  peer: Peer,
  ids: Iterable<string>,
  more: MeshChange = {},
): Promise<MeshState> {
  const voters = Object.fromEntries([...ids].map((id) => [id, urlOf(id)]));
  return proposeChange(peer, { ...more, voters: { ...voters, ...more.voters } });
}

export interface ChangingMesh extends Record<'a' | 'b' | 'c' | 'm' | 'n', MeshPeer> {
  readonly world: World;
  /** Starts a member that listens, so that it can become a voter. */
  join(id: string, more?: PeerOptions, place?: Place): Promise<MeshPeer>;
  /** Makes d, e and f the voters, closes a, b and c, and waits until all old votes expire. */
  replaceAll(more?: MeshChange): Promise<void>;
}

/** The voters a, b and c, and the members m and n, which do not listen. */
export async function changingMesh(options: PeerOptions = {}): Promise<ChangingMesh> {
  const mesh = await meshOf(['a', 'b', 'c', 'm', 'n'], options, { hasUniqueIds: true });
  const { world, a, b, c } = mesh;
  const join: ChangingMesh['join'] = async (id, more, place) => {
    const own = { ...voterOptions(id, [...'abc']), members: true, ...options, ...more };
    const peer = await openPeer(world, own, { ...place, hasUniqueIds: true });
    await world.run(peer.ready(), 10);
    return peer;
  };
  const replaceAll: ChangingMesh['replaceAll'] = async (more) => {
    for (const id of 'def') await join(id);
    const { configuration } = await world.run(propose(a, 'def', more), 1);
    expect(configuration.voters).toEqual([...'def']);
    await world.run(Promise.all([a, b, c].map((peer) => peer.close())));
    await world.advance(1.2 * leaseMs);
  };
  return { ...mesh, join, replaceAll };
}
