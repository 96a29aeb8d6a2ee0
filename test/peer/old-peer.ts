/** A peer of an earlier version, on the manual clock. */

import { vi } from 'vitest';
import type { PeerOptions } from '../../src/peer/api/options.ts';
import type { MeshPeer } from '../../src/peer/mesh-peer.ts';
import { resolveOptions } from '../../src/peer/options/resolve-options.ts';
import type { World } from '../harness/world.ts';

/** Today's code, as a member that offers only version 2 of the wire. */
export async function openOld(world: World, id: string, more: PeerOptions): Promise<MeshPeer> {
  const path = '../../src/protocol/wire/version.ts';
  vi.resetModules();
  vi.doMock(path, async (original) => {
    return { ...(await original<object>()), protocolVersions: { min: 2, max: 2 } };
  });
  const { MeshPeer } = await import('../../src/peer/mesh-peer.ts');
  vi.doUnmock(path);
  // Otherwise the next test file of this worker would import this copy, and speak version 2.
  vi.resetModules();
  const options = resolveOptions({ ...more, listen: undefined, members: true, logger: false });
  return await MeshPeer.open(options, world.runtime(id));
}
