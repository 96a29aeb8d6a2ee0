/**
 * Semaphores under load: what a permit costs, who gets the next one, and how calls fail.
 */

import { describe, expect, test } from 'vitest';
import type { Peer } from '../../../src/peer/api/peer.ts';
import type { Permit, PermitOptions } from '../../../src/peer/api/semaphore.ts';
import { errorOf } from '../../support/waiting.ts';
import {
  framesFrom,
  isSettled,
  meshOf,
  meshOfThree,
  onePeer,
  type World,
} from '../../support/world.ts';

/** Requests permits, and returns a live list of them in the order of the grants. */
function ask(peer: Peer, permits: number, calls: number | readonly PermitOptions[]): Permit[] {
  const granted: Permit[] = [];
  for (const options of typeof calls === 'number' ? Array(calls).fill({}) : calls) {
    peer
      .semaphore('pool', permits)
      .acquire(options)
      .then(
        (permit) => granted.push(permit),
        () => {},
      );
  }
  return granted;
}

/** Counts the rounds that a peer begins from now on. */
function roundsOf(world: World, id: string): () => number {
  const frames = framesFrom(world, id);
  return () => {
    const messages = frames.flatMap((frame) => frame.messages);
    return new Set(messages.flatMap((it) => (it.type === 'prepare' ? it.round : []))).size;
  };
}

describe('a free permit', () => {
  test.each([1, 2, 1_024])('out of %i takes one round, as a lock does', async (permits) => {
    const { world, a } = await meshOfThree();
    const rounds = roundsOf(world, 'a');
    await (await world.run(a.semaphore('pool', permits).acquire())).release();
    await world.run(a.semaphore('pool', permits).tryAcquire());
    expect(rounds()).toBe(2);
  });

  test('is found in one round when three voters request permits concurrently', async () => {
    const { world, peers } = await meshOfThree();
    const rounds = roundsOf(world, 'b');
    const granted = peers.map((peer) => ask(peer, 99, 33));
    await world.settle();
    expect(new Set(granted.flat().map(({ slot }) => slot)).size).toBe(99);
    expect(rounds()).toBe(33);
  });

  test.each(['a', 'm'] as const)(
    'is found by %s among held permits, and its slot is remembered',
    async (id) => {
      const mesh = await meshOf(['a', 'b', 'c', 'm']);
      const { world, b } = mesh;
      const taken = ask(b, 100, 100);
      await world.settle();
      await taken.find(({ slot }) => slot === 77)?.release();
      const pool = mesh[id].semaphore('pool', 100);
      for (const take of [pool.tryAcquire, pool.acquire]) {
        const permit = await world.run(take());
        expect(permit?.slot).toBe(77);
        await permit?.release();
      }
      const rounds = roundsOf(world, id);
      await world.run(pool.acquire());
      expect(rounds()).toBe(1);
    },
  );

  test('is found although the voters of other slots are down', async () => {
    const { world, a } = await meshOf(['a', 'b', 'c'], { replicas: 1 });
    world.network.cut('a', 'b', 'c');
    await world.settle();
    for (const name of ['one', 'two', 'three', 'four']) {
      expect((await world.run(a.semaphore(name, 16).acquire())).held).toBe(true);
    }
  });
});

