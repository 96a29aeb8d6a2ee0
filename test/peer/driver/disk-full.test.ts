/**
 * A voter that cannot write its state file casts no new votes. Its peer says so, and so do the
 * errors of calls; of other voters a peer sees that they record a claim and do not vote.
 */

import { describe, expect, test } from 'vitest';
import type { MeshPeer } from '../../../src/peer/mesh-peer.ts';
import { errorOf } from '../../support/waiting.ts';
import { Disk, isSettled, openPeer, voterOptions, World } from '../../support/world.ts';

const ids = ['a', 'b', 'c'];

/** Three voters that have granted a lock before, each with its disk. */
async function openWithDisks(world: World) {
  const disks = ids.map(() => new Disk());
  const open = (id: string, at: number): Promise<MeshPeer> => {
    return openPeer(world, voterOptions(id, ids), { storage: disks[at] ?? null });
  };
  const [a, b, c] = await Promise.all([open('a', 0), open('b', 1), open('c', 2)]);
  if (a === undefined || b === undefined || c === undefined) expect.unreachable('three peers');
  await world.settle();
  const lock = await world.run(a.acquire('x'));
  await lock.release();
  // The marks that are durable cover no later token.
  await world.advance(10_000);
  const fill = (count: number): void => {
    for (const disk of disks.slice(0, count)) disk.fault = new Error('the disk is full');
  };
  const free = (): void => {
    for (const disk of disks) disk.fault = undefined;
  };
  return { a, b, c, fill, free };
}

function eventsOf(peer: MeshPeer): string[] {
  const events: string[] = [];
  peer.on('ready', () => events.push('ready'));
  peer.on('unready', () => events.push('unready'));
  peer.on('voter', (voter, state) => events.push(`${voter} ${state}`));
  return events;
}

describe('with the disks of all voters full', () => {
  test('status and events say that a peer does not vote, and why, until it can', async () => {
    const world = new World();
    const { a, fill, free } = await openWithDisks(world);
    const events = eventsOf(a);
    fill(3);
    const waiting = a.acquire('x');
    await world.advance(100);
    expect(await isSettled(world, waiting)).toBe(false);
    expect(events).toEqual(['a recovering', 'unready']);
    expect(a.status().state).toBe('unready');
    const reason = expect.stringContaining('the disk is full');
    expect(a.status().voters[0]).toMatchObject({ id: 'a', state: 'recovering', reason });
    free();
    expect((await world.run(waiting, 2_000)).held).toBe(true);
    expect(events).toEqual(['a recovering', 'unready', 'a voting', 'ready']);
    expect(a.status()).toMatchObject({ state: 'ready', groups: { quorate: 1 } });
    expect(a.status().voters[0]).toMatchObject({ state: 'voting', reason: null });
  });

  test('a call that times out says which voters cast no vote', async () => {
    const world = new World();
    const { a, fill } = await openWithDisks(world);
    fill(3);
    const late = errorOf(a.acquire('x', { timeout: 500 }));
    await world.advance(600);
    const others = 'recovering from a restart, or unable to write its state file';
    expect(await late).toMatchObject({
      code: 'ERR_LOCK_TIMEOUT',
      message:
        'Cannot acquire "x": not granted within 500 ms. No quorum: 0 of 3 voters are available, ' +
        `but 2 are required. Check a (the disk is full), b (${others}) and c (${others})`,
    });
  });

  test('a call that does not wait rejects, since no other caller holds the lock', async () => {
    const world = new World();
    const { a, fill } = await openWithDisks(world);
    fill(3);
    expect(await world.run(errorOf(a.tryAcquire('x')), 10_000)).toMatchObject({
      code: 'ERR_NO_QUORUM',
      message: expect.stringContaining('2 are required. Check a (the disk is full), b ('),
    });
  });

  test('so do two readers, which do not wait for each other', async () => {
    const world = new World();
    const { a, b, fill } = await openWithDisks(world);
    fill(3);
    const calls = [a, b].map((peer) => errorOf(peer.tryAcquire('x', { mode: 'shared' })));
    const code = 'ERR_NO_QUORUM';
    expect(await world.run(Promise.all(calls), 10_000)).toMatchObject([{ code }, { code }]);
  });
});

test('with one disk full, locks are granted, and its peer alone is not ready', async () => {
  const world = new World();
  const { a, b, fill } = await openWithDisks(world);
  fill(1);
  expect((await world.run(a.acquire('x'), 100)).held).toBe(true);
  expect([a.status().state, b.status().state]).toEqual(['unready', 'ready']);
});
