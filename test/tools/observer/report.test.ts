/** The report of a mesh under faults. */

import { expect, test, vi } from 'vitest';
import { observePeer } from '../../../src/tools/observer/index.ts';
import { urlOf } from '../../support/manual-network.ts';
import { answered, observable, observedMesh, observerIn } from '../../support/observed-mesh.ts';
import { meshOf, openPeer, voterOptions, World } from '../../support/world.ts';

const ids = ['a', 'b', 'c'] as const;

test('an observer causes no step in any core, and is not a member', async () => {
  const onStep = vi.fn();
  const { world, a, m } = await meshOf([...ids, 'm'], {}, { ...observable, watcher: { onStep } });
  await world.run(m.acquire('x'));
  onStep.mockClear();
  const observer = await observerIn(world);
  const { peers } = await answered(world, observer.report({ probe: true }));
  expect(peers.map(({ report }) => report?.probes?.length)).toEqual([2, 2, 2, 3]);
  expect((await world.run(observer.locks())).total).toBe(1);
  expect(a.status().members).toEqual(['m']);
  expect(onStep).not.toHaveBeenCalled();
});

test('a clock that is ahead is measured, and its times are converted', async () => {
  const world = new World();
  const a = await openPeer(world, voterOptions('a', ids), observable);
  const b = await openPeer(world, voterOptions('b', ids), { ...observable, wallOffsetMs: 30_000 });
  await openPeer(world, voterOptions('c', ids), observable);
  await world.run(b.acquire('x'));
  const view = observePeer(a);
  const { at, peers } = await answered(world, view.report());
  const ahead = { clockOffsetMs: 30_000, report: { startedAt: at } };
  expect(peers).toMatchObject([{ clockOffsetMs: 0 }, ahead, { clockOffsetMs: 0 }]);
  expect((await world.run(view.locks())).locks[0]?.holders[0]?.since).toBe(at);
  expect(await world.run(view.clocks())).toMatchObject([
    { peer: 'b', clockOffsetMs: 30_000 },
    { peer: 'c', clockOffsetMs: 0 },
  ]);
});

test('unresponsive and unreachable peers are listed without a report', async () => {
  const { world, observer } = await observedMesh([...ids, 'm']);
  world.network.silence('a', 'b');
  world.network.cut('a', 'm');
  const { peers } = await world.run(observer.report(), 1_000);
  expect(peers.map(({ missing }) => missing)).toEqual([null, 'silent', null, 'unreachable']);
});

test('both sides of a refusal name the option that differs', async () => {
  // With unique IDs, this peer cannot adopt different options.
  const { world, a } = await observedMesh(['a'], {}, { hasUniqueIds: true });
  const m = await openPeer(world, {
    ...voterOptions('m', ['a']),
    listen: undefined,
    members: true,
  });
  await world.settle();
  expect([a, m].map((peer) => observePeer(peer).own().refusals[0])).toMatchObject([
    { code: 'mesh', peer: 'm', option: { name: 'members', here: 'false', there: 'true' } },
    { code: 'mesh', peer: 'a', option: { name: 'members', here: 'true', there: 'false' } },
  ]);
});

test.each([0, 6_000])(
  'idle time before a connection does not count toward a stall of %i ms',
  async (ms) => {
    const { world, a } = await observedMesh(['a']);
    await world.advance(60_000);
    const connection = world.network.join('client').dial(urlOf('a'));
    connection.attach({ onOpen() {}, onMessage() {}, onClose() {} });
    await world.step();
    await world.network.deliver(); // The turn stays open.
    world.stall(ms);
    await world.run(a.acquire('x'));
    expect(observePeer(a).own().stalls).toMatchObject(ms === 0 ? [] : [{ ms }]);
  },
);

test('a stall is recorded, and its many lock losses do not evict other events', async () => {
  const { world, a } = await observedMesh(ids);
  await world.run(Promise.all(Array.from({ length: 100 }, (_, at) => a.acquire(`job:${at}`))));
  world.stall(14_000);
  await world.advance(1);
  const { stalls, events } = observePeer(a).own();
  expect(stalls.map(({ ms }) => ms >= 12_000 && ms <= 14_000)).toEqual([true]);
  expect(events.filter(({ type }) => type === 'lost')).toHaveLength(32);
  expect(events.map(({ type }) => type)).toContain('ready');
});
