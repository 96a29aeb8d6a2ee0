/** Mesh-wide queries, which list holders, waiters, and the voters that did not respond. */

import { describe, expect, test } from 'vitest';
import { PeerClosedError } from '../../../src/peer/api/errors.ts';
import {
  framesFrom,
  isSettled,
  meshOf,
  meshOfThree,
  onePeer,
  voterOptions,
} from '../../support/world.ts';

const anyTime = expect.any(Number);

test('lists the holders and waiters on all peers, with the waiters in grant order', async () => {
  const { world, a, b, c } = await meshOfThree();
  const { token } = await world.run(a.acquire('x'));
  for (const peer of [b, c, a]) {
    void peer.acquire({ name: 'x', mode: 'shared' });
    await world.settle();
  }
  await world.run(c.acquire('y'));
  const asked = b.query({ scope: 'mesh', name: 'x' });
  await world.settle();
  const waiting = (clientId: string) => ({ clientId, name: 'x', mode: 'shared', since: anyTime });
  expect(await asked).toEqual({
    held: [{ clientId: 'a', name: 'x', mode: 'exclusive', since: anyTime, token }],
    pending: [waiting('b'), waiting('c'), waiting('a')],
    unanswered: [],
    truncated: false,
  });
  const all = await world.run(b.locks.query({ scope: 'mesh' }));
  expect(all.held.map(({ name, clientId }) => `${clientId} ${name}`)).toEqual(['a x', 'c y']);
});

test('reports `since` by the local wall clock', async () => {
  const { world, a, b } = await meshOfThree();
  const before = Math.floor(world.wallAtZero + world.now);
  await world.run(a.acquire('x'));
  await world.advance(1_500);
  void b.acquire('x');
  const snapshot = await world.run(b.query({ scope: 'mesh' }));
  expect(snapshot.held).toMatchObject([{ since: before }]);
  expect(snapshot.pending).toMatchObject([{ since: before + 1_500 }]);
});

test('does not list a released lock', async () => {
  const { world, a, b } = await meshOfThree();
  const lock = await world.run(a.acquire('x'));
  await lock.release();
  await world.settle();
  const answer = await world.run(b.query({ scope: 'mesh' }));
  expect(answer).toEqual({ held: [], pending: [], unanswered: [], truncated: false });
});

describe('lists the voters that do not respond', () => {
  test('immediately if they are unreachable', async () => {
    const { world, a, b } = await meshOfThree();
    const { token } = await world.run(b.acquire('x'));
    world.network.cut('a', 'c');
    await world.settle();
    const answer = await world.run(a.query({ scope: 'mesh' }));
    expect(answer).toMatchObject({ held: [{ clientId: 'b', token }], unanswered: ['c'] });
  });

  test('immediately if their link breaks during the query', async () => {
    const { world, a } = await meshOfThree();
    const asked = a.query({ scope: 'mesh' });
    world.network.cut('a', 'b');
    expect((await world.run(asked)).unanswered).toEqual(['b']);
  });

  test('after prepareTimeout if they are unresponsive', async () => {
    const { world, a } = await meshOfThree();
    world.network.silence('a', 'b');
    const asked = a.query({ scope: 'mesh' });
    await world.advance(1_990);
    expect(await isSettled(world, asked)).toBe(false);
    expect((await world.run(asked, 20)).unanswered).toEqual(['b']);
  });
});

describe('concurrent queries for the same name', () => {
  test('later callers share one new query, and get the newer state', async () => {
    const { world, a, b } = await meshOfThree();
    const frames = framesFrom(world, 'b');
    const first = b.query({ scope: 'mesh', name: 'x' });
    const lock = world.run(a.acquire('x'));
    const later = Array.from({ length: 50 }, () => b.query({ scope: 'mesh', name: 'x' }));
    const [{ held: told } = { held: [] }, ...others] = await Promise.all([...later, first]);
    expect(told).toMatchObject([{ clientId: 'a', name: 'x', token: (await lock).token }]);
    expect(others.slice(0, -1).map((each) => each.held)).toEqual(Array(49).fill(told));
    const messages = frames.flatMap((frame) => frame.messages);
    expect(messages.filter(({ type }) => type === 'look')).toHaveLength(2 * 2);
  });

  test('all callers are rejected when the peer is closed', async () => {
    const { a } = await meshOfThree();
    const asked = Array.from({ length: 3 }, () => a.query({ scope: 'mesh' }));
    void a.close();
    const outcomes = await Promise.allSettled(asked);
    expect(outcomes).toEqual(
      Array(3).fill({ status: 'rejected', reason: expect.any(PeerClosedError) }),
    );
  });
});