describe('under a backlog', () => {
  test('all permits are in use, and the peers take turns', async () => {
    const { world, peers } = await meshOfThree();
    const granted = peers.map((peer) => ask(peer, 40, 200));
    for (let turn = 0; turn < 7; turn++) {
      await world.settle();
      const held = granted.flat().filter((permit) => permit.held);
      expect(held).toHaveLength(40);
      for (const permit of held) void permit.release();
    }
    for (const { length } of granted) expect(length).toBeGreaterThanOrEqual(80);
  });

  test('the oldest call gets whichever permit is free first', async () => {
    const { world, a, b } = await meshOfThree();
    const taken = ask(b, 50, 50);
    await world.settle();
    const [first, second] = [a.semaphore('pool', 50).acquire(), a.semaphore('pool', 50).acquire()];
    await world.settle();
    expect(a.status().pending).toBe(2);
    await taken[31]?.release();
    expect((await world.run(first)).slot).toBe(taken[31]?.slot);
    expect(await isSettled(world, second)).toBe(false);
  });

  test('a higher permit count applies immediately, and each call obeys its own count', async () => {
    const { world, a } = await meshOfThree();
    const few = ask(a, 2, 6);
    await world.settle();
    const more = ask(a, 10, 20);
    await world.settle();
    expect([few.length, more.length]).toEqual([2, 8]);
    for (let turn = 0; turn < 6; turn++) {
      for (const permit of [...few, ...more]) void permit.release();
      await world.settle();
    }
    expect(few).toHaveLength(6);
    expect(few.filter(({ slot }) => slot >= 2)).toEqual([]);
  });

  test('each call gets its own maxHold', async () => {
    const { world, a, b } = await meshOfThree();
    const taken = ask(b, 2, 2);
    await world.settle();
    const granted = [100, 200, 300, undefined].map((maxHold) => ask(a, 2, [{ maxHold }]));
    await world.settle();
    for (const permit of taken) void permit.release();
    await world.advance(5_000);
    expect(granted.map(([permit]) => permit?.held)).toEqual([false, false, false, true]);
    expect(granted[2]?.[0]?.signal.reason).toMatchObject({ reason: 'max-hold' });
  });

  test('calls that each have a different maxHold are not starved by other calls', async () => {
    const { world, a, b } = await meshOfThree();
    const terms = Array.from({ length: 60 }, (_, at) => ({ maxHold: 60_000 + at }));
    const granted = [ask(b, 8, 60), ask(a, 8, terms)];
    for (let turn = 0; turn < 9; turn++) {
      await world.settle();
      for (const permit of granted.flat()) void permit.release();
    }
    expect(granted[1]?.length).toBeGreaterThanOrEqual(32);
  });

  test('a call with its own maxHold does not get stuck behind a long-held permit', async () => {
    const { world, peer } = await onePeer();
    const taken = ask(peer, 2, 2);
    const own = ask(peer, 2, [{}, {}, { maxHold: 60_000 }]);
    const others = ask(peer, 2, 20);
    await world.settle();
    // The claim with the maxHold is made for the first slot, which its next holder keeps.
    await taken[0]?.release();
    await taken[1]?.release();
    for (let turn = 0; turn < 5; turn++) {
      await world.settle();
      for (const permit of [...own.slice(1), ...others]) void permit.release();
    }
    expect(own).toHaveLength(3);
  });

  test.each([
    { slot: 'the first freed slot', keptCount: 0, passes: 1 },
    { slot: 'any other slot', keptCount: 1, passes: 2 },
  ])('$slot bypasses the oldest call only $passes time(s)', async ({ keptCount, passes }) => {
    const { world, peer } = await onePeer();
    const taken = ask(peer, 40, 40);
    await world.settle();
    // This call supplies the terms for the claims on the first slots, and then times out.
    ask(peer, 40, [{ timeout: 1 }]);
    const oldest = ask(peer, 40, [{ maxHold: 60_000 }]);
    const younger = ask(peer, 40, 100);
    await world.advance(1);
    for (const permit of taken.slice(0, keptCount + 1)) await world.run(permit.release());
    for (let turn = 0; turn < passes; turn++) await world.run(younger.at(-1)?.release());
    expect([oldest.length, younger.length]).toEqual([1, keptCount + passes]);
  });

  test('calls that time out or are aborted leave no claim', async () => {
    const { world, a, b } = await meshOfThree();
    ask(b, 40, 40);
    await world.settle();
    const abort = new AbortController();
    const aborted = errorOf(a.semaphore('pool', 40).acquire({ signal: abort.signal }));
    const late = errorOf(a.semaphore('pool', 40).acquire({ timeout: 500 }));
    expect(await world.run(late, 500)).toMatchObject({
      code: 'ERR_LOCK_TIMEOUT',
      timeout: 500,
      ahead: 2,
      message: expect.stringMatching(
        /^Cannot acquire a permit from "pool": not granted within 500/,
      ),
    });
    abort.abort('enough');
    expect(await world.run(aborted)).toBe('enough');
    expect((await world.run(b.query({ scope: 'mesh' }))).pending).toEqual([]);
  });

  test('calls beyond claimsMax fail, and later calls are served', async () => {
    const { world, a } = await meshOfThree({ limits: { claimsMax: 5 } });
    const call = () => a.semaphore('pool', 20).request(() => 'served');
    const calls = Array.from({ length: 50 }, () => call().catch(({ code }) => code));
    const answers = new Set(await world.run(Promise.all(calls)));
    expect(answers).toEqual(new Set(['served', 'ERR_OVERLOADED']));
    expect(await world.run(call())).toBe('served');
  });
});

