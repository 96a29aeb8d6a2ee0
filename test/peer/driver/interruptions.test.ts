/**
 * When a lock is lost although the network works, the error names the process pause or clock jump.
 */

import { expect, test, vi } from 'vitest';
import type { Lock } from '../../../src/peer/api/lock.ts';
import type { Peer } from '../../../src/peer/api/peer.ts';
import { errorOf } from '../../support/waiting.ts';
import { meshOfThree, onePeer } from '../../support/world.ts';

async function hold(maxHold?: number) {
  const { world, a } = await meshOfThree();
  return { world, lock: await world.run(a.acquire('x', { maxHold })) };
}

function lossOf(lock: Lock): unknown {
  try {
    lock.throwIfLost();
  } catch (error) {
    return error;
  }
  return null;
}

test('the error reports a process pause that outlasts the lease, and its length', async () => {
  const { world, lock } = await hold();
  await world.advance(20_000);
  world.stall(60_000);
  expect(lossOf(lock)).toMatchObject({
    reason: 'lease',
    message: expect.stringMatching(
      // The process should have run again shortly after the pause began.
      /^Lost "x": this process was paused for (5[789]|60) s, and its lease/,
    ),
  });
});

test('the error also reports a pause that begins in the same turn as the grant', async () => {
  const { world, a } = await meshOfThree();
  await world.advance(20_000);
  let lock: Lock | undefined;
  void a.acquire('x').then((granted) => {
    lock = granted;
  });
  while (lock === undefined) await world.step();
  world.stall(60_000);
  await world.settle();
  expect(lock.signal.reason).toMatchObject({
    message: expect.stringContaining('this process was paused for 1 min'),
  });
});

test.each([
  ['lease', undefined],
  ['max-hold', 30_000],
])('the error blames a forward clock jump if it expires a lock by its %s', async (_, most) => {
  const { world, lock } = await hold(most);
  await world.advance(1_000);
  world.wallAtZero += 3_600_000;
  expect(lossOf(lock)).toMatchObject({
    message: expect.stringMatching(/^Lost "x": this host's wall clock jumped forward by 1 h 0 min/),
  });
});

test.each([
  ['soon', 1_000],
  ['long', 20_000],
])(
  'a pause that the lock survived is not blamed for a network that fails %s after',
  async (_, ms) => {
    const { world, lock } = await hold();
    world.stall(6_000);
    await world.advance(ms);
    expect(lock.held).toBe(true);
    world.network.cut('a', 'b', 'c');
    await world.advance(10_000);
    expect(lock.signal.reason).toMatchObject({
      message: expect.stringMatching(
        /^Lost "x": the lease expired because too few voters responded\./,
      ),
    });
  },
);

test.each<[string, (peer: Peer, work: () => void) => Promise<unknown>]>([
  ['locks.request', (peer, work) => peer.locks.request('x', work)],
  ['a semaphore', (peer, work) => peer.semaphore('x', 2).request(work)],
  ['runOnce', (peer, work) => peer.runOnce('x', work)],
  [
    'a singleton job',
    (peer, work) => peer.singleton('x', work, { per: 'id', remember: 10_000 })('today'),
  ],
])('%s rejects if its callback blocks beyond the lease, and then returns', async (_, call) => {
  const { world, a } = await meshOfThree();
  let finish = (): void => expect.unreachable('the callback has not started');
  const work = () =>
    new Promise<void>((resolve) => {
      finish = resolve;
    });
  const outcome = errorOf(call(a, work));
  await world.advance(100);
  world.stall(60_000);
  finish();
  expect(await world.run(outcome)).toMatchObject({ code: 'ERR_LOCK_LOST' });
});

test('a leader that blocks beyond the lease reports the loss, and does not rerun', async () => {
  const { world, a } = await meshOfThree();
  const onLost = vi.fn();
  a.on('lost', onLost);
  const work = vi.fn(() => world.stall(60_000));
  await world.run(a.elect('x').run(work), 10_000);
  expect([work.mock.calls.length, onLost.mock.calls.length]).toEqual([1, 1]);
});

test('a mesh of one keeps its lock while a callback blocks beyond the lease', async () => {
  const { world, peer } = await onePeer();
  await expect(peer.locks.request('x', () => world.stall(60_000))).resolves.toBeUndefined();
});