test('works on a single voter and on a member', async () => {
  const { world, a, m } = await meshOf(['a', 'm']);
  const { token } = await world.run(a.acquire('x'));
  for (const peer of [a, m]) {
    const answer = await world.run(peer.query({ scope: 'mesh' }));
    expect(answer).toMatchObject({ held: [{ clientId: 'a', token }], unanswered: [] });
  }
});

test("with replicas, queries one name's voters, or all voters if no name is given", async () => {
  const { world, b, c } = await meshOf(['a', 'b', 'c', 'd', 'e'], { replicas: 3 });
  const names = ['u', 'v', 'w', 'x', 'y', 'z'];
  const { token } = await world.run(b.acquire(names));
  world.network.cut('a', 'b', 'c', 'd', 'e');
  await world.settle();
  const { held: all, unanswered } = await world.run(c.query({ scope: 'mesh' }));
  expect(all.map(({ name }) => name).toSorted()).toEqual(names);
  expect(new Set(all.map((each) => each.token))).toEqual(new Set([token]));
  expect(unanswered).toEqual(['a']);
  const byName = names.map((name) => c.query({ scope: 'mesh', name }));
  const each = await world.run(Promise.all(byName));
  expect(each.flatMap((one) => one.held.map(({ name }) => name))).toEqual(names);
  const without = each.filter((one) => one.unanswered.length === 0);
  expect([without.length > 0, without.length < names.length]).toEqual([true, true]);
});

describe("lists its own peer's claims exactly, whatever the voters know", () => {
  test('when it caches a lock, or has local waiters for a cached lock', async () => {
    const { world, a, b } = await meshOfThree({ linger: 60_000 });
    const first = a.acquire('x');
    await world.settle();
    void a.acquire('x');
    void a.acquire('x');
    await world.settle();
    const [here, there] = [a.query({ scope: 'mesh' }), b.query({ scope: 'mesh' })];
    expect((await world.run(here)).pending).toHaveLength(2);
    expect((await there).pending).toHaveLength(0);
    const cached = await world.run(a.acquire('y'));
    void cached.release();
    const later = await world.run(a.query({ scope: 'mesh', name: 'y' }));
    expect(later).toMatchObject({ held: [], pending: [] });
    expect((await first).held).toBe(true);
  });

  test('when no voter can respond', async () => {
    const { world, peer } = await onePeer(voterOptions('a', ['a', 'b', 'c']));
    void peer.acquire('x').catch(() => {});
    expect(await world.run(peer.query({ scope: 'mesh' }))).toMatchObject({
      pending: [{ name: 'x', clientId: 'a' }],
      unanswered: ['a', 'b', 'c'],
    });
  });
});

test("defaults to the whole mesh if the peer has queryScope: 'mesh'", async () => {
  const { world, a, b } = await meshOfThree({ queryScope: 'mesh' });
  await world.run(a.acquire('x'));
  await world.run(b.acquire('y'));
  const all = [b.locks.query(), b.query({ name: 'x' }), b.locks.query({ scope: 'local' })];
  await world.settle();
  const told = (await Promise.all(all)).map((each) => each.held.map(({ name }) => name).toSorted());
  expect(told).toEqual([['x', 'y'], ['x'], ['y']]);
});

test('lists at most 10,000 names per voter, and sets truncated if there are more', async () => {
  const { world, a, m } = await meshOf(['a', 'm']);
  const names = Array.from({ length: 250 }, (_, at) => `name ${at}`);
  for (let turn = 0; turn < 41; turn++) {
    void a.acquire(names.map((name) => `${name} of ${turn}`));
  }
  const all = m.query({ scope: 'mesh' });
  const one = m.query({ scope: 'mesh', name: 'name 0 of 40' });
  const [{ held: told, truncated }, { held: single }] = await world.run(Promise.all([all, one]));
  expect([told.length, truncated]).toEqual([10_000, true]);
  expect([single.length, (await one).truncated]).toEqual([1, false]);
});

test('is local by default, even when given a name', async () => {
  const { world, a, b } = await meshOfThree();
  await world.run(a.acquire('x'));
  await world.run(a.acquire('y'));
  void b.acquire('x');
  const { held: own } = await a.query({ name: 'y' });
  expect(own).toMatchObject([{ name: 'y', clientId: 'a' }]);
  expect(await b.query({ scope: 'local' })).toMatchObject({
    held: [],
    pending: [{ name: 'x', clientId: 'b' }],
    unanswered: [],
  });
});

test('rejects if the peer is closed before or during a mesh-wide query', async () => {
  const { world, a } = await meshOfThree();
  const asked = a.query({ scope: 'mesh' });
  const closing = a.close();
  await expect(asked).rejects.toThrow('Cannot query: the peer was closed');
  await world.run(closing);
  await expect(a.query({ scope: 'mesh' })).rejects.toBeInstanceOf(PeerClosedError);
  expect(await a.query()).toMatchObject({ held: [], pending: [] });
});
