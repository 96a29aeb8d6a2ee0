/** A source may doubt that other instances can find this peer. */

import { expect, test, vi } from 'vitest';
import { MeshPeer } from '../../../src/peer/mesh-peer.ts';
import { resolveOptions } from '../../../src/peer/options/resolve-options.ts';
import { peerId } from '../../../src/protocol/model/ids.ts';
import { World } from '../../support/world.ts';
import { delay, foundingMs, lease } from './mesh-world.ts';

test('the doubt of a source gives one warning, and the peer still forms its mesh', async () => {
  const world = new World();
  const doubt = 'The list has only this machine.';
  const list = vi.fn(async () => ({ list: ['a:7400'], doubt }));
  const options = resolveOptions(
    { discover: 'peers:7400', discoveryDelay: delay, lease, secret: 'a secret', logger: false },
    () => ({ id: peerId('a'), zone: 'a' }),
  );
  const discovery = { list, addressesOf: () => ['a:7400'] };
  const peer = await MeshPeer.open(options, { ...world.runtime('a'), discovery });
  const messages: string[] = [];
  peer.on('warning', ({ type, message }) => type === 'isolated' && messages.push(message));
  await world.run(peer.ready(), foundingMs);
  expect(list.mock.calls.length).toBeGreaterThan(1);
  expect(messages).toEqual([doubt]);
});
