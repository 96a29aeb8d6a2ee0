/** Dependency injection and tracing libraries wrap a peer in a Proxy, which works like the peer. */

import { once } from 'node:events';
import { Registry } from 'prom-client';
import { describe, expect, test, vi } from 'vitest';
import { recordPeer } from '../../../src/sim/history/record-peer.ts';
import { HistoryRecorder } from '../../../src/sim/history/recorder.ts';
import { healthHandler } from '../../../src/tools/health/index.ts';
import { registerMetrics } from '../../../src/tools/metrics/index.ts';
import { observePeer } from '../../../src/tools/observer/observe-peer.ts';
import { onePeer } from '../../support/world.ts';

const record = (peer) => recordPeer(peer, new HistoryRecorder({ now: () => 0 }));

/** Methods and getters get the Proxy as `this`, which has no private fields. */
const plain = (peer) => new Proxy(peer, {});

function binding(peer) {
  return new Proxy(peer, {
    get: (target, key) =>
      typeof target[key] === 'function' ? target[key].bind(target) : target[key],
  });
}

describe.each([
  ['a plain Proxy', plain],
  ['a Proxy that binds methods', binding],
  ['a Proxy of a recorded peer', (peer) => plain(record(peer))],
  ['a recorded Proxy', (peer) => record(plain(peer))],
])('%s', (_, wrap) => {
  async function start() {
    const { world, peer } = await onePeer();
    return { world, peer, proxy: wrap(peer) };
  }

  test('has the properties of the peer', async () => {
    const { peer, proxy } = await start();
    for (const key of ['closing', 'id', 'url']) expect(proxy[key]).toBe(peer[key]);
  });

  test('emits events, and can be disposed', async () => {
    const { world, proxy } = await start();
    const listener = vi.fn();
    const methods = ['addListener', 'on', 'once', 'prependListener', 'prependOnceListener'];
    for (const method of methods) proxy[method]('close', listener);
    await world.run(Promise.all([once(proxy, 'close'), proxy[Symbol.asyncDispose]()]));
    expect(listener).toHaveBeenCalledTimes(methods.length);
  });

  test('is accepted by registerMetrics', async () => {
    const { world, proxy } = await start();
    const registry = new Registry();
    registerMetrics(proxy, registry);
    await world.run(proxy.withLock('x', () => {}));
    expect(await world.run(registry.metrics())).toMatch(/^lockmesh_grants_total.* 1$/m);
  });

  test('is accepted by observePeer', async () => {
    const { world, peer, proxy } = await start();
    expect((await world.run(observePeer(proxy).report())).from).toBe(peer.id);
  });

  test('is accepted by healthHandler', async () => {
    const response = { writeHead: vi.fn(), end() {} };
    healthHandler((await start()).proxy)({ method: 'GET', url: '/readyz' }, response);
    expect(response.writeHead).toHaveBeenCalledWith(200, expect.anything());
  });
});
