/** A peer uses its discovery source to check whether other instances can find it. */

import { expect, test, vi } from 'vitest';
import { MeshPeer } from '../../../src/peer/mesh-peer.ts';
import { resolveOptions } from '../../../src/peer/options/resolve-options.ts';
import { peerId } from '../../../src/protocol/model/ids.ts';
import { World } from '../../support/world.ts';
import { delay, foundingMs, lease, Service, votersOf } from './mesh-world.ts';

test('a discovery source warning is emitted once, and the peer still forms a mesh', async () => {
  const world = new World();
  const warning = 'The list has only this machine.';
  const list = vi.fn(async () => ({ list: ['a:7400'], warning }));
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
  expect(messages).toEqual([warning]);
});

test.each([[['127.0.0.1:7400']], [['127.0.0.1:7400', '[::1]:7400']]])(
  'a member that joined with only %j takes over the vote once its network is back',
  async (loopback) => {
    const service = new Service();
    const { interfaces, listed, world } = service;
    const [voter] = await service.form('a');
    interfaces.set('b', loopback);
    const starting = service.start('b');
    listed.delete('b');
    const member = await starting;
    const lock = await world.run(member.acquire('x'), foundingMs);
    await world.advance(2 * lease);
    interfaces.set('b', [...loopback, 'b:7400']);
    listed.add('b');
    await world.advance(2 * lease);
    expect(member.status().discovery?.address).toBe('b:7400');
    await world.run(voter.close(), lease);
    await world.advance(2 * lease);
    expect(votersOf(member)).toEqual([member.id]);
    expect(lock.signal.aborted).toBe(false);
  },
);
