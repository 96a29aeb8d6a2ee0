/** `close({ drain })`: the calls that a peer still serves before it closes. */

import { expect, test } from 'vitest';
import { PeerClosedError } from '../../../src/peer/api/errors.ts';
import { errorOf, gate, untilAborted } from '../../support/waiting.ts';
import { isSettled, meshOfThree } from '../../support/world.ts';

const drain = 10_000;

test('a waiting claim is granted, and the peer closes once the last lock is released', async () => {
  const { world, a, b } = await meshOfThree();
  const theirs = b.acquire('x');
  await world.settle();
  const waiting = a.acquire('x');
  await world.settle();
  const closed = a.close({ drain });
  await expect(a.acquire('free')).rejects.toBeInstanceOf(PeerClosedError);
  await world.advance(1_000);
  expect([await isSettled(world, waiting), a.status().pending]).toEqual([false, 1]);
  await (await theirs).release();
  const lock = await world.run(waiting);
  expect([lock.held, await isSettled(world, closed)]).toEqual([true, false]);
  await lock.release();
  await world.run(closed);
  expect(lock.signal.aborted).toBe(false);
  expect(a.status()).toMatchObject({ held: 0, pending: 0, state: 'closed' });
});

test('peer.closing aborts when the drain starts, and cancels only calls that use it', async () => {
  const { world, a } = await meshOfThree();
  const lock = await world.run(a.acquire('x', { signal: a.closing }));
  const impatient = errorOf(a.acquire('x', { signal: a.closing }));
  const patient = a.acquire('x');
  void a.close({ drain });
  expect(a.closing.reason).toBeInstanceOf(PeerClosedError);
  expect(await world.run(impatient)).toBe(a.closing.reason);
  expect([lock.held, lock.signal.aborted]).toEqual([true, false]);
  await lock.release();
  expect((await world.run(patient)).held).toBe(true);
});

test.each([0, drain])('a peer.closing listener can release a lock (drain %i)', async (ms) => {
  const { world, a } = await meshOfThree();
  const lock = await world.run(a.acquire('x'));
  a.closing.addEventListener('abort', () => void lock.release());
  await world.run(a.close({ drain: ms }));
  expect([lock.held, lock.signal.aborted]).toEqual([false, false]);
});

test('work that outlasts the drain gets an error that does not report a release', async () => {
  const { world, a, b } = await meshOfThree();
  const failed = errorOf(a.locks.request('x', () => new Promise(() => {})));
  await world.run(a.close({ drain: 100 }), 1_200);
  expect(await failed).toMatchObject({ message: 'Cannot keep "x": the peer was closed' });
  expect(await world.run(b.tryAcquire('x'))).toBeNull();
});

test('queued claims for the same lock all finish while their peer drains', async () => {
  const { world, a, b } = await meshOfThree({ linger: 5_000 });
  const order: string[] = [];
  const calls = ['a1', 'a2', 'b1', 'a3'].map((call) => {
    return (call.startsWith('a') ? a : b).locks.request('x', async () => {
      order.push(call);
      await new Promise((resolve) => world.runtime('').setTimer(100, () => resolve(null)));
    });
  });
  await world.settle();
  const closed = a.close({ drain });
  await world.run(Promise.all(calls), 1_000);
  await closed;
  expect(order.toSorted()).toEqual(['a1', 'a2', 'a3', 'b1']);
});

test('calls that are queued for a permit finish, and new calls are rejected', async () => {
  const { world, a } = await meshOfThree();
  const semaphore = a.semaphore('cards', 1);
  let done = 0;
  const calls = Array.from({ length: 12 }, async () => {
    const permit = await semaphore.acquire();
    done += 1;
    await permit.release();
  });
  const closed = a.close({ drain });
  await expect(semaphore.acquire()).rejects.toBeInstanceOf(PeerClosedError);
  await world.run(Promise.all(calls));
  await closed;
  expect(done).toBe(12);
});

test('when the drain times out, waiting calls reject and holders are aborted', async () => {
  const { world, a, b } = await meshOfThree();
  const locks = [await world.run(a.acquire('own')), await world.run(b.acquire('theirs'))];
  const calls = [a.acquire('theirs'), a.semaphore('cards', 1).acquire()];
  for (let more = 0; more < 8; more++) calls.push(a.semaphore('cards', 1).acquire());
  const results = Promise.allSettled(calls);
  await world.settle();
  const closed = a.close({ drain });
  await world.advance(drain - 1);
  expect(locks.map(({ held }) => held)).toEqual([true, true]);
  await world.advance(1);
  expect(locks.map(({ held }) => held)).toEqual([false, true]);
  expect(locks[0]?.signal.reason).toBeInstanceOf(PeerClosedError);
  const codes = (await results).map((result) => {
    return result.status === 'rejected' ? result.reason.code : 'granted';
  });
  expect(codes).toEqual(['ERR_PEER_CLOSED', 'granted', ...Array(8).fill('ERR_PEER_CLOSED')]);
  for (const lock of [locks[0], await calls[1]]) void lock?.release();
  await world.run(closed);
});

test('a drain does not wait for a claim that has timed out or been aborted', async () => {
  const { world, a, b } = await meshOfThree();
  await world.run(b.acquire('x'));
  const stop = new AbortController();
  const calls = [a.acquire('x', { timeout: 1_000 }), a.acquire('x', { signal: stop.signal })];
  const results = Promise.allSettled(calls);
  const closed = a.close({ drain });
  await world.advance(1_000);
  expect(await isSettled(world, closed)).toBe(false);
  stop.abort();
  expect(await isSettled(world, closed)).toBe(true);
  expect((await results).map(({ status }) => status)).toEqual(['rejected', 'rejected']);
});

test("close() aborts a leader, waits for its work, and ends its peer's campaigns", async () => {
  const { world, a, b } = await meshOfThree();
  const log: string[] = [];
  const { opened, open } = gate();
  const work =
    (name: string) =>
    async ({ signal }: { signal: AbortSignal }) => {
      log.push(`${name} begins`);
      if (!signal.aborted) {
        await untilAborted(signal);
      }
      log.push(`${name} is told`);
      await opened;
      log.push(`${name} ends`);
    };
  const leads = a.elect('chief').run(work('a'));
  await world.settle();
  const waits = a.elect('chief').run(work('a again'));
  const next = b.elect('chief').run(work('b'));
  await world.settle();
  const closed = a.close({ drain });
  expect(await isSettled(world, waits)).toBe(true);
  expect(log).toEqual(['a begins', 'a is told']);
  expect(await isSettled(world, Promise.race([closed, leads]))).toBe(false);
  open();
  await world.run(Promise.all([closed, leads, waits]), 1_000);
  expect(log).toEqual(['a begins', 'a is told', 'a ends', 'b begins']);
  void b.close();
  await world.run(next, 1_000);
});

test('an infinite drain does not wait for the locks of the job that started it', async () => {
  const { world, a } = await meshOfThree();
  const job = a.singleton('x', () => a.close({ drain: Infinity }), {
    per: 'id',
    remember: 10_000,
    overlap: false,
  });
  void job('today').catch(() => {});
  await world.advance(2_000);
  expect(a.status().state).toBe('closed');
});
