/** `peer.health()` reports whether to send requests to a peer, and whether to restart it. */

import { expect, test } from 'vitest';
import { healthHandler } from '../../../src/tools/health/index.ts';
import { meshOf, onePeer, openPeer, voterOptions } from '../../support/world.ts';

const unready = (message: string) => ({ live: true, ready: false, message });

test('a member is ready while a quorum votes', async () => {
  const { world, a, b, m } = await meshOf(['a', 'b', 'c', 'm']);
  await world.run(a.close());
  expect(m.health()).toEqual({ live: true, ready: true, message: 'ready' });
  await world.run(b.close());
  expect(m.health()).toEqual(unready('1 of 3 voters voting, 2 required'));
});

test('with replicas, a peer is ready only if every name has a quorum', async () => {
  const { world, a, b, c } = await meshOf(['a', 'b', 'c', 'd', 'e'], { replicas: 3 });
  await world.run(Promise.all([a.close(), b.close()]));
  expect(c.health()).toEqual(unready('3 of 5 voters voting, 4 required'));
});

test('a restarted voter is not ready before it votes', async () => {
  const { world, a, m } = await meshOf(['a', 'b', 'c', 'm']);
  // The restarted voter cannot skip its lease while a holder is unresponsive.
  await world.run(m.acquire('x'));
  world.network.cut('m', 'a', 'b', 'c');
  await world.run(a.close(), 10);
  const again = await openPeer(world, { ...voterOptions('a', ['a', 'b', 'c']), members: true });
  await world.advance(3_000);
  expect(again.health()).toEqual(unready('this voter is not voting'));
});

test('a restarted voter that already votes is not ready while it copies records', async () => {
  const { world, a, b } = await meshOf(['a', 'b', 'c']);
  await world.run(b.runOnce('x', () => 1, { keep: 60_000 }));
  await world.run(a.close(), 10);
  const again = await openPeer(world, voterOptions('a', ['a', 'b', 'c']));
  const seen: unknown[] = [];
  again.on('voter', (id, state) => id === 'a' && state === 'voting' && seen.push(again.health()));
  await world.run(again.ready(), 3_000);
  expect(seen).toEqual([unready('this voter is copying the job history')]);
});

test('a draining peer is live but not ready', async () => {
  const { world, peer } = await onePeer();
  await peer.acquire('x');
  const closed = peer.close({ drain: 100 });
  expect(peer.health()).toEqual(unready('closing'));
  await world.run(closed, 100);
  expect(peer.health()).toEqual(unready('closed'));
});

test('the handler rejects a promise in place of a peer', () => {
  expect(() => healthHandler(Promise.resolve() as never)).toThrow('await createPeer()');
});
