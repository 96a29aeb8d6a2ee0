/** One caller runs the work, and all callers get its result (rule 15.9). */

import { expect, test, vi } from 'vitest';
import type { TraceRecord } from '../../../src/peer/api/trace-record.ts';
import { Tracer } from '../../../src/peer/trace/tracer.ts';
import { errorOf } from '../../support/waiting.ts';
import { framesFrom, meshOf, meshOfThree, onePeer } from '../../support/world.ts';
import { partsOf } from '../change-world.ts';
import { lease, threeWithJob } from './job-world.ts';

const never = (): Promise<never> => new Promise(() => {});

test('callers on all peers share one run, even without keep', async () => {
  const { world, peers } = await meshOfThree();
  const work = vi.fn(async () => 'token');
  const calls = [...peers, ...peers].map((peer) => peer.runOnce('x', work));
  expect(await world.run(Promise.all(calls))).toEqual(Array(6).fill('token'));
  expect(work).toHaveBeenCalledTimes(1);
  await world.run(peers[1].runOnce('x', work));
  expect(work).toHaveBeenCalledTimes(2);
});

test('the result outlives its instance, until keep has passed', async () => {
  const { world, a, b, c } = await meshOfThree();
  const keep = 60_000;
  await world.run(a.runOnce('x', () => 'first', { keep }));
  await world.run(a.close());
  await world.advance(keep - 10);
  expect(await world.run(b.runOnce('x', () => 'second', { keep }))).toBe('first');
  await world.advance(20);
  expect(await world.run(b.runOnce('x', () => 'second', { keep }))).toBe('second');
  await world.advance(20);
  expect(await world.run(c.runOnce('x', () => 'third', { keep: 10 }))).toBe('third');
});

test('a peer that has the result sends no message', async () => {
  const { world, a } = await meshOfThree();
  await world.run(a.runOnce('x', () => 1, { keep: 1_000 }));
  const frames = framesFrom(world, 'a');
  expect([await world.run(a.runOnce('x', () => 2, { keep: 1_000 })), frames]).toEqual([1, []]);
});

test.each([
  [undefined],
  [null],
  [2n ** 60n],
  ['ü'.repeat(32_000)],
  [{ at: new Date(5), set: new Set([1]), map: new Map([[1, { a: [undefined] }]]) }],
  [{ bytes: Buffer.from('ab'), typed: Uint8Array.of(1, 2) }],
])('other peers get an equal value (%#)', async (result) => {
  const { world, a, b } = await meshOfThree();
  await world.run(a.runOnce('x', () => result, { keep: 1_000 }));
  expect(await world.run(b.runOnce('x', never, { keep: 1_000 }))).toStrictEqual(result);
});

test.each([
  ['x'.repeat(70_000), /the result is 7000\d bytes, but the limit is 65536/],
  [{ refresh: () => {} }, /result.refresh would not be preserved/],
  [new (class Token {})(), /: result would not be preserved/],
])(
  'a result that cannot be shared is returned to its caller, with a warning (%#)',
  async (result, why) => {
    const { world, a, b } = await meshOfThree();
    const onWarning = vi.fn();
    a.on('warning', onWarning);
    expect(await world.run(a.runOnce('x', () => result, { keep: 1_000 }))).toBe(result);
    expect(onWarning.mock.calls).toMatchObject([
      [{ type: 'run-once', message: expect.stringMatching(why) }],
    ]);
    expect(await world.run(b.runOnce('x', () => 'again', { keep: 1_000 }))).toBe('again');
  },
);

test('if the work throws, only its caller gets the error, and the next one retries', async () => {
  const { world, a, b } = await meshOfThree();
  const failed = errorOf(a.runOnce('x', () => Promise.reject(new Error('no network'))));
  const work = vi.fn(() => 'token');
  const others = [a.runOnce('x', work), b.runOnce('x', work), a.runOnce('x', work)];
  expect(await world.run(Promise.all(others))).toEqual(Array(3).fill('token'));
  expect([String(await failed), work.mock.calls.length]).toEqual(['Error: no network', 1]);
});

test('if the instance that runs the work crashes, the next caller runs it', async () => {
  const { world, a, b } = await meshOfThree();
  void a.runOnce('x', never).catch(() => {});
  await world.settle();
  const next = b.runOnce('x', (lock) => lock.name);
  world.network.crash('a');
  expect(await world.run(next, lease + 100)).toBe('x');
});

