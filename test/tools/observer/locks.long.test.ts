/** The locks that an observer lists and steals. */

import { expect, test } from 'vitest';
import { steal } from '../../../src/tools/cli/steal.ts';
import { observePeer } from '../../../src/tools/observer/index.ts';
import { describeLongestWait } from '../../../src/tools/report/summary.ts';
import { observedMesh } from '../../support/observed-mesh.ts';
import { errorOf, untilAborted } from '../../support/waiting.ts';

test('each lock has its kind, and the value of an election stays hidden', async () => {
  const { world, observer, m, n } = await observedMesh(['a', 'b', 'c', 'm', 'n']);
  await world.run(m.acquire('held'));
  await world.run((await world.run(m.acquire('cached', { linger: 5_000 }))).release());
  await world.run(m.singleton('job', () => {}, { per: 'id', remember: 10_000 })(1));
  await world.run(m.semaphore('smtp', 1).acquire());
  void errorOf(m.semaphore('smtp', 1).acquire());
  void m.elect('boss', { value: 'private' }).run(({ signal }) => untilAborted(signal));
  await world.settle();
  for (const view of [observer, observePeer(n)]) {
    const { locks } = await world.run(view.locks());
    expect(Object.fromEntries(locks.map(({ name, holders }) => [name, holders[0]]))).toMatchObject({
      held: { kind: 'held', peer: 'm' },
      cached: { kind: 'cached' },
      'smtp#0': { kind: 'permit', permits: 1 },
      boss: { kind: 'leader' },
    });
    expect(locks.map(({ name }) => name)).not.toContain('job@1');
    expect(JSON.stringify([locks, await world.run(view.report())])).not.toContain('private');
  }
  expect(observePeer(m).own().counts).toMatchObject({ held: 3, waiting: 1, grants: 6 });
});

test('the longest wait is listed first, with start times and the locks of the waiter', async () => {
  const { world, observer, b, c } = await observedMesh(['a', 'b', 'c']);
  const other = await world.run(c.acquire('other'), 1_000);
  const { token } = await world.run(b.acquire('x'), 2_000);
  void errorOf(c.acquire('x', { holding: [other] }));
  await world.advance(3_000);
  const { at, locks, total, truncated } = await world.run(observer.locks({ limit: 1 }));
  expect([total, truncated]).toEqual([2, true]);
  expect(locks).toMatchObject([
    {
      holders: [{ peer: 'b', token, since: at - 5_000 }],
      waiters: [{ peer: 'c', since: at - 3_000, holding: ['other'] }],
    },
  ]);
});

test.each([0, 5_000])('a long queue is counted and truncated, with linger %i', async (linger) => {
  const { world, observer, b } = await observedMesh(['a', 'b', 'c'], { linger });
  for (let call = 0; call <= 150; call++) void errorOf(b.acquire('x'));
  await world.settle();
  const [lock] = (await world.run(observer.locks({ name: 'x' }))).locks;
  expect([lock?.holderCount, lock?.waiterCount, lock?.waiters.length]).toEqual([1, 150, 100]);
});

test('the longest wait is reported even if its call is not first in the queue', async () => {
  const { world, observer, a, b } = await observedMesh(['a', 'b', 'c']);
  await world.run(Promise.all([a.acquire('x', { linger: 1_000 }), a.acquire('y')]));
  void errorOf(a.acquire('x', { linger: 1_000 }));
  for (const name of ['y', 'x']) {
    await world.advance(1_000);
    void errorOf(b.acquire(name));
  }
  await world.advance(1_000);
  const report = await world.run(observer.locks());
  expect(describeLongestWait(report)).toContain('The longest wait is 3 s (lock x).');
});

test('the total and the search cover more than 10,000 names', async () => {
  const { world, observer, a } = await observedMesh(['a']);
  await world.run(Promise.all(Array.from({ length: 10_050 }, (_, at) => a.acquire(`Job:${at}`))));
  expect((await world.run(observer.locks({ search: 'jOB:1004' }))).locks).toHaveLength(11);
  const { locks, total } = await world.run(observer.locks({ limit: 10_000 }));
  expect([locks.length, total]).toEqual([10_000, 10_050]);
});

