/** A peer whose calls keep waiting for a large semaphore keeps its claims between those calls. */

import { expect, test } from 'vitest';
import type { PermitOptions } from '../../../src/peer/api/semaphore.ts';
import { errorOf } from '../../support/waiting.ts';
import { framesFrom, meshOfThree } from '../../support/world.ts';

const permits = 50;

/** b holds all permits, and passes one to a call of a `waits` times. */
async function afterWaits(waits: number, peerOptions = {}) {
  const { world, a, b, c } = await meshOfThree(peerOptions);
  const pool = a.semaphore('pool', permits);
  const acquire = () => b.semaphore('pool', permits).acquire();
  const taken = await world.run(Promise.all(Array.from({ length: permits }, acquire)));
  async function waitOnce(options?: PermitOptions) {
    const call = pool.acquire(options);
    await world.settle();
    await taken.pop()?.release();
    return world.run(call);
  }
  const own = [];
  while (own.length < waits) own.push(await waitOnce());
  const claims = async () => (await world.run(b.query({ scope: 'mesh' }))).pending.length;
  return { world, a, b, c, pool, taken, own, waitOnce, claims };
}

test('a single wait leaves no claim', async () => {
  expect(await (await afterWaits(1)).claims()).toBe(0);
});

test('after two waits in a row, the next one does not request every permit again', async () => {
  const { world, waitOnce } = await afterWaits(2);
  const frames = framesFrom(world, 'a');
  await waitOnce();
  const prepares = frames.flatMap((it) => it.messages).filter((it) => it.type === 'prepare');
  expect(new Set(prepares.map(({ round }) => round)).size).toBeLessThanOrEqual(2);
});

test('the claims end a second after the last wait, even if calls keep coming', async () => {
  const { world, pool, taken, claims } = await afterWaits(2);
  await taken.pop()?.release();
  for (let call = 0; call < 3; call++) {
    await world.advance(300);
    await world.run(pool.request(() => {}));
  }
  expect(await claims()).toBeGreaterThan(32);
  await world.advance(110);
  expect(await claims()).toBe(0);
});

test('a timeout leaves no claim', async () => {
  const { world, pool, claims } = await afterWaits(2);
  await world.run(errorOf(pool.acquire({ timeout: 100 })), 100);
  expect(await claims()).toBe(0);
});

test('an abort leaves no claim', async () => {
  const { world, pool, claims } = await afterWaits(2);
  const controller = new AbortController();
  const call = errorOf(pool.acquire({ signal: controller.signal }));
  await world.settle();
  controller.abort();
  await world.run(call);
  expect(await claims()).toBe(0);
});

test.each([0, 60_000])('close() with a drain of %i ms leaves no claim', async (drain) => {
  const { world, a, own, claims } = await afterWaits(2);
  const closed = a.close({ drain });
  await world.settle();
  expect(await claims()).toBe(0);
  for (const permit of own) void permit.release();
  await world.run(closed);
});

test('a call that is served during a drain leaves no claim', async () => {
  const { world, a, pool, taken, claims } = await afterWaits(2);
  const call = pool.acquire();
  void a.close({ drain: 500 });
  await taken.pop()?.release();
  await world.run(call);
  expect(await claims()).toBe(0);
});

test('a call with different options keeps its turn', async () => {
  const { world, c, pool, taken } = await afterWaits(2);
  const first = pool.acquire({ maxHold: 60_000 });
  await world.advance(10);
  void errorOf(c.semaphore('pool', permits).acquire());
  await world.settle();
  await taken.pop()?.release();
  expect((await world.run(first)).held).toBe(true);
});

test('with voter groups, a claim that fails between calls ends the other claims', async () => {
  const { world, waitOnce, claims } = await afterWaits(2, { replicas: 1, prepareTimeout: 100 });
  world.network.cut('a', 'b', 'c');
  await world.advance(200);
  world.network.mend('a', 'b', 'c');
  await world.advance(700);
  expect(await claims()).toBe(0);
  expect((await waitOnce()).held).toBe(true);
});

test.each(['waiting', 'granted'])('close() leaves no timer if the claims are %s', async (state) => {
  const { world, a, b, c, taken, own } = await afterWaits(2);
  if (state === 'granted') for (const permit of [...taken, ...own]) await permit.release();
  await world.settle();
  const closed = Promise.all([a, b, c].map((peer) => peer.close()));
  for (const permit of [...taken, ...own]) void permit.release();
  await world.run(closed);
  expect(world.timers.size).toBe(0);
});
