/**
 * `NodeRuntime` uses Node's real clocks and timers, even if a test fakes them. Its timers fire only
 * after pending socket data has been read.
 */

import { AsyncLocalStorage } from 'node:async_hooks';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { mock } from 'node:test';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { afterEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { createPeer } from '../../../src/peer/create-peer.ts';
import { NodeRuntime } from '../../../src/peer/runtime/node-runtime.ts';
import { WebSocketTransport } from '../../../src/peer/sockets/websocket-transport.ts';

const runtime = new NodeRuntime({
  storage: null,
  transport: new WebSocketTransport({}),
  watcher: null,
  isAlone: false,
});

function ring(ms: number): Promise<void> {
  return new Promise((resolve) => void runtime.setTimer(ms, resolve));
}

/** Two ends of one connection. */
async function openSockets(): Promise<readonly [Socket, Socket]> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const accepted = once(server, 'connection');
  const near = connect(port, '127.0.0.1');
  const [far]: Socket[] = await accepted;
  server.close();
  return [near, far ?? expect.unreachable('it was accepted')];
}

test('the runtime reports which objects were garbage-collected', async () => {
  setFlagsFromString('--expose-gc');
  const collect: () => void = runInNewContext('gc');
  const kept = {};
  const collected: string[] = [];
  const keptOrNot = runtime.collector.watch(kept, () => collected.push('kept'));
  const droppedOrNot = runtime.collector.watch({}, () => collected.push('dropped'));
  while (collected.length === 0) {
    await ring(1);
    collect();
  }
  expect(collected).toEqual(['dropped']);
  expect([keptOrNot(), droppedOrNot()]).toEqual([kept, undefined]);
});

const mocks: Readonly<Record<string, () => void>> = {
  'vi.useFakeTimers()': () => vi.useFakeTimers(),
  'vi.useFakeTimers() for microtasks and ticks, too': () =>
    vi.useFakeTimers({
      toFake: [
        ...(['Date', 'performance', 'setTimeout', 'clearTimeout'] as const),
        ...(['setImmediate', 'clearImmediate', 'queueMicrotask'] as const),
      ],
    }),
  'mock.timers of node:test': () =>
    mock.timers.enable({ apis: ['setTimeout', 'setImmediate', 'Date'] }),
};

describe.each(Object.entries(mocks))('with %s', (_, fake) => {
  afterEach(() => {
    vi.useRealTimers();
    mock.timers.reset();
  });

  test('the clocks and timers of a peer keep running', async () => {
    fake();
    const [began, wall] = [runtime.monotonic(), runtime.wall()];
    await ring(5);
    await new Promise<void>((resolve) => runtime.endOfTurn(resolve));
    expect(runtime.monotonic()).toBeGreaterThan(began);
    expect(runtime.wall()).toBeGreaterThan(wall);
  });

  test('a call of a peer times out', async () => {
    const peer = await createPeer({ logger: false });
    const lock = await peer.acquire('x');
    fake();
    const late = peer.acquire('x', { timeout: 5 });
    await expect(late).rejects.toMatchObject({ code: 'ERR_LOCK_TIMEOUT' });
    await lock.release();
    await peer.close();
  });
});

test.each([
  ['vitest', () => vi.useFakeTimers(), (ms: number) => vi.advanceTimersByTime(ms)],
  // Without a list, Node also fakes `scheduler.wait`.
  [
    'node:test',
    () => mock.timers.enable({ apis: ['setTimeout', 'setInterval', 'setImmediate', 'Date'] }),
    (ms: number) => mock.timers.tick(ms),
  ],
])('a call times out when a %s test advances the fake time', async (_, fake, advance) => {
  await using peer = await createPeer({ logger: false });
  const pool = peer.semaphore('pool', 2);
  const [lock] = await Promise.all([peer.acquire('x'), pool.acquire(), pool.acquire()]);
  onTestFinished(() => {
    vi.useRealTimers();
    mock.timers.reset();
  });
  fake();
  const late = [peer.acquire('x', { timeout: 60_000 }), pool.acquire({ timeout: 60_000 })];
  advance(59_999);
  expect(peer.status().pending).toBe(2);
  advance(1);
  for (const result of await Promise.allSettled(late)) {
    expect(result).toMatchObject({ reason: { code: 'ERR_LOCK_TIMEOUT', timeout: 60_000 } });
  }
  expect([lock.held, peer.status().pending]).toEqual([true, 0]);
});

describe('a batch of slow callbacks', () => {
  /** Returns how many of three callbacks have started when the microtasks have run. */
  async function countStarted(): Promise<number> {
    await using peer = await createPeer({ logger: false });
    let started = 0;
    const work = (): void => {
      started += 1;
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 60);
    };
    const calls = Promise.all([...'xyz'].map((name) => peer.withLock(name, work)));
    for (let microtasks = 0; microtasks < 100; microtasks++) await null;
    const count = started;
    await calls;
    return count;
  }

  test.each(Object.entries(mocks))('starts at once with %s', async (_, fake) => {
    onTestFinished(() => {
      vi.useRealTimers();
      mock.timers.reset();
    });
    fake();
    expect(await countStarted()).toBe(3);
  });

  test('is spread over turns although a monitoring agent has wrapped setTimeout', async () => {
    const real = setTimeout;
    vi.stubGlobal('setTimeout', (...args) => real(...args));
    onTestFinished(() => void vi.unstubAllGlobals());
    expect(await countStarted()).toBeLessThan(2);
  });
});

test('after an event loop pause, a timer fires only once the sockets were read', async () => {
  const [near, far] = await openSockets();
  const order: string[] = [];
  const read = once(far, 'data').then(() => order.push('read'));
  const rung = ring(1).then(() => order.push('rung'));
  near.write('answer');
  for (const end = runtime.monotonic() + 20; runtime.monotonic() < end;);
  await Promise.all([read, rung]);
  expect(order).toEqual(['read', 'rung']);
  near.destroy();
  far.destroy();
});

test('a timer that is canceled while it waits for the sockets does not fire', async () => {
  let rang = false;
  const timer = runtime.setTimer(1, () => {
    rang = true;
  });
  // This timer fires in the same turn, after the first one.
  await new Promise<void>((resolve) => {
    setTimeout(() => {
      timer.cancel();
      resolve();
    }, 1);
    for (const end = runtime.monotonic() + 20; runtime.monotonic() < end;);
  });
  await ring(1);
  expect(rang).toBe(false);
});

test('a timer keeps nothing of the async context in which it was set', async () => {
  const context = new AsyncLocalStorage<string>();
  const seen = await context.run('a request', () => {
    return new Promise((resolve) => {
      runtime.setTimer(0, () => resolve(context.getStore()));
    });
  });
  expect(seen).toBe(undefined);
});
