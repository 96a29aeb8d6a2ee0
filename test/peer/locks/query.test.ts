/**
 * What a peer tells of the whole mesh: who holds, who waits, and who did not answer.
 */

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

test('tells of all peers who holds, and who waits, in the order in which they will', async () => {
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

test('tells since when, by this machine', async () => {
  const { world, a, b } = await meshOfThree();
  const before = Math.floor(world.wallAtZero + world.now);
  await world.run(a.acquire('x'));
  await world.advance(1_500);
  void b.acquire('x');
  const snapshot = await world.run(b.query({ scope: 'mesh' }));
  expect(snapshot.held).toMatchObject([{ since: before }]);
  expect(snapshot.pending).toMatchObject([{ since: before + 1_500 }]);
});

test('tells of what was released meanwhile nothing', async () => {
  const { world, a, b } = await meshOfThree();
  const lock = await world.run(a.acquire('x'));
  await lock.release();
  await world.settle();
  const answer = await world.run(b.query({ scope: 'mesh' }));
  expect(answer).toEqual({ held: [], pending: [], unanswered: [], truncated: false });
});

describe('names the voters that do not answer', () => {
  test('at once those that are out of reach', async () => {
    const { world, a, b } = await meshOfThree();
    const { token } = await world.run(b.acquire('x'));
    world.network.cut('a', 'c');
    await world.settle();
    const answer = await world.run(a.query({ scope: 'mesh' }));
    expect(answer).toMatchObject({ held: [{ clientId: 'b', token }], unanswered: ['c'] });
  });

  test('at once those whose link breaks meanwhile', async () => {
    const { world, a } = await meshOfThree();
    const asked = a.query({ scope: 'mesh' });
    world.network.cut('a', 'b');
    expect((await world.run(asked)).unanswered).toEqual(['b']);
  });

  test('after prepareTimeout those that are silent', async () => {
    const { world, a } = await meshOfThree();
    world.network.silence('a', 'b');
    const asked = a.query({ scope: 'mesh' });
    await world.advance(1_990);
    expect(await isSettled(world, asked)).toBe(false);
    expect((await world.run(asked, 20)).unanswered).toEqual(['b']);
  });
});

describe('asks about a name once at a time, for all who ask meanwhile', () => {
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

  test('and all of them reject when the peer is closed', async () => {
    const { a } = await meshOfThree();
    const asked = Array.from({ length: 3 }, () => a.query({ scope: 'mesh' }));
    void a.close();
    const outcomes = await Promise.allSettled(asked);
    expect(outcomes).toEqual(
      Array(3).fill({ status: 'rejected', reason: expect.any(PeerClosedError) }),
    );
  });
});

test('works alone, and from a peer that does not vote', async () => {
  const { world, a, m } = await meshOf(['a', 'm']);
  const { token } = await world.run(a.acquire('x'));
  for (const peer of [a, m]) {
    const answer = await world.run(peer.query({ scope: 'mesh' }));
    expect(answer).toMatchObject({ held: [{ clientId: 'a', token }], unanswered: [] });
  }
});

test('with replicas, asks the voters of one name, or all voters for all names', async () => {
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

describe('knows its own claims for certain, whatever voters know', () => {
  test('when it keeps a lock for itself, or waits for one that it keeps', async () => {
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

  test('when no voter can be asked', async () => {
    const { world, peer } = await onePeer(voterOptions('a', ['a', 'b', 'c']));
    void peer.acquire('x').catch(() => {});
    expect(await world.run(peer.query({ scope: 'mesh' }))).toMatchObject({
      pending: [{ name: 'x', clientId: 'a' }],
      unanswered: ['a', 'b', 'c'],
    });
  });
});

test("speaks for the mesh without being asked to, if the peer has queryScope: 'mesh'", async () => {
  const { world, a, b } = await meshOfThree({ queryScope: 'mesh' });
  await world.run(a.acquire('x'));
  await world.run(b.acquire('y'));
  const all = [b.locks.query(), b.query({ name: 'x' }), b.locks.query({ scope: 'local' })];
  await world.settle();
  const told = (await Promise.all(all)).map((each) => each.held.map(({ name }) => name).toSorted());
  expect(told).toEqual([['x', 'y'], ['x'], ['y']]);
});

test('names at most ten thousand of a voter, and says that there are more', async () => {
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

test('is local unless it says otherwise, also of one name', async () => {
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

test('rejects when the peer is closed, before or meanwhile', async () => {
  const { world, a } = await meshOfThree();
  const asked = a.query({ scope: 'mesh' });
  const closing = a.close();
  await expect(asked).rejects.toThrow('Cannot query: the peer was closed');
  await world.run(closing);
  await expect(a.query({ scope: 'mesh' })).rejects.toBeInstanceOf(PeerClosedError);
  expect(await a.query()).toMatchObject({ held: [], pending: [] });
});
