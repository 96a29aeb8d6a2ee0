/** Callers of one peer that share a round on a hot lock (rule 5.9). */

import { expect, test } from 'vitest';
import type { Peer } from '../../src/peer/api/peer.ts';
import { isSettled, meshOfThree } from '../harness/world.ts';

/** A mesh in which x is hot at a. The clock stands, so x stays hot. */
async function hotMesh() {
  const mesh = await meshOfThree({ allowSteal: true });
  const use = () => mesh.a.locks.request('x', () => {});
  await mesh.world.run(Promise.all([use(), use()]));
  return mesh;
}

/** Takes x so many times, and notes each grant. */
async function loop(peer: Peer, times: number, grants: { id: string; token: number }[]) {
  for (let left = times; left > 0; left -= 1) {
    const lock = await peer.acquire('x');
    grants.push({ id: peer.id, token: lock.token });
    void lock.release();
  }
}

test('callers that ask again at once do not keep a hot lock from another peer', async () => {
  const { world, a, b } = await hotMesh();
  const first = await world.run(b.acquire('x'));
  const grants: { id: string; token: number }[] = [];
  const loops = [loop(a, 3, grants), loop(a, 3, grants), loop(a, 3, grants)];
  await world.settle();
  loops.push(loop(b, 2, grants));
  await world.run(Promise.all([first.release(), ...loops]));
  expect(grants.map(({ id }) => id).join('')).toBe('aaabaaabaaa');
  const tokens = grants.map(({ token }) => token);
  expect(tokens).toEqual([...new Set(tokens)].sort((one, other) => one - other));
});

test.each([4, 9])('no claim passes a claim that is 10 ms older (steps of %i ms)', async (ms) => {
  const { world, a, b, c } = await hotMesh();
  const use = () => b.locks.request('x', () => {});
  await world.run(Promise.all([use(), use()]));
  const holder = await world.run(c.acquire('x'));
  const asked: number[] = [];
  const ask = (peer: Peer, at = world.now) => peer.locks.request('x', () => asked.push(at));
  const calls = [ask(b), ask(b)];
  for (let left = 2; left > 0; left -= 1) {
    await world.advance(ms);
    calls.push(ask(a));
  }
  await world.run(Promise.all([holder.release(), ...calls]));
  const leads = asked.map((at, index) => at - Math.min(...asked.slice(index)));
  expect(Math.max(...leads)).toBeLessThanOrEqual(10);
});

test('a batch needs no network for its hand-overs, but ends with its tokens', async () => {
  const { world, a } = await hotMesh();
  const calls = Array.from({ length: 11 }, () => a.acquire('x'));
  await world.settle();
  world.network.silence('a', 'b', 'c');
  for (const call of calls.slice(0, 10)) await world.run((await world.run(call)).release());
  expect(await isSettled(world, Promise.all(calls))).toBe(false);
});

test('a claim in a batch is granted although the first claim gives up', async () => {
  const { world, a, b } = await hotMesh();
  const holder = await world.run(b.acquire('x'));
  const stop = new AbortController();
  const first = a.acquire('x', { signal: stop.signal });
  const second = a.acquire('x');
  stop.abort(new Error('gave up'));
  await expect(first).rejects.toThrow('gave up');
  await world.run(holder.release());
  expect((await world.run(second)).held).toBe(true);
});

test('a steal ends the holder of a batch, and goes before the rest of that batch', async () => {
  const { world, a, b } = await hotMesh();
  const [first, second] = [a.acquire('x'), a.acquire('x')];
  const holder = await world.run(first);
  const stolen = await world.run(b.acquire('x', { steal: true }));
  expect([holder.held, await isSettled(world, second)]).toEqual([false, false]);
  await world.run(stolen.release());
  expect((await world.run(second)).token).toBeGreaterThan(stolen.token);
});

test('other peers see the exact token of a hot lock that no batch shares', async () => {
  const { world, a, b } = await hotMesh();
  const { token } = await world.run(a.acquire('x'));
  const { held } = await world.run(b.query({ scope: 'mesh' }));
  expect(held).toMatchObject([{ clientId: 'a', token }]);
});
