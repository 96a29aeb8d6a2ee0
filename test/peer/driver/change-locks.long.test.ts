/** Every kind of lock survives a configuration change that replaces all voters. */

import { expect, test } from 'vitest';
import { parseFrame } from '../../../src/peer/codec/frame-codec.ts';
import { errorOf } from '../../support/waiting.ts';
import { framesFrom, isSettled } from '../../support/world.ts';
import { changingMesh, leaseMs, partsOf, propose } from '../change-world.ts';

test('shared, multi-name, any-of and downgraded locks and permits still block rivals', async () => {
  const { world, m, n, replaceAll } = await changingMesh();
  const shared = { name: 'shared', mode: 'shared' } as const;
  const downgraded = await world.run(m.acquire('downgraded'));
  await world.run(downgraded.downgrade());
  const asked = [m.acquire(shared), n.acquire(shared), m.acquire(['x', 'y'])];
  const permits = [m, n].map((peer) => peer.semaphore('workers', 2).acquire());
  const locks = await world.run(Promise.all([...asked, ...permits, downgraded]));
  const any = await world.run(m.acquireAny(['p', 'q']));
  const rivals = [
    ...['shared', 'downgraded', any.name].map((name) => n.acquire(name)),
    n.acquireAny(['x', 'y']),
    n.semaphore('workers', 2).acquire(),
  ];
  await replaceAll();
  expect([...locks, any].filter(({ held }) => !held)).toEqual([]);
  expect(await isSettled(world, Promise.race(rivals))).toBe(false);
  expect(await world.run(n.tryAcquire(any.name === 'p' ? 'q' : 'p'))).not.toBeNull();
  await world.run(Promise.all([...locks, any].map((lock) => lock.release())));
  const tokens = (await world.run(Promise.all(rivals))).map(({ token }) => token);
  expect(Math.min(...tokens)).toBeGreaterThan(any.token);
});

test('the new voters know of an earlier downgrade, and accept a later one', async () => {
  const { world, m, n, replaceAll } = await changingMesh();
  const [early, late] = await world.run(Promise.all([m.acquire('early'), m.acquire('late')]));
  await world.run(early.downgrade());
  await replaceAll();
  expect(await world.run(n.tryAcquire({ name: 'early', mode: 'shared' }))).not.toBeNull();
  expect(await world.run(n.tryAcquire({ name: 'late', mode: 'shared' }))).toBeNull();
  await world.run(late.downgrade());
  expect(await world.run(n.tryAcquire({ name: 'late', mode: 'shared' }))).not.toBeNull();
});

test('a cached lock is still granted without a message, and can pass to a rival', async () => {
  const { world, m, n, replaceAll } = await changingMesh();
  const first = await world.run(m.acquire('x', { linger: 100_000 }));
  await first.release();
  await replaceAll();
  const frames = framesFrom(world, 'm');
  const again = await world.run(m.acquire('x', { linger: 100_000 }));
  expect(frames).toEqual([]);
  expect(again.token).toBeGreaterThan(first.token);
  await again.release();
  expect((await world.run(n.acquire('x'))).token).toBeGreaterThan(again.token);
});

test('a batch continues with increasing tokens, and a rival gets its turn', async () => {
  const { world, m, n, replaceAll } = await changingMesh();
  await world.run(Promise.all([1, 2].map(() => m.locks.request('x', () => {}))));
  const frames = framesFrom(world, 'm');
  const batch = [1, 2, 3].map(() => m.acquire('x'));
  await world.settle();
  const sent = frames.filter(({ to }) => to === 'a').flatMap(({ messages }) => messages);
  expect(sent.filter(({ type }) => type === 'prepare')).toHaveLength(1);
  world.network.onSend = () => {};
  const rival = n.acquire('x');
  await replaceAll();
  let last = 0;
  const waiting = new Set([...batch, rival]);
  while (waiting.size > 0) {
    const race = [...waiting].map(async (call) => ({ call, lock: await call }));
    const { call, lock } = await world.run(Promise.race(race));
    expect(lock.held).toBe(true);
    expect(lock.token).toBeGreaterThan(last);
    last = lock.token;
    waiting.delete(call);
    await lock.release();
  }
});

test('a stolen lock stays held, and can be stolen again', async () => {
  const { world, m, n, replaceAll } = await changingMesh({ allowSteal: true });
  await world.run(m.acquire('x'));
  const stolen = await world.run(n.acquire('x', { steal: true }));
  await replaceAll();
  expect(stolen.held).toBe(true);
  const again = await world.run(m.acquire('x', { steal: true }));
  expect(stolen.signal.reason).toMatchObject({ code: 'ERR_LOCK_STOLEN' });
  expect(again.token).toBeGreaterThan(stolen.token);
});

