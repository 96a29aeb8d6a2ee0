/** `lock.contended`, which signals to a holder that a different caller is waiting. */

import { expect, test } from 'vitest';
import { meshOfThree } from '../../support/world.ts';

test('lock.contended aborts when another peer waits, and the lock stays held', async () => {
  const { world, a, b } = await meshOfThree();
  const lock = await world.run(a.acquire('x'));
  const { contended } = lock;
  await world.settle();
  expect(contended.aborted).toBe(false);
  const waiting = b.acquire('x');
  await world.settle();
  expect(contended.aborted).toBe(true);
  expect([lock.held, lock.signal.aborted]).toEqual([true, false]);
  await lock.release();
  expect((await world.run(waiting)).held).toBe(true);
});

test('lock.contended aborts if a waiter exists before it is first read', async () => {
  const { world, a, b, c } = await meshOfThree();
  const lock = await world.run(a.acquire('x'));
  void b.acquire('x');
  await world.settle();
  const { contended } = lock;
  await world.settle();
  expect(contended.aborted).toBe(true);
  expect(lock.contended).toBe(contended);
  const free = (await world.run(c.acquire('y'))).contended;
  await world.settle();
  expect(free.aborted).toBe(false);
});

test('lock.contended aborts for a waiter on the same peer, with or without linger', async () => {
  const { world, a } = await meshOfThree();
  for (const linger of [0, 1_000]) {
    const lock = await world.run(a.acquire('x', { linger }));
    const { contended } = lock;
    await world.settle();
    const waiting = a.acquire('x', { linger });
    expect(contended.aborted).toBe(true);
    await lock.release();
    await world.settle();
    await (await waiting).release();
    await world.settle();
  }
});

test('lock.contended does not abort if it is first read after the release', async () => {
  const { world, a, b } = await meshOfThree();
  const lock = await world.run(a.acquire('x'));
  await lock.release();
  void b.acquire('x');
  await world.settle();
  expect(lock.contended.aborted).toBe(false);
});
