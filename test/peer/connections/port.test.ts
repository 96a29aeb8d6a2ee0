/**
 * A peer keeps its port during in-process restarts, and waits only a second for its sockets to
 * close.
 */

import { expect, test, vi } from 'vitest';
import { Port } from '../../../src/peer/connections/port.ts';
import { MeshPeer } from '../../../src/peer/mesh-peer.ts';
import { resolveOptions } from '../../../src/peer/options/resolve-options.ts';
import type { Transport } from '../../../src/peer/runtime/transport.ts';
import { urlOf } from '../../support/manual-network.ts';
import { openPeer, voterOptions, World } from '../../support/world.ts';

test('a restart with fixed voters keeps the port, so no waiting process can take it', async () => {
  const world = new World();
  const optionsOf = (id: string) => ({ ...voterOptions(id, [...'abc']), lease: 1_000 });
  for (const id of 'ab') await openPeer(world, optionsOf(id));
  const runtime = world.runtime('c');
  const events: string[] = [];
  const listen: Transport['listen'] = async (onConnection) => {
    events.push('listens');
    const { close, url } = await runtime.transport.listen(onConnection);
    return { url, close: () => close().then(() => void events.push('closes')) };
  };
  let aheadMs = 7_200_000;
  const c = await MeshPeer.open(resolveOptions({ ...optionsOf('c'), logger: false }), {
    ...runtime,
    transport: { ...runtime.transport, listen },
    wall: () => runtime.wall() + aheadMs,
  });
  c.on('warning', ({ message }) => {
    if (message.startsWith('This peer restarted')) events.push(`restarts at ${c.url}`);
  });
  await world.advance(2_000);
  aheadMs = 0;
  await world.advance(4_000);
  await world.run(c.acquire('x'), 1_000);
  expect(events).toEqual(['listens', `restarts at ${urlOf('c')}`]);
  await world.run(c.close(), 1_000);
  expect(events.slice(2)).toEqual(['closes']);
});

test('a drain destroys a connection that has not closed within a second', async () => {
  const world = new World();
  const runtime = world.runtime('a');
  const port = new Port(runtime.transport);
  world.network.silence('a', 'b');
  const destroy = vi.spyOn(port.dial(urlOf('b')), 'destroy');
  const drained = port.drain(runtime);
  await world.advance(999);
  expect(destroy).not.toHaveBeenCalled();
  await world.run(drained, 1);
  expect(destroy).toHaveBeenCalledOnce();
});