test.each([
  [50, 'old'],
  [110, 'new'],
])('a one-lease wait extends keep only by clock drift: %i ms late gets %s', async (ms, value) => {
  const { world, a, c, m } = await meshOf(['a', 'b', 'c', 'm'], { maxClockDrift: 0.01 });
  const keep = 1_000;
  await world.run(c.runOnce('x', () => 'old', { keep }));
  await world.advance(keep + ms);
  void a.runOnce('x', never).catch(() => {});
  await world.settle();
  world.network.crash('a');
  const next = m.runOnce('x', () => 'new', { keep });
  expect(await world.run(next, lease + 100)).toBe(value);
});

test('a waiter whose machine is suspended still gets the result', async () => {
  const { world, a, b, job } = await threeWithJob();
  const finish = job.holdWork();
  void a.runOnce('x', async () => job.work());
  await world.settle();
  const waiter = b.runOnce('x', () => 'again');
  await world.settle();
  finish();
  // Only b's monotonic clock stops, so by that clock the result is older than b's call.
  const { runtime } = partsOf(b);
  const start = runtime.monotonic();
  await world.step();
  vi.spyOn(runtime, 'monotonic').mockReturnValue(start);
  world.stall(500);
  expect(await world.run(waiter)).toBeUndefined();
});

test("a signal cancels only its own caller's wait", async () => {
  const { world, a, b, job } = await threeWithJob();
  const finish = job.holdWork();
  void a.runOnce('x', async () => job.work());
  await world.settle();
  const stop = new AbortController();
  const { signal } = stop;
  const calls = [{ signal }, {}, { signal }].map((options) => b.runOnce('x', never, options));
  const results = Promise.allSettled(calls);
  stop.abort();
  await world.settle();
  finish();
  const states = (await world.run(results)).map(({ status }) => status);
  expect(states).toEqual(['rejected', 'fulfilled', 'rejected']);
});

test('work that waits for its own name fails instead of hanging', async () => {
  const { world, peer } = await onePeer();
  const nested = errorOf(peer.runOnce('x', () => peer.runOnce('x', () => 1)));
  expect(await world.run(nested, 2 * lease)).toMatchObject({ code: 'ERR_REENTRANT' });
});

test('two calls on one peer that wait for each other fail as a deadlock', async () => {
  const { world, peer } = await onePeer();
  const nest = (outer: string, inner: string) =>
    peer.runOnce(outer, async () => {
      await new Promise(setImmediate);
      return peer.runOnce(inner, () => 1);
    });
  const both = await world.run(Promise.allSettled([nest('x', 'y'), nest('y', 'x')]), 2 * lease);
  expect(both).toMatchObject([{ value: 1 }, { reason: { code: 'ERR_DEADLOCK' } }]);
});

test("a caller that joins a long wait checks the result's age as of its own call", async () => {
  const { world, a, b, job } = await threeWithJob();
  await world.run(a.runOnce('x', () => 'old', { keep: 1_000 }));
  const finish = job.holdWork();
  const fail = async () => Promise.reject(await job.work());
  void a.runOnce('x', fail).catch(() => {});
  await world.advance(500);
  const early = b.runOnce('x', never, { keep: 1_000 });
  await world.advance(5_000);
  const late = b.runOnce('x', () => 'new', { keep: 1_000 });
  finish();
  expect(await world.run(Promise.all([early, late]))).toEqual(['old', 'new']);
});

test('an object without a prototype, and -0, count as plain data', async () => {
  const { world, a, b } = await meshOfThree();
  await world.run(a.runOnce('x', () => ({ __proto__: null, zero: -0 }), { keep: 1_000 }));
  expect(await world.run(b.runOnce('x', never, { keep: 1_000 }))).toEqual({ zero: 0 });
});

test('all callers on a peer without a quorum fail together', async () => {
  const { world, a } = await meshOfThree();
  world.network.cut('a', 'b', 'c');
  const errors = Promise.all([1, 2, 3].map(() => errorOf(a.runOnce('x', never))));
  expect(await world.run(errors, 2_100)).toMatchObject(Array(3).fill({ code: 'ERR_NO_QUORUM' }));
});

