/** When a single voter must wait after it starts, and why (rule 16.6). */

import { describe, expect, test } from 'vitest';
import type { PeerOptions } from '../../../src/peer/api/options.ts';
import { Disk, isSettled, openPeer, voterOptions, World } from '../../support/world.ts';

const lease = 2_000;

function withoutVoters(id: string): PeerOptions {
  return { ...voterOptions(id, [id]), voters: undefined };
}

const unnamed = { ...withoutVoters('local'), id: undefined };

function start(world: World, options: PeerOptions, storage: Disk | null = null) {
  return world.run(openPeer(world, { ...options, lease }, { storage }));
}

describe.each([
  ['without a state file', () => null],
  ['with a state file', () => new Disk()],
])('a single voter that listens, %s,', (_, newDisk) => {
  test('grants immediately after each start if it has neither id nor voters', async () => {
    const [world, disk] = [new World(), newDisk()];
    for (let starts = 0; starts < 2; starts++) {
      const peer = await start(world, unnamed, disk);
      expect(await isSettled(world, peer.acquire('x'))).toBe(true);
      await world.run(peer.close(), 1);
    }
  });

  test.each([
    ['an id', 'a', withoutVoters('a')],
    ['voters', 'a', voterOptions('a', ['a'])],
    ['voters with the default id', 'local', voterOptions('local', ['local'])],
  ])('grants no lock that an added voter holds if it has %s', async (_, id, options) => {
    const [world, disk] = [new World(), newDisk()];
    const first = await start(world, options, disk);
    await world.run(first.ready(), lease);
    await world.run(first.close(), 1);
    // The added voters form a quorum of their own list. The first voter's state file omits them.
    const b = await start(world, voterOptions('b', [id, 'b', 'c']));
    await start(world, voterOptions('c', [id, 'b', 'c']));
    const lock = await world.run(b.acquire('x'), 2 * lease);
    const rival = (await start(world, options, disk)).acquire('x');
    await world.advance(2 * lease);
    expect([lock.held, await isSettled(world, rival)]).toEqual([true, false]);
  });
});

test('a peer without id and voters waits if its state file lists added voters', async () => {
  const [world, disk] = [new World(), new Disk()];
  const first = await start(world, unnamed, disk);
  await world.run(first.ready(), lease);
  const b = await start(world, voterOptions('b', ['local', 'b', 'c']));
  const lock = await world.run(b.acquire('x'), 2 * lease);
  await world.run(first.close(), 1);
  const rival = (await start(world, unnamed, disk)).acquire('x').then(() => lock.held);
  expect(await world.run(rival, 3 * lease)).toBe(false);
});
