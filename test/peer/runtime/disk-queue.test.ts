/** The disk queue, on the manual clock. */

import { expect, test, vi } from 'vitest';
import { DiskQueue } from '../../../src/peer/runtime/disk-queue.ts';
import { errorOf, gate } from '../../support/waiting.ts';
import { World } from '../../support/world.ts';

function setUp() {
  const world = new World();
  const runtime = world.runtime('a');
  const queue = new DiskQueue((ms, callback) => runtime.setTimer(ms, callback));
  return { queue, runtime, world };
}

test('calls run one at a time, and wait for as long as the queue advances', async () => {
  const { queue, runtime, world } = setUp();
  const start = world.now;
  const call = () => new Promise((done) => runtime.setTimer(800, () => done(world.now - start)));
  const all = Promise.all([queue.run(call), queue.run(call), queue.run(call)]);
  await world.advance(3_000);
  expect(await all).toEqual([800, 1_600, 2_400]);
});

test('during each stall, other calls fail without ever starting', async () => {
  const { queue, world } = setUp();
  const other = vi.fn(async () => {});
  for (const disk of [gate(), gate()]) {
    const errors = [errorOf(queue.run(() => disk.opened)), errorOf(queue.run(other))];
    await world.advance(1_000);
    errors.push(errorOf(queue.run(other)));
    expect(await Promise.all(errors)).toMatchObject(Array(3).fill({ code: 'ETIMEDOUT' }));
    disk.open();
    await world.settle();
    expect(await queue.run(async () => 'saved')).toBe('saved');
  }
  expect(other).not.toHaveBeenCalled();
});

test('a blocked event loop is not mistaken for a stalled disk', async () => {
  const { queue, world } = setUp();
  const disk = gate();
  const call = queue.run(() => disk.opened.then(() => 'saved'));
  world.stall(5_000);
  await world.advance(1);
  disk.open();
  expect(await call).toBe('saved');
});
