/** A successful handshake creates no link if `VersionGate` does not admit the peer. */

import { expect, test, vi } from 'vitest';
import { VersionGate } from '../../../src/peer/connections/admission.ts';
import { MeshPeer } from '../../../src/peer/mesh-peer.ts';
import { resolveOptions } from '../../../src/peer/options/resolve-options.ts';
import { openPeer, voterOptions, World } from '../../support/world.ts';

test('a version 2 voter is refused with a suggested fix, and links once admitted', async () => {
  const admits = vi.spyOn(VersionGate.prototype, 'admits').mockReturnValue(false);
  const world = new World();
  const ids = ['a', 'b', 'c'];
  const options = resolveOptions({ ...voterOptions('c', ids), logger: false });
  await MeshPeer.open(options, { ...world.runtime('c'), versions: { min: 2, max: 2 } });
  const a = await openPeer(world, voterOptions('a', ids));
  await openPeer(world, voterOptions('b', ids));
  await world.advance(11_000);
  expect(a.status().voters).toMatchObject([
    { state: 'voting' },
    { state: 'voting' },
    { state: 'unreachable', reason: expect.stringContaining('Upgrade lockmesh on the older peer') },
  ]);

  admits.mockRestore();
  await world.advance(11_000);
  expect(a.status().voters[2]).toMatchObject({ id: 'c', state: 'voting' });
});