test.each([
  [['', never], 'a name must be 1 to 1024 bytes'],
  [['x', 'work'], 'the "work" argument must be a function, received "work"'],
  [
    ['x', never, { keep: -1 }],
    'the "keep" option must be a non-negative number of milliseconds, received -1',
  ],
  [
    ['x', never, { ttl: 5 }],
    'unknown option "ttl". Did you mean keep? Valid options: holding, keep, maxHold, signal',
  ],
])('invalid arguments are rejected (%#)', async (args, why) => {
  const { peer } = await onePeer();
  const call = peer.runOnce(...(args as Parameters<typeof peer.runOnce>));
  await expect(call).rejects.toThrow(`Cannot run once: ${why}`);
});

test('each caller that waits gets its own copy', async () => {
  const { world, peer } = await onePeer();
  const take = async () => (await peer.runOnce('x', () => [1, 2, 3])).shift();
  expect(await world.run(Promise.all([take(), take(), take()]))).toEqual([1, 1, 1]);
});

test('a failure wakes only the next waiter', async () => {
  const { world, peer } = await onePeer();
  const { signal } = new AbortController();
  const listens = vi.spyOn(signal, 'addEventListener');
  const fail = () => errorOf(peer.runOnce('x', () => Promise.reject(new Error('down'))));
  const failures = Array.from({ length: 20 }, fail);
  const checks = vi.spyOn(signal, 'throwIfAborted');
  const last = peer.runOnce('x', () => 'up', { signal });
  expect(await world.run(Promise.all(failures).then(() => last))).toBe('up');
  expect(listens.mock.calls.length + checks.mock.calls.length).toBeLessThan(10);
});

test('a result ages while its write waits for the voters', async () => {
  const { world, a } = await meshOfThree();
  const first = a.runOnce('x', () => world.network.silence('a', 'b', 'c'), { keep: 500 });
  await world.advance(1_000);
  const late = a.runOnce('x', () => 'new', { keep: 500 });
  world.network.mend('a', 'b', 'c');
  expect(await world.run(Promise.all([first, late]))).toEqual([undefined, 'new']);
});

test("a result ages while other work blocks the reader's event loop", async () => {
  const { world, a, m } = await meshOf(['a', 'b', 'c', 'm']);
  await world.run(
    Promise.all([a.runOnce('x', () => 'old', { keep: 500 }), m.runOnce('y', () => 1)]),
  );
  await world.advance(1_000);
  void m.runOnce('z', () => world.stall(2_000));
  void m.runOnce('y', () => world.stall(2_000));
  expect(await world.run(m.runOnce('x', () => 'new', { keep: 500 }))).toBe('new');
});

/** A mesh in which member m and voter c have cached the result `old`. */
async function withKeptResult() {
  const mesh = await meshOf(['a', 'b', 'c', 'm']);
  const get = (peer: typeof mesh.a, text = 'new') => peer.runOnce('x', () => text, { keep: 1e6 });
  for (const peer of [mesh.m, mesh.c]) await mesh.world.run(get(peer, 'old'));
  await mesh.world.advance(100);
  return { ...mesh, get };
}

test.each(['m', 'c'] as const)('%s drops its copy even if it misses the update', async (id) => {
  const { world, a, get, [id]: peer } = await withKeptResult();
  world.network.cut('c', 'a');
  await world.run(a.runOnce('x', () => 'short'));
  await world.advance(1_000);
  expect(await world.run(get(peer))).toBe('new');
});

test('frequent calls never wait for unresponsive voters; a rare call waits 250 ms', async () => {
  const { world, m, get } = await withKeptResult();
  world.network.silence('m', 'a', 'b', 'c');
  for (let count = 0; count < 10; count++) {
    expect(await world.run(get(m))).toBe('old');
    await world.advance(240);
  }
  await world.advance(1_000);
  expect(await world.run(get(m), 250)).toBe('old');
});

test('a cached result is returned without waiting for running work or a quorum', async () => {
  const { world, a, m, get } = await withKeptResult();
  void a.runOnce('x', never).catch(() => {});
  await world.advance(1_000);
  expect(await world.run(get(m))).toBe('old');
  world.network.cut('m', 'a', 'b');
  await world.advance(1_000);
  expect(await world.run(get(m))).toBe('old');
});

