/** A version 2 peer on the manual clock. */

import type { PeerOptions } from '../../src/peer/api/options.ts';
import { MeshPeer } from '../../src/peer/mesh-peer.ts';
import { resolveOptions } from '../../src/peer/options/resolve-options.ts';
import type { World } from '../support/world.ts';

/** Runs the current code as a member that offers only wire version 2. */
export async function openOld(world: World, id: string, more: PeerOptions): Promise<MeshPeer> {
  const options = resolveOptions({ ...more, listen: undefined, members: true, logger: false });
  return await MeshPeer.open(options, { ...world.runtime(id), versions: { min: 2, max: 2 } });
}
