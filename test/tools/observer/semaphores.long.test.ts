/** A semaphore is one entry of a report, and one row of a list. */

import { expect, test } from 'vitest';
import type { Semaphore } from '../../../src/peer/index.ts';
import { observePeer } from '../../../src/tools/observer/index.ts';
import type { LocksReport } from '../../../src/tools/observer/report.ts';
import { lockChanges } from '../../../src/tools/report/changes.ts';
import { lockCells, lockRows } from '../../../src/tools/report/lock-rows.ts';
import { splitPermits } from '../../../src/tools/report/permits.ts';
import { answered, observedMesh } from '../../support/observed-mesh.ts';
import { errorOf } from '../../support/waiting.ts';

const semaphores = true;

function ask(semaphore: Semaphore, count: number): void {
  for (let call = 0; call < count; call++) void errorOf(semaphore.acquire());
}

function cellsOf(report: LocksReport): string[][] {
  return lockRows(report).map((row) => lockCells(row, report.at));
}

test.each([
  [1, 'b (1 of 1 permit)'],
  [5, 'b (5 of 5 permits)'],
  [1_024, 'b (1,024 of 1,024 permits)'],
])('a backlog for %i permits is one row, and hides no other lock', async (permits, heldBy) => {
  const { world, observer, a, b, m } = await observedMesh(['a', 'b', 'c', 'm']);
  const outer = await world.run(m.acquire('outer'));
  ask(b.semaphore('smtp', permits), permits);
  await world.advance(1_000);
  void errorOf(m.semaphore('smtp', permits).acquire({ holding: [outer] }));
  await world.advance(1_000);
  ask(m.semaphore('smtp', permits), 120);
  ask(a.semaphore('smtp', permits), 9);
  await world.advance(1_000);
  const report = await answered(world, observer.locks({ limit: 2, semaphores }));
  expect(cellsOf(report)).toEqual([
    ['smtp', heldBy, '3 s', '130, up to 2 s'],
    ['outer', 'm', '3 s', ''],
  ]);
  expect(report).toMatchObject({ total: 2, truncated: false });
  expect(report.locks[0]?.waiters[0]).toMatchObject({ peer: 'm', holding: ['outer'] });
  expect(JSON.stringify(report).length).toBeLessThan(25_000);
  // Without the option, each permit has its own name, and counts all calls.
  const [permit] = (await answered(world, observer.locks({ name: 'smtp#0' }))).locks;
  expect(permit).toMatchObject({ holderCount: 1, waiterCount: 130 });
  expect(permit?.waiters[0]).toMatchObject({ since: report.at - 2_000, holding: ['outer'] });
});

test.each([{}, { replicas: 3 }])(
  'a name or a search finds all permits, with %j',
  async (options) => {
    const { world, observer, a, b, m } = await observedMesh(['a', 'b', 'c', 'm'], options);
    await world.run(Promise.all([a.acquire('smtp#1'), a.acquire('smtp#8'), a.acquire('bill#1')]));
    ask(b.semaphore('smtp', 5), 4);
    await world.settle();
    ask(m.semaphore('smtp', 8), 5);
    await world.settle();
    const smtp = { name: 'smtp', holderCount: 8, waiterCount: 2, permits: [5, 8] };
    for (const view of [observer, observePeer(m)]) {
      for (const selection of [{ name: 'smtp' }, { search: 'TP#3' }]) {
        const report = await answered(world, view.locks({ ...selection, semaphores }));
        expect(report).toMatchObject({ locks: [smtp], total: 1 });
      }
    }
    const all = await answered(world, observer.locks({ semaphores }));
    expect(lockRows(all).map(({ name }) => name)).toEqual(['smtp', 'smtp#8', 'bill#1']);
    expect(splitPermits(all)).toMatchObject({ total: 10, truncated: false });
  },
);

test('the permits of an unresponsive peer are counted, too', async () => {
  const { world, observer, a, m } = await observedMesh(['a', 'b', 'c', 'm']);
  ask(m.semaphore('smtp', 5), 3);
  await world.settle();
  ask(a.semaphore('smtp', 5), 4);
  await world.settle();
  world.network.silence('m', 'a', 'b', 'c');
  const asking = observer.locks({ semaphores });
  const { locks } = await world.run(asking, 3_000);
  expect(locks).toMatchObject([{ name: 'smtp', holderCount: 5, waiterCount: 2 }]);
  expect(locks[0]?.holders.filter(({ kind }) => kind === 'unknown')).toHaveLength(3);
});

test('a list of single permits becomes one row, even during a handoff', async () => {
  const { world, observer, a, b } = await observedMesh(['a', 'b', 'c']);
  ask(a.semaphore('smtp', 3), 3);
  await world.settle();
  ask(b.semaphore('smtp', 3), 7);
  await world.advance(1_000);
  const report = await answered(world, observer.locks());
  const locks = report.locks.map((lock, at) => {
    return at === 0 ? { ...lock, holders: [], holderCount: 0 } : lock;
  });
  expect(cellsOf({ ...report, locks })).toEqual([
    ['smtp', 'a (2 of 3 permits)', '1 s', '7, up to 1 s'],
  ]);
});

test('several new permits are reported as one change', async () => {
  const { world, observer, b } = await observedMesh(['a', 'b', 'c']);
  const before = await answered(world, observer.locks({ semaphores }));
  ask(b.semaphore('smtp', 5), 3);
  await world.settle();
  const after = await answered(world, observer.locks({ semaphores }));
  expect(lockChanges(before, after)).toMatchObject([
    { type: 'granted', name: 'smtp', text: 'b holds 3 of 5 permits' },
  ]);
  expect(lockChanges(after, after)).toEqual([]);
  expect(lockChanges(after, before)).toMatchObject([{ type: 'released', name: 'smtp' }]);
});

test('1,000 semaphores with long names are all described', async () => {
  const { world, observer, b } = await observedMesh(['a', 'b', 'c']);
  for (let at = 0; at < 1_000; at++) ask(b.semaphore(`${at}`.padEnd(100, 'x'), 2), 1);
  await world.settle();
  const report = await answered(world, observer.locks({ limit: 1_000, semaphores }));
  expect(report).toMatchObject({ total: 1_000, unanswered: [] });
  expect(new Set(cellsOf(report).map((cells) => cells[1]))).toEqual(
    new Set(['b (1 of 2 permits)']),
  );
});

test('a semaphore beyond the 1,000 that a report merges still becomes one row', async () => {
  const { world, observer, a } = await observedMesh(['a']);
  for (let at = 0; at <= 1_000; at += 1) ask(a.semaphore(`s${at}`, 2), 2);
  await world.settle();
  const report = await answered(world, observer.locks({ limit: 10_000, semaphores }));
  expect(report.locks).toHaveLength(1_002);
  expect(lockRows(report)).toHaveLength(1_001);
});