test('a trace does not show the result', async () => {
  const records: TraceRecord[] = [];
  const sink = { onTrouble() {}, take: (it: TraceRecord) => records.push(it), async close() {} };
  const { world, a, b } = await meshOfThree({}, { watcher: new Tracer(sink) });
  await world.run(Promise.all([a, b].map((peer) => peer.runOnce('x', () => 'secret'))));
  const values = JSON.stringify(records).match(/"value":"[^"]*"/g);
  expect(new Set(values)).toEqual(new Set(['"value":"************"']));
});

test('an error reports the name that the caller passed', async () => {
  const { peer } = await onePeer({ limits: { claimsMax: 1 } });
  await peer.acquire('other');
  const error = await errorOf(peer.runOnce('x', never));
  expect(error).toMatchObject({ code: 'ERR_OVERLOADED', names: ['x'] });
});

test('a call that started before a drain does not get a replaced result', async () => {
  const { world, a, m } = await meshOf(['a', 'b', 'c', 'm']);
  const token = (peer: typeof a, value: string, keep: number) =>
    peer.runOnce('x', () => value, { keep });
  await world.run(token(m, 'revoked', 1e6), 100);
  await world.advance(100_000);
  await world.run(token(a, 'new', 90_000), 100);
  const [call] = [token(m, 'third', 1e6), m.close({ drain: 5_000 })];
  expect(await world.run(call, 1_000)).toBe('new');
});

test('local waiters get non-enumerable properties, and other peers get only the data', async () => {
  const { world, a, b } = await meshOfThree();
  const onWarning = vi.fn();
  a.on('warning', onWarning);
  const result = { grant: Object.defineProperty({ id: 1 }, 'claims', { value: () => 'own' }) };
  const lock = await world.run(a.acquire('outer'));
  const calls = [[], [], [lock]].map((holding) => {
    return a.runOnce('x', () => result, { holding, keep: 1_000 });
  });
  for (const got of await world.run(Promise.all(calls))) expect(got).toBe(result);
  expect(await world.run(b.runOnce('x', never, { keep: 1_000 }))).toEqual({ grant: { id: 1 } });
  expect(onWarning.mock.calls).toMatchObject([
    [{ type: 'run-once', message: expect.stringContaining('result.grant.claims') }],
  ]);
});

test.each(['meta', Symbol('meta')])('each waiter gets its own copy of a hidden %s', async (key) => {
  const { world, a } = await meshOfThree();
  const rowsOf = () => [{ at: new Date(0), tags: new Set(['a']), bytes: Buffer.from('a') }];
  const metaOf = () => [{ parse: String }];
  const query = vi.fn(() => Object.defineProperty(rowsOf(), key, { value: metaOf() }));
  const lock = await world.run(a.acquire('outer'));
  const calls = [[], [], [], [lock]].map(async (holding) => {
    const rows = await a.runOnce('x', query, { holding, keep: 1_000 });
    expect([...rows]).toEqual(rowsOf());
    expect(Object.getOwnPropertyDescriptor(rows, key)).toMatchObject({
      enumerable: false,
      value: metaOf(),
    });
    const row = rows.pop();
    row?.at.setTime(1);
    row?.tags.clear();
    row?.bytes.fill(0);
    Reflect.get(rows, key).pop();
  });
  await world.run(Promise.all(calls));
  expect(query).toHaveBeenCalledOnce();
});

test.each([{ recordsMax: 20 }, { recordBytesMax: 80_000 }])(
  'results leave room for jobs, and a voter warns before it is full (%o)',
  async (limits) => {
    const { world, a, b, job } = await threeWithJob({ limits });
    const log: string[] = [];
    b.on('warning', ({ type }) => log.push(type));
    for (let user = 0; user < 25; user++) {
      const call = a.runOnce(`${user}`, () => 'x'.repeat(3_000), { keep: 1e6 });
      log.push(await world.run(call.then(() => 'kept').catch(({ code }) => code)));
    }
    expect(log.join()).toMatch(/^(kept,)+run-once,(kept,)+(ERR_OVERLOADED,?)+$/);
    expect(await job.fire([a, b], 'today')).toBe(1);
    const work = vi.fn();
    b.schedule('scheduled', 1_000, work);
    await world.advance(1_500);
    expect(work).toHaveBeenCalled();
  },
);
