/** The health probes work in real servers, and leave other routes alone. */

import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import express from 'express';
import fastify from 'fastify';
import { expect, onTestFinished, test } from 'vitest';
import { HistoryRecorder, recordPeer } from '../../../src/sim/index.ts';
import { type HealthHandler, healthHandler } from '../../../src/tools/health/index.ts';
import { observePeer } from '../../../src/tools/observer/index.ts';
import { meshOfThree, onePeer } from '../../support/world.ts';

const servers: Record<string, (health: HealthHandler) => Server | Promise<Server>> = {
  'node:http': (health) => {
    return createServer((request, response) => {
      health(request, response, () => response.end('app'));
    });
  },
  Express: (health) => {
    const app = express().use(health);
    return createServer(app.get('/app', (_request, response) => response.send('app')));
  },
  Fastify: async (health) => {
    const app = fastify().addHook('onRequest', health);
    await app.get('/app', async () => 'app').ready();
    return app.server;
  },
};

async function clientOf(server: Server) {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const { port } = server.address() as AddressInfo;
  return async (path: string, method = 'GET') => {
    const response = await fetch(`http://127.0.0.1:${port}${path}`, { method });
    return `${response.status} ${await response.text()}`.trim();
  };
}

test.each(Object.entries(servers))('in %s, only /readyz needs a quorum', async (_name, make) => {
  const { world, a, b, c } = await meshOfThree();
  const ask = await clientOf(await make(healthHandler(a)));
  expect(await ask('/readyz?verbose')).toBe('200 ready');
  expect(await ask('/joined')).toBe('200 ready');
  expect(await ask('/readyz', 'HEAD')).toBe('200');
  expect(await ask('/readyz', 'POST')).toBe('405 use GET');
  await world.run(Promise.all([b.close(), c.close()]));
  expect(await ask('/readyz')).toBe('503 1 of 3 voters voting, 2 required');
  expect(await ask('/livez')).toBe('200 live');
  expect(await ask('/app')).toBe('200 app');
  expect(await ask('/joined')).toBe('200 unready');
  await world.run(a.close());
  expect(await ask('/joined')).toBe('503 closed');
});

test.each([
  [true, '200 ready'],
  [false, '200 app'],
])('with joined: %s, /joined responds with %s', async (joined, expected) => {
  const health = healthHandler((await onePeer()).peer, { joined });
  const app = express().use(health, (_request, response) => response.send('app'));
  const ask = await clientOf(createServer(app));
  expect(await ask('/joined')).toBe(expected);
});

test('invalid options are rejected', async () => {
  const { peer } = await onePeer();
  expect(() => healthHandler(peer, { joined: 'no' as never })).toThrow(
    'the "joined" option must be',
  );
  expect(() => healthHandler(peer, { join: true } as never)).toThrow('Did you mean joined');
  expect(() => healthHandler(peer, true as never)).toThrow(TypeError);
});

test('without a next callback, other paths return 404', async () => {
  const { peer } = await onePeer();
  const ask = await clientOf(createServer(healthHandler(peer)));
  for (const path of ['/', '//', '/%', '/livez/x']) expect(await ask(path)).toBe('404 not found');
});

test('a recorded peer supports probes and observers', async () => {
  const { peer } = await onePeer();
  const recorded = recordPeer(peer, new HistoryRecorder({ now: () => 0 }));
  const ask = await clientOf(createServer(healthHandler(recorded)));
  expect(await ask('/readyz')).toBe('200 ready');
  expect(observePeer(recorded).own()).toEqual(observePeer(peer).own());
});

test('/livez fails after a fatal error has closed the peer', async () => {
  const onStep = (_core: unknown, { input }: { input: { type: string } }): void => {
    if (input.type === 'acquire') throw new Error('a bug');
  };
  const { peer } = await onePeer({}, { watcher: { onStep } });
  const ask = await clientOf(createServer(healthHandler(peer)));
  await expect(peer.acquire('x')).rejects.toMatchObject({ code: 'ERR_INTERNAL' });
  expect(await ask('/livez')).toBe('503 the peer closed because of a fatal error');
  expect(await ask('/readyz')).toBe('503 the peer closed because of a fatal error');
});