test('with replicas, each name counts once, even while a voter is down', async () => {
  const { world, observer, b, e } = await observedMesh(['a', 'b', 'c', 'd', 'e'], { replicas: 3 });
  await world.run(Promise.all(Array.from({ length: 60 }, (_, at) => b.acquire(`job:${at}`))));
  await world.run(e.close());
  const report = await world.run(observer.locks({ limit: 5 }));
  expect(report).toMatchObject({ total: 60, unanswered: ['e'] });
});

test('a lock is listed even if the queried voter has no entry for it', async () => {
  const { world, observer, c } = await observedMesh(['a', 'b', 'c']);
  world.network.cut('a', 'c');
  await world.run(c.acquire('x'));
  const { locks } = await world.run(observer.locks());
  expect(locks).toMatchObject([{ holders: [{ peer: 'c', kind: 'unknown' }] }]);
});

test('two concurrent steals take the lock once, and name the next holder', async () => {
  const { world, observer, b, c } = await observedMesh(['a', 'b', 'c'], { allowSteal: true });
  await world.run(b.acquire('x'));
  const waiting = c.acquire('x');
  const reports = await world.run(Promise.all([observer.steal('x'), observer.steal('x')]));
  const { token, held } = await waiting;
  const taken = { outcome: 'taken', from: ['b'], next: 'c', token };
  expect([held, ...reports]).toMatchObject([true, taken, taken]);
  expect(observePeer(b).own().events).toContainEqual(
    expect.objectContaining({ type: 'lost', name: 'x', reason: 'stolen' }),
  );
});

test('a steal waits for the lease of an unresponsive holder to expire', async () => {
  const { world, observer, b } = await observedMesh(['a', 'b', 'c'], { allowSteal: true });
  await world.run(b.acquire('x'));
  world.network.silence('b', 'a', 'c');
  const report = await world.run(observer.steal('x'), 15_000);
  expect(report).toMatchObject({ outcome: 'taken', next: null });
});

test('a steal claims nothing if the lock is free, or without a quorum', async () => {
  const { world, observer, a } = await observedMesh(['a', 'b', 'c'], { allowSteal: true });
  expect((await world.run(observer.steal('x'))).outcome).toBe('free');
  world.network.cut('a', 'b', 'c');
  await world.settle();
  const reason = '1 of 3 voters available, 2 required';
  expect(await world.run(observer.steal('x'))).toMatchObject({ outcome: 'failed', reason });
  expect(observePeer(a).own().counts).toMatchObject({ grants: 0, waiting: 0 });
});

test('a steal needs allowSteal', async () => {
  const { world, observer, a } = await observedMesh(['a']);
  const lock = await world.run(a.acquire('x'));
  expect([(await world.run(observer.steal('x'))).outcome, lock.held]).toEqual([
    'not-allowed',
    true,
  ]);
});

test('invalid arguments are rejected', async () => {
  const { observer } = await observedMesh(['a']);
  await expect(observer.steal('')).rejects.toThrow('Cannot steal: a name must');
  await expect(observer.locks({ limit: 1.5 })).rejects.toThrow(
    'the "limit" option must be an integer',
  );
  await expect(observer.locks({ search: 'x'.repeat(2_000) })).rejects.toThrow(
    'the "search" option must be',
  );
  await expect(observer.report({ probe: 1 as never })).rejects.toThrow(
    'the "probe" option must be',
  );
  expect(() => observePeer({} as never)).toThrow('pass the result of await createPeer()');
});

test('lockmesh steal reports a cached lock as free, even without allowSteal', async () => {
  const { world, observer, b } = await observedMesh(['a', 'b', 'c']);
  await world.run((await world.run(b.acquire('x', { linger: 5_000 }))).release());
  const answer = await world.run(steal(observer, 'x', true), 500);
  expect(answer).toMatchObject({ exitCode: 0, json: { outcome: 'free' } });
});