describe('non-blocking calls on a full semaphore', () => {
  test('share one search', async () => {
    const { world, a, b } = await meshOfThree();
    ask(b, 100, 100);
    await world.settle();
    const rounds = roundsOf(world, 'a');
    const tries = Array.from({ length: 50 }, () => a.semaphore('pool', 100).tryAcquire());
    expect(new Set(await world.run(Promise.all(tries)))).toEqual(new Set([null]));
    expect(rounds()).toBe(50 + 100);
  });

  test('request no permit that their own peer holds, except for the first attempt', async () => {
    const { world, a } = await meshOfThree();
    ask(a, 100, 100);
    await world.settle();
    const rounds = roundsOf(world, 'a');
    const error = await world.run(errorOf(a.semaphore('pool', 100).acquire({ timeout: 0 })));
    expect(error).toMatchObject({ code: 'ERR_LOCK_TIMEOUT', timeout: 0 });
    expect(rounds()).toBe(1);
  });

  test('fail with ERR_PEER_CLOSED if their peer closes before they end', async () => {
    const { world, peer } = await onePeer();
    ask(peer, 50, 50);
    await world.settle();
    const tried = errorOf(peer.semaphore('pool', 50).tryAcquire());
    await world.run(peer.close());
    expect(await tried).toMatchObject({ code: 'ERR_PEER_CLOSED' });
  });
});

test.each(['cut', 'silence'] as const)(
  'after a network %s, all calls fail as quickly as a lock request does',
  async (fault) => {
    const { world, a } = await meshOfThree();
    world.network[fault]('a', 'b', 'c');
    const pool = a.semaphore('pool', 5);
    const short = errorOf(pool.acquire({ timeout: 300 }));
    const calls = Array.from({ length: 100 }, (_, at) =>
      at % 2 ? pool.acquire() : pool.tryAcquire(),
    );
    const errors = Promise.all([a.acquire('lock'), ...calls].map(errorOf));
    expect(await world.run(short, 300)).toMatchObject({
      timeout: 300,
      message: expect.stringContaining('No quorum'),
    });
    for (const error of await world.run(errors, 1_710)) {
      expect(error).toMatchObject({ code: 'ERR_NO_QUORUM' });
    }
  },
);

test('each call has its own quorum timeout, and is served if the quorum returns', async () => {
  const { world, a } = await meshOfThree();
  world.network.silence('a', 'b', 'c');
  const calls: Promise<unknown>[] = [];
  for (const pauseMs of [1_000, 800, 1_150]) {
    calls.push(
      a
        .semaphore('pool', 5)
        .request(() => 'served')
        .catch(({ code }) => code),
    );
    await world.advance(pauseMs);
  }
  const settled = () => Promise.all(calls.map((call) => isSettled(world, call)));
  expect(await settled()).toEqual([true, false, false]);
  await world.advance(60);
  expect(await settled()).toEqual([true, true, false]);
  world.network.mend('a', 'b', 'c');
  expect(await world.run(Promise.all(calls))).toEqual(['ERR_NO_QUORUM', 'ERR_NO_QUORUM', 'served']);
});

test('with replicas, tryAcquire() without any quorum waits for at most two timeouts', async () => {
  const { world, a } = await meshOf(['a', 'b', 'c', 'd', 'e'], { replicas: 3 });
  world.network.cut('a', 'b', 'c', 'd', 'e');
  const tried = errorOf(a.semaphore('pool', 100).tryAcquire());
  expect(await world.run(tried, 4_050)).toMatchObject({ code: 'ERR_NO_QUORUM' });
});

test('request() takes its options after the callback', async () => {
  const { world, peer } = await onePeer();
  const pool = peer.semaphore('pool', 1);
  const work = () => 'ran';
  expect(await world.run(pool.request(work, { timeout: 50 }))).toBe('ran');
  await world.run(pool.acquire());
  const late = errorOf(pool.request(work, { timeout: 50 }));
  expect(await world.run(late, 50)).toMatchObject({ timeout: 50 });
});
