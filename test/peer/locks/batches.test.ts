/** Batches: callers on one peer that share a round on a hot lock (rule 5.9). */

import { expect, test } from 'vitest';
import type { AcquireOptions } from '../../../src/peer/api/lock.ts';
import type { Peer } from '../../../src/peer/api/peer.ts';
import { framesFrom, isSettled, meshOf, meshOfThree, type World } from '../../support/world.ts';

/** Makes x hot at a peer. It stays hot until the test lets time pass. */
async function heat(world: World, peer: Peer) {
  const use = () => peer.locks.request('x', () => {});
  await world.run(Promise.all([use(), use()]));
}

/** A mesh in which x is hot at a. */
async function hotMesh() {
  const mesh = await meshOfThree({ allowSteal: true });
  await heat(mesh.world, mesh.a);
  return mesh;
}

/** How many tokens a new claim on x reserves; 0 if the claim sends no PREPARE. */
async function tokensReserved(world: World, peer: Peer, options: AcquireOptions = {}) {
  const frames = framesFrom(world, peer.id);
  void peer.acquire('x', options);
  await world.settle();
  const prepare = frames.flatMap(({ messages }) => messages).find((it) => it.type === 'prepare');
  return prepare === undefined ? 0 : prepare.token - prepare.ticket + 1;
}

/** Acquires and releases x repeatedly, and records each grant. */
async function loop(peer: Peer, times: number, grants: { id: string; token: number }[]) {
  for (let left = times; left > 0; left -= 1) {
    const lock = await peer.acquire('x');
    grants.push({ id: peer.id, token: lock.token });
    void lock.release();
  }
}

test('callers that immediately reacquire a hot lock do not starve a different peer', async () => {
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

test.each([4, 9])('no claim overtakes one that is over 10 ms older (%i ms steps)', async (ms) => {
  const { world, a, b, c } = await hotMesh();
  await heat(world, b);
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

test('a batch hands off the lock without messages until its tokens run out', async () => {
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

test("a steal takes the lock from a batch's holder, ahead of the rest of the batch", async () => {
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

test.each([{ mode: 'shared' }, { maxHold: 500 }, { timeout: 500 }] as const)(
  'a claim with %o opens no batch',
  async (options) => {
    const { world, a } = await hotMesh();
    expect(await tokensReserved(world, a, options)).toBe(1);
  },
);

test('no batch opens while a voter is missing', async () => {
  const { world, a, c } = await hotMesh();
  await world.run(c.close());
  expect(await tokensReserved(world, a)).toBe(1);
});

test('no batch opens if there is only one voter', async () => {
  const { world, m } = await meshOf(['a', 'm']);
  await heat(world, m);
  expect(await tokensReserved(world, m)).toBe(1);
});

test('a claim behind the last holder of a batch opens the next batch immediately', async () => {
  const { world, a } = await hotMesh();
  await world.run(a.acquire('x'));
  expect(await tokensReserved(world, a)).toBe(10);
});
