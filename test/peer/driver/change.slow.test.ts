/** Slow tests of configuration changes: many locks, and version 2 peers. */

import { expect, test } from 'vitest';
import { errorOf } from '../../support/waiting.ts';
import { voterOptions } from '../../support/world.ts';
import { changingMesh, leaseMs, partsOf, propose } from '../change-world.ts';
import { openOld } from '../old-peer.ts';

test('100,000 locks stay held while all voters are replaced', { timeout: 300_000 }, async () => {
  const { world, m, n, replaceAll } = await changingMesh();
  const locks = [];
  for (let first = 0; first < 100_000; first += 5_000) {
    const calls = Array.from({ length: 5_000 }, (_, at) => m.acquire(`lock ${first + at}`));
    locks.push(...(await world.run(Promise.all(calls))));
  }
  await replaceAll();
  expect(locks.filter(({ held }) => held)).toHaveLength(100_000);
  const rivals = locks.filter((_, at) => at % 100 === 99).map(({ name }) => n.tryAcquire(name));
  expect(new Set(await world.run(Promise.all(rivals)))).toEqual(new Set([null]));
});

test('a linked version 2 peer prevents a change, and keeps its lock (rule 12.13)', async () => {
  const { world, a } = await changingMesh();
  const old = await openOld(world, 'o', voterOptions('o', [...'abc']));
  const lock = await world.run(old.acquire('x'), 10);
  const error = await world.run(errorOf(propose(a, 'ab')), 2 * leaseMs);
  expect(String(error)).toContain('the lockmesh version on o is too old. Upgrade lockmesh first');
  expect([lock.held, partsOf(a).mesh.state.ballot]).toEqual([true, 0]);
  await world.run(old.close());
  expect(await world.run(propose(a, 'ab'), 1)).toMatchObject({ epoch: 1 });
}, 60_000);

test('after a change, version 2 links only with the active options (rule 12.13)', async () => {
  const { world, a, m } = await changingMesh();
  await world.run(propose(a, 'ab'), 1);
  const first = await openOld(world, 'o', voterOptions('o', [...'abc']));
  const present = await openOld(world, 'p', voterOptions('p', [...'ab']));
  await world.run(present.ready(), 3 * leaseMs);
  expect(first.status().state).not.toBe('ready');
  const lock = await world.run(present.acquire('x'), 1.2 * leaseMs);
  expect(lock.held).toBe(true);
  expect(await world.run(m.tryAcquire('x'))).toBeNull();
}, 60_000);