test('a leader stays in office, and an observer sees no change until the next leader', async () => {
  const { world, m, n, join, replaceAll } = await changingMesh();
  const seen: (string | undefined)[] = [];
  (await join('o')).elect('job').on('change', (leader) => seen.push(leader?.peer));
  const [first, second] = [m.elect('job'), n.elect('job')];
  for (const election of [first, second]) {
    const led = election.run(({ signal }) => new Promise((end) => (signal.onabort = end)));
    led.catch(() => {});
    await world.settle();
  }
  const before = [...seen];
  await replaceAll();
  expect([first.isLeader, second.isLeader, before.at(-1)]).toEqual([true, false, 'm']);
  expect(seen).toEqual(before);
  await world.run(first.close(), 100);
  expect([second.isLeader, seen.at(-1)]).toEqual([true, 'n']);
});

test('a deadlock is detected although one claim began waiting before the change', async () => {
  const { world, m, n, replaceAll } = await changingMesh();
  const [x, y] = await world.run(Promise.all([m.acquire('x'), n.acquire('y')]));
  const older = m.acquire('y', { holding: [x] });
  await replaceAll();
  const error = await world.run(errorOf(n.acquire('x', { holding: [y] })), 2_000);
  expect(error).toMatchObject({ code: 'ERR_DEADLOCK' });
  await y.release();
  expect((await world.run(older)).held).toBe(true);
});

test('in joint consensus, a deadlock probe goes only to the holder, not to waiters', async () => {
  const { world, a, b, c, m, n, join } = await changingMesh();
  const [, y] = await world.run(Promise.all([m.acquire('x'), n.acquire('y')]));
  for (const peer of [a, b, c, a, b, c]) void peer.acquire('x');
  await join('d');
  // The unresponsive holder cannot acknowledge, so the mesh stays in joint consensus.
  world.network.silence('m', ...'abcd');
  void propose(a, 'abd');
  await world.advance(10);
  const chased = new Set<string>();
  world.network.onSend = ({ to, bytes }) => {
    const parsed = parseFrame(bytes);
    if (parsed.ok && parsed.frame.messages.some(({ type }) => type === 'chase')) chased.add(to);
  };
  void n.acquire('x', { holding: [y] });
  await world.advance(1_100);
  expect(partsOf(n).mesh.state.target).not.toBeNull();
  expect([...chased]).toEqual(['m']);
});

test('a query at any moment of a change lists the holder and the waiter', async () => {
  const { world, a, m, n, join } = await changingMesh();
  await world.run(m.acquire('x'));
  void n.acquire('x');
  for (const id of 'def') await join(id);
  const queries: Promise<unknown>[] = [];
  let isOver = false;
  void propose(a, 'def').then(() => (isOver = true));
  for (let step = 0; !isOver && step < 1_000; step++) {
    if (step % 8 === 0) queries.push(n.query({ scope: 'mesh' }));
    if (!(await world.step())) await world.advance(1);
  }
  queries.push(n.query({ scope: 'mesh' }));
  expect(queries.length).toBeGreaterThan(5);
  for (const snapshot of await world.run(Promise.all(queries))) {
    expect(snapshot).toMatchObject({ held: [{ name: 'x' }], pending: [{ name: 'x' }] });
  }
});

test('with replicas, locks move to their new groups, even if the groups shrink', async () => {
  const { world, a, m, n, join } = await changingMesh();
  const names = [...'stuvwxyz'].map((letter) => `lock ${letter}`);
  const asked = [...names.map((name) => m.acquire(name)), m.acquire([...'pqr'])];
  const locks = await world.run(Promise.all(asked));
  for (const id of 'de') await join(id);
  const targets = [['abcde', 3] as const, ['acde', 1] as const, ['ade', 3] as const];
  for (const [voters, replicas] of targets) {
    const { configuration } = await world.run(propose(a, voters, { replicas }), 1);
    expect(configuration.replicas).toBe(replicas);
    await world.advance(1.2 * leaseMs);
    expect(locks.filter(({ held }) => !held)).toEqual([]);
    expect(await world.run(n.tryAcquireAny([...names, ...'pqr']))).toBeNull();
  }
  await world.run(Promise.all(locks.map((lock) => lock.release())));
  expect(await world.run(n.tryAcquire([...names, ...'pqr']))).not.toBeNull();
});
